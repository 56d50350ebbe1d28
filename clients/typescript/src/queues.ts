import { checkConditions, checkOptions, checkString } from "./arguments.js";
import { type ConsumeOptions, Consumer, type Handler, type Message, readMessages, undoDequeue } from "./consumer.js";
import { LeaseLost, type Schemas } from "./errors.js";
import { CALL, checkFields, DEQUEUE, MESSAGE, MESSAGE_CHANGE, NACK, QUEUE, REDRIVE } from "./fields.js";
import type { LeaseManager } from "./lease-manager.js";
import type { Listing, ListOptions } from "./listing.js";
import { clientProblem } from "./problems.js";
import { type AuditOptions, type CallOptions, pathSegment, readJson, resourcePath, signalAndQuery } from "./request.js";
import type { Requester } from "./requester.js";
import type { RunningConsumers } from "./running-consumers.js";

export interface TraceOptions extends CallOptions {
  /** A W3C trace context, which the consumer receives. An invalid value is ignored. */
  traceparent?: string | undefined;
}

export type EnqueueOptions = Omit<Schemas["NewMessage"], "body"> & TraceOptions;

export interface EnqueueResult {
  /** For a duplicate, the id of the original message. */
  messageId: string;
  /** Whether the message was dropped because of its `deduplicationKey`. */
  duplicate: boolean;
}

/**
 * Work queues with at-least-once delivery. A dequeued message is leased, and is redelivered unless it is acknowledged. After
 * `maxDeliveries` failed deliveries (16 by default), the message becomes a dead letter, which by default blocks the rest of its group.
 */
export class Queues {
  readonly #requester: Requester;
  readonly #leases: LeaseManager;
  readonly #consumers: RunningConsumers;
  readonly #owner: string;

  /** @internal */
  constructor(requester: Requester, leases: LeaseManager, consumers: RunningConsumers, owner: string) {
    this.#requester = requester;
    this.#leases = leases;
    this.#consumers = consumers;
    this.#owner = owner;
  }

  /**
   * Enqueues `body` as JSON. The message is enqueued once, even if the request is retried.
   * @throws QueueFull
   * @throws TypeError if `body` would lose content as JSON: a `Map`, `Set`, `Error`, typed array, `NaN` or invalid date, `undefined` in an
   * array, or an instance of a class that has no public fields or has getters for `#private` ones.
   */
  async enqueue(name: string, body: unknown, options: EnqueueOptions = {}): Promise<EnqueueResult> {
    if (body === undefined) {
      throw new TypeError("body must not be undefined. Use null for a message without content.");
    }

    const { traceparent, signal, ...message } = checkOptions(options);
    return (await this.enqueueAll(name, [{ ...message, body }], { traceparent, signal }))[0]!;
  }

  /** Enqueues up to 100 messages, all or none, and returns a result for each. @throws QueueFull */
  async enqueueAll(name: string, messages: Schemas["NewMessage"][], options: TraceOptions = {}): Promise<EnqueueResult[]> {
    messages.forEach((message) => checkFields(message, MESSAGE));
    const { traceparent = "", signal } = checkFields(options, { traceparent: "string", ...CALL });
    // The service validates the value, but other characters could make the request impossible to send.
    const headers = /^[0-9a-f-]{55}$/.test(traceparent) ? { traceparent } : {};
    const path = resourcePath("queues", name, "enqueue");
    const reply = await this.#requester.json<Schemas["EnqueueReply"]>({ method: "POST", path, body: { messages }, headers, signal });
    return reply.messageIds!.map((messageId, index) => ({ messageId, duplicate: reply.duplicates![index]! }));
  }

