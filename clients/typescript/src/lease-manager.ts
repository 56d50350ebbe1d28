import { checkDuration, checkOptions, checkSignal } from "./arguments.js";
import { now, onAbort } from "./clock.js";
import { LeaseLost, OutcomeUnknown, type Schemas } from "./errors.js";
import { type Grant, Lease, type LeaseOperations } from "./lease.js";
import { clientProblem, toError } from "./problems.js";
import { type Renewal, Renewer } from "./renewer.js";
import { readJson, type Request, type Response, type WaitKind, type Withdraw } from "./request.js";
import type { Requester } from "./requester.js";
import { RevocationListener } from "./revocation-listener.js";
import { resourceOf } from "./routing.js";
import { complete, RunningWork } from "./work.js";

const MAX_LEASES_PER_REQUEST = 1000;
const MAX_NAMES_IN_WARNING = 10;
const DEFAULT_TTL_MS = 30_000;
const WAIT_WARNING_MS = 10_000;
const WAIT_WARNING_INTERVAL_MS = 60_000;

/** The options common to all calls that grant a lease. */
export interface LeaseOptions {
  /**
   * How long to wait for the resource. The default is no limit, and 0 in the try forms. A wait continues through outages. A lock or
   * semaphore that is still waiting after 10 s logs a warning, unless this option is set. It may be `Infinity`.
   */
  waitMs?: number;
  /**
   * How long before its expiry the lease counts as lost, so that the work has time to stop. Default: a fifth of `ttlMs`.
   *
   * The lease's clock misses each suspension of the machine of up to 1.5 s, or 2.5 s in Deno and while the process has no file left. On a
   * machine that can be suspended, keep the margin above that.
   */
  marginMs?: number;
  /**
   * Cancels the wait. A lease that is granted at the same moment is released. In `withLock`, it also aborts `lease.signal` while the
   * callback runs. It has no effect once the call has returned.
   */
  signal?: AbortSignal | undefined;
}

type AcquireOptions = LeaseOptions & { ttlMs?: number | null | undefined };

export type WaitedGrant = Grant & { waitedMs: number };

/** Acquires, renews and releases the leases of one client. */
export class LeaseManager implements LeaseOperations {
  /** The running callbacks and `await using` blocks. */
  readonly work = new RunningWork("callbacks");
  /** The running message handlers. Their consumers renew their leases. */
  readonly handlers = new RunningWork("handlers");
  readonly #requester: Requester;
  readonly #renewer: Renewer;
  /** The path of the request that acquired each lease. */
  readonly #routes = new WeakMap<Lease, string>();
  /** The acquisitions, withdrawals and releases in flight, which `close` waits for. */
  readonly #pending = new Set<Promise<unknown>>();
  #waitLoggedAt = -Infinity;

  constructor(requester: Requester) {
    this.#requester = requester;
    this.#renewer = new Renewer(MAX_LEASES_PER_REQUEST, async (leaseIds, resendAt) =>
      readRenewal(await requester.sendRenewal(renewRequest(leaseIds), resendAt)),
    );
    const revocations = new RevocationListener(requester, this.#renewer);
    this.#renewer.onChange = () => revocations.update();
  }

  /** Requests a lease, and renews it until it is released. Options other than those of `LeaseOptions` are sent as the request body. */
  async acquire<G extends WaitedGrant>(path: string, waitKind: WaitKind, options: AcquireOptions): Promise<Lease<G>> {
    const { lease } = await this.request<G>(path, waitKind, options);
    if (!lease) {
      throw toError(clientProblem("http-200", "The response contains no lease. Check the URL and any proxy in between.", 200));
    }

    return lease;
  }