  /**
   * Runs `handler` for each message, and retries through outages. A message is acknowledged when its handler has returned, or its promise
   * has resolved, while the message's lease is held. If the handler throws or the lease was lost, the message is redelivered later. It may
   * also be redelivered after a crash, so make the handler idempotent. A handler that gives up early, as on a shutdown, must throw.
   * `ReleaseMessage` and `RejectMessage` choose the other outcomes.
   *
   * Resolves after `options.signal` is aborted or the client is closed, once the running handlers have finished or have been cancelled
   * (`shutdownTimeoutMs`). While it is stopping, it retries each ack or nack for at most 10 s.
   *
   * Rejects on a permanent error, such as `Forbidden`. It also rejects when every slot is held by a handler that is still running 60 s
   * after the queue's `maxHoldMs` aborted its signal. Let that error end the process.
   */
  async consume<T = unknown>(name: string, handler: Handler<T>, options: ConsumeOptions = {}): Promise<void> {
    const consumer = new Consumer<T>(this.#requester, this.#leases, this.#owner, name, handler, options);
    await this.#consumers.run(options.signal, (signal) => consumer.run(signal));
  }

  /**
   * Leases up to `max` messages, waiting up to `waitMs` for the first. Unlike `consume`, it does not extend their leases: call `ack`,
   * `nack` or `extend` within `leaseMs`.
   */
  async dequeue<T = unknown>(name: string, request: Schemas["DequeueRequest"] & CallOptions = {}): Promise<Message<T>[]> {
    const { waitMs, signal, ...body } = checkFields(request, DEQUEUE);
    const response = await this.#requester.send({
      method: "POST",
      path: resourcePath("queues", name, "dequeue"),
      body: { owner: this.#owner, ...body },
      waitMs,
      waitKind: "competing",
      signal,
      requestsLease: true,
      onAbandoned: (withdraw) => void this.#leases.track(withdraw((reply) => undoDequeue(name, reply))),
    });
    return readMessages<T>(response);
  }

  /**
   * Acknowledges 1 to 100 messages, which deletes them.
   * @throws LeaseLost if the lease of any message had ended. The other messages are still deleted.
   */
  async ack(name: string, leaseIds: string[], options: CallOptions = {}): Promise<void> {
    return this.#settle(name, "ack", { leaseIds, ...checkFields(options, CALL) });
  }

  /**
   * Returns messages to the queue. They are redelivered after `delayMs`, or else after the queue's backoff. With the `outcome` `released`,
   * the delivery does not count and there is no backoff. With `rejected`, the messages become dead letters at once.
   * @throws LeaseLost if the lease of any message had ended. The other messages are still returned.
   */
  async nack(
    name: string,
    leaseIds: string[],
    options: Partial<Omit<Schemas["NackRequest"], "leaseIds">> & CallOptions = {},
  ): Promise<void> {
    return this.#settle(name, "nack", { leaseIds, ...checkFields(options, NACK) });
  }