  /** Like `acquire`, but the default wait is unlimited. The caller may not expect that, so a long one is logged with `subject`. */
  async acquireOrWait<G extends WaitedGrant>(path: string, subject: string, options: AcquireOptions): Promise<Lease<G>> {
    if (typeof options.waitMs === "number") {
      return this.acquire(path, "competing", options);
    }

    const timer = setTimeout(() => this.#logLongWait(subject), WAIT_WARNING_MS);
    timer.unref?.();
    try {
      return await this.acquire(path, "competing", { ...options, waitMs: Infinity });
    } finally {
      clearTimeout(timer);
    }
  }

  /** Like `acquire`, for a request that the service may satisfy without granting a lease. */
  async request<G extends WaitedGrant>(path: string, waitKind: WaitKind, options: AcquireOptions): Promise<{ reply: G; lease?: Lease<G> }> {
    const { marginMs, ttlMs } = options;
    if (marginMs !== undefined && checkDuration("marginMs", marginMs) >= ((ttlMs ?? DEFAULT_TTL_MS) * 2) / 3) {
      throw new RangeError(
        `marginMs is ${marginMs}, so the lease would be lost before its first renewal. Use less than two thirds of ttlMs.`,
      );
    }

    const { signal, dispose } = this.#requester.cancellation(options.signal);
    try {
      return await this.track(this.#request<G>(path, waitKind, { ...options, signal }));
    } finally {
      dispose();
    }
  }

  /**
   * Runs `work` and then releases the lease. `signal` aborts the lease's signal meanwhile. Throws `LeaseLost` if the lease was lost, with
   * the error of `work` as its cause.
   */
  async run<L extends Lease, T>(lease: L, work: (lease: L) => Promise<T> | T, signal: AbortSignal | undefined): Promise<T> {
    const unsubscribe = onAbort(signal, (reason) => lease.interrupt(reason));
    let result: T;
    try {
      result = await this.work.call(lease, () => complete("The callback", () => work(lease)));
    } catch (cause) {
      await lease.release();
      if (lease.wasLost && !(cause instanceof LeaseLost)) {
        throw lease.lossError(cause);
      }

      throw cause;
    } finally {
      unsubscribe();
    }

    await lease.release();
    if (lease.wasLost) {
      lease.check();
    }

    return result;
  }

  /** Sends a request on behalf of a lease's holder. @throws LeaseLost */
  async sendAsHolder(lease: Lease, request: Request & { body: object }): Promise<Response> {
    try {
      return await this.#requester.send({ method: "POST", ...request, body: { ...request.body, leaseId: lease.leaseId } });
    } catch (error) {
      if (error instanceof LeaseLost) {
        lease.markLost();
        this.#renewer.remove(lease);
        throw lease.lossError(error);
      }

      throw error;
    }
  }

  /** Ends a lease with a request other than a plain release. @throws LeaseLost */
  releaseWith(lease: Lease, request: Request & { body: object }): Promise<void> {
    return this.withPendingRelease([lease], request.signal, async () => {
      await this.sendAsHolder(lease, { ...request, servesLeases: true });
      this.forget(lease);
    });
  }

  /** Runs a request that may release the leases. `send` must call `forget` for each lease that it has released. */
  async withPendingRelease<T>(leases: Lease[], signal: AbortSignal | undefined, send: () => Promise<T>): Promise<T> {
    checkSignal(signal);
    signal?.throwIfAborted();
    leases.forEach((lease) => lease.beginPendingRelease());
    try {
      return await send();
    } catch (error) {
      if (error instanceof OutcomeUnknown || signal?.aborted) {
        // The request may have released the leases, so another client may hold their resources.
        leases.forEach((lease) => lease.markLost());
      }

      throw error;
    } finally {
      for (const lease of leases) {
        lease.endPendingRelease();
        if (!lease.needsRenewal(now())) {
          this.#renewer.remove(lease);
        }
      }
    }
  }

  find(leaseId: string): Lease | undefined {
    return this.handlers.find(leaseId) ?? this.work.find(leaseId) ?? this.#renewer.leases.find((lease) => lease.leaseId === leaseId);
  }

  /** Stops renewing a lease that its holder has ended with another request, such as a transaction. */
  forget(lease: Lease): void {
    lease.confirmReleased();
    this.#renewer.remove(lease);
  }

  beginWork(lease: Lease): void {
    this.work.begin(lease);
  }

  async renew(lease: Lease, signal: AbortSignal): Promise<void> {
    const response = await this.#requester.send({ ...renewRequest([lease.leaseId]), signal });
    this.#renewer.apply([lease], readRenewal(response));
  }

  async release(lease: Lease, remainingMs: number): Promise<boolean> {
    this.#renewer.remove(lease);
    this.work.end(lease);
    return this.track(this.#release(lease.leaseId, remainingMs, this.#routes.get(lease)));
  }

  /** Makes `close` wait for a task. */
  track<T>(task: Promise<T>): Promise<T> {
    const tracked = task.finally(() => this.#pending.delete(tracked));
    this.#pending.add(tracked);
    return tracked;
  }

  /**
   * Asks all work to stop. A lease that work owns is released when that work ends. The others are no longer renewed, but not released,
   * because the application may still be working under them.
   */
  async close(): Promise<void> {
    this.#warnOfHandles(this.#renewer.leases.filter((lease) => lease.isHeld && !this.work.find(lease.leaseId)));
    for (const lease of this.#renewer.leases) {
      lease.stopWork();
      if (!this.work.find(lease.leaseId)) {
        this.#renewer.remove(lease);
      }
    }

    await this.work.drain();
    while (this.#pending.size > 0) {
      await Promise.allSettled(this.#pending);
    }
  }

  async #request<G extends WaitedGrant>(path: string, waitKind: WaitKind, options: LeaseOptions): Promise<{ reply: G; lease?: Lease<G> }> {
    const { waitMs, marginMs, signal, ...body } = options;
    const waitEnd = now() + checkDuration("waitMs", waitMs ?? 0);
    const undo = (withdraw: Withdraw) => void this.track(withdraw((response) => undoGrant(response, path)));
    // Resending a join could replace a later member of the same name.
    const onAbandoned = path.startsWith("/v1/groups/") ? undefined : undo;
    for (let remainingMs = waitMs; ; remainingMs = waitMs && Math.max(0, waitEnd - now())) {
      try {
        const response = await this.#requester.send({
          method: "POST",
          path,
          body,
          waitMs: remainingMs,
          waitKind,
          signal,
          onAbandoned,
          requestsLease: true,
        });
        const reply = readJson<G>(response);
        if (!reply?.leaseId) {
          return { reply };
        }

        const expiresAt = response.sentAt + reply.waitedMs + reply.ttlMs;
        const lease = new Lease(resourceOf(path)!, reply, marginMs ?? reply.ttlMs / 5, expiresAt, this, this.#requester);
        if (lease.isHeld && !signal?.aborted) {
          this.#routes.set(lease, path);
          this.#renewer.add(lease);
          return { reply, lease };
        }

        // The caller has cancelled, or the response took so long that the lease has almost expired.
        lease.markReleased();
        await this.#release(reply.leaseId, reply.ttlMs, path);
        signal?.throwIfAborted();
      } catch (error) {
        // A retry gets LeaseLost if an earlier attempt was granted a lease that has expired since.
        if (!(error instanceof LeaseLost)) {
          throw error;
        }
      }

      if (now() > waitEnd + this.#requester.retryTimeoutMs) {
        throw toError(clientProblem("unreachable", "Every lease had almost expired when its response arrived. Use a longer ttlMs."));
      }
    }
  }

  #warnOfHandles(leases: Lease[]): void {
    if (leases.length > 0) {
      const names = leases.slice(0, MAX_NAMES_IN_WARNING).map((lease) => resourceOf(this.#routes.get(lease)!));
      this.#requester.warn(
        `the client was closed with ${leases.length} unreleased lease(s), on ${names.join(", ")}. ` +
          "Each blocks other clients until it is released or its TTL ends.",
      );
    }
  }

  #logLongWait(subject: string): void {
    if (now() - this.#waitLoggedAt >= WAIT_WARNING_INTERVAL_MS) {
      this.#waitLoggedAt = now();
      this.#requester.warn(`still waiting for ${subject} after ${WAIT_WARNING_MS / 1000} s. Pass waitMs to set a limit.`);
    }
  }

  async #release(leaseId: string, remainingMs: number, route: string | undefined): Promise<boolean> {
    if (remainingMs <= 0) {
      return true;
    }

    // The timer of `AbortSignal.timeout` could not be cancelled, and would stay in memory for the rest of the TTL.
    const expiry = new AbortController();
    const timer = setTimeout(() => expiry.abort(), Math.ceil(remainingMs));
    timer.unref?.();
    try {
      const response = await this.#requester.send({ ...releaseRequest(leaseId, route), signal: expiry.signal });
      // If the release was retried, "lost" may only mean that the first attempt already released the lease.
      return response.mayBeDuplicate || !readJson<Schemas["ReleaseLeasesReply"]>(response).lost.includes(leaseId);
    } catch {
      // The lease will expire. The holder's work is complete, so this is not an error.
      return true;
    } finally {
      clearTimeout(timer);
    }
  }
}

/** Calls `acquire` with a default wait of 0. Returns undefined if it fails with the error `Taken`. */
export async function tryLease<O extends LeaseOptions, L>(
  Taken: new (problem: never) => Error,
  options: O,
  acquire: (options: O) => Promise<L>,
): Promise<L | undefined> {
  try {
    return await acquire({ ...checkOptions(options), waitMs: options.waitMs ?? 0 });
  } catch (error) {
    if (error instanceof Taken) {
      return undefined;
    }

    throw error;
  }
}

function undoGrant(response: Response, route: string): Request | undefined {
  const { leaseId } = readJson<Partial<Grant>>(response);
  return leaseId ? releaseRequest(leaseId, route) : undefined;
}

function releaseRequest(leaseId: string, route: string | undefined): Request {
  return { method: "POST", path: "/v1/leases/release", route, body: { leaseIds: [leaseId] }, endsLeases: true };
}

function renewRequest(leaseIds: string[]): Request {
  return { method: "POST", path: "/v1/leases/renew", body: { leaseIds }, idempotent: true, servesLeases: true };
}

function readRenewal(response: Response): Renewal {
  const { renewed } = readJson<Schemas["RenewLeasesReply"]>(response);
  return { sentAt: response.sentAt, ttls: new Map(renewed.map((lease) => [lease.leaseId, lease.ttlMs])) };
}