  /** Restarts the leases of dequeued messages. */
  async extend(name: string, leaseIds: string[], options: { leaseMs?: number } & CallOptions = {}): Promise<Schemas["ExtendReply"]> {
    const { leaseMs, signal } = checkFields(options, { leaseMs: "integer", ...CALL });
    return this.#requester.json({
      method: "POST",
      path: resourcePath("queues", name, "extend"),
      body: { leaseIds, leaseMs },
      signal,
      idempotent: true,
      servesLeases: true,
    });
  }

  /** Changes the given settings and keeps the others. Creates the queue if necessary. */
  async set(name: string, settings: Schemas["SetQueueRequest"], options: AuditOptions = {}): Promise<Schemas["QueueReply"]> {
    const body = checkFields(settings, QUEUE);
    return this.#requester.json({ method: "PUT", path: resourcePath("queues", name), ...signalAndQuery(options, "reason"), body });
  }

  /** Returns the queue's settings, its message counts, and the groups that wait behind a dead letter. */
  async get(name: string, options: CallOptions = {}): Promise<Schemas["QueueReply"]> {
    return this.#requester.json({ path: resourcePath("queues", name), ...signalAndQuery(options) });
  }

  /** Lists the queues whose names start with `prefix`. */
  list(prefix = "", options: ListOptions = {}): Listing<Schemas["QueueReply"]> {
    return this.#requester.list("queues", prefix, options);
  }

  /** Lists the messages in one `state` without leasing them: `ready` (the default), `delayed`, `leased`, `dead`, or for a group `all`. */
  messages(name: string, options: { state?: string; groupId?: string } & CallOptions = {}): Listing<Schemas["QueueMessageReply"]> {
    return this.#requester.pages({ path: resourcePath("queues", name, "messages"), ...signalAndQuery(options, "state", "groupId") });
  }

  /** Returns a message and its recent deliveries. @throws NotFound */
  async message(name: string, messageId: string, options: CallOptions = {}): Promise<Schemas["QueueMessageReply"]> {
    return this.#requester.json({ path: messagePath(name, messageId), ...signalAndQuery(options) });
  }

  /** Reschedules a message or dead letter, or changes its priority. Returns undefined if the message has been processed since. */
  async change(
    name: string,
    messageId: string,
    change: Schemas["ChangeMessageRequest"],
    options: AuditOptions = {},
  ): Promise<Schemas["QueueMessageReply"] | undefined> {
    const body = checkFields(change, MESSAGE_CHANGE);
    return this.#requester.json({ method: "PATCH", path: messagePath(name, messageId), ...signalAndQuery(options, "reason"), body });
  }

  /** Deletes a message. A leased message is deleted only with `force`. */
  async removeMessage(name: string, messageId: string, options: { force?: boolean } & AuditOptions = {}): Promise<void> {
    await this.#requester.send({ method: "DELETE", path: messagePath(name, messageId), ...signalAndQuery(options, "force", "reason") });
  }

  /** Moves dead letters back into the queue, all or those in `messageIds`, and returns how many were moved. */
  async redrive(name: string, options: Schemas["RedriveRequest"] & AuditOptions = {}): Promise<number> {
    const { reason, signal, ...body } = checkConditions(checkFields(options, REDRIVE), "messageIds", "asOf");
    return (await this.#post<Schemas["RedriveReply"]>(name, "redrive", body, { reason, signal })).redriven;
  }

  /**
   * Deletes all messages in the given state and returns their number. Leased messages remain. To cancel one group, pass `all` and its
   * `groupId`: purging only its dead letter lets the rest run. If the group has a leased message, a warning is logged, because that message
   * is retried if its handler fails. `messages` lists it, and `removeMessage` with `force` deletes it.
   */
  async purge(name: string, state: Schemas["PurgedState"], options: { groupId?: string } & AuditOptions = {}): Promise<number> {
    const { groupId, ...audit } = checkConditions(checkOptions(options, ["groupId", "reason", "signal"]), "groupId");
    if (groupId === undefined) {
      return (await this.#post<Schemas["PurgeReply"]>(name, "purge", { state }, audit)).purged;
    }

    const body = { state, groupId: checkString("groupId", groupId) };
    const { purged, leased } = await this.#post<Schemas["PurgeGroupReply"]>(name, "purge-group", body, audit);
    if (leased > 0 && state === "all") {
      const subject = `the group ${JSON.stringify(groupId)} of queue "${name}"`;
      this.#requester.warn(`purging ${subject} skipped ${leased} leased message(s), which can be delivered again.`);
    }

    return purged;
  }

  /** Stops delivery to all consumers until `resume` is called. The queue still accepts messages. */
  async pause(name: string, options: AuditOptions = {}): Promise<Schemas["QueueReply"]> {
    return this.#post(name, "pause", undefined, options);
  }

  /** Resumes delivery after `pause`. */
  async resume(name: string, options: AuditOptions = {}): Promise<Schemas["QueueReply"]> {
    return this.#post(name, "resume", undefined, options);
  }

  /** Deletes the queue and all its messages. */
  async remove(name: string, options: AuditOptions = {}): Promise<void> {
    await this.#requester.send({ method: "DELETE", path: resourcePath("queues", name), ...signalAndQuery(options, "reason") });
  }

  /** After an attempt with an unknown outcome, a lost lease may only mean that this attempt ended it, so the result is `allSettled`. */
  async #settle(name: string, operation: "ack" | "nack", { signal, ...body }: { leaseIds: string[] } & CallOptions): Promise<void> {
    const path = resourcePath("queues", name, operation);
    // If a handler settles its own message, the consumer must not do so again.
    const handled = body.leaseIds.flatMap((leaseId) => this.#leases.handlers.find(leaseId) ?? []);
    const lostCount = await this.#leases.withPendingRelease(handled, signal, async () => {
      const response = await this.#requester.send({ method: "POST", path, body, signal, endsLeases: true });
      const lost = response.mayBeDuplicate ? [] : readJson<{ lost: string[] }>(response).lost;
      handled.filter((lease) => !lost.includes(lease.leaseId)).forEach((lease) => this.#leases.forget(lease));
      return lost.length;
    });
    if (lostCount > 0) {
      const detail = `The leases of ${lostCount} of ${body.leaseIds.length} messages of queues/${name} had already ended.`;
      throw new LeaseLost(clientProblem("lease-lost", detail, 410));
    }
  }

  #post<T>(name: string, operation: string, body: object | undefined, options: AuditOptions): Promise<T> {
    return this.#requester.json({
      method: "POST",
      path: resourcePath("queues", name, operation),
      ...signalAndQuery(options, "reason"),
      body,
    });
  }
}

function messagePath(name: string, messageId: string): string {
  return `${resourcePath("queues", name, "messages")}/${pathSegment("messageId", messageId)}`;
}
