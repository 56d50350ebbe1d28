// The driver for clients/conformance. It reads steps from standard input and prints one line of JSON for each.
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, type Handler, type Lease, type Message, RejectMessage, ReleaseMessage, ServiceError } from "lockservice";

type Step = Record<string, any>;

let client: Client;
const leases = new Map<string, Lease>();
const signals = new Map<string, AbortSignal>();
const finishers = new Map<string, () => Promise<unknown>>();
const spawned = new Map<string, Promise<{ error?: string }[]>>();

async function play(step: Step, signal?: AbortSignal): Promise<object | undefined> {
  const { name, key, ttlMs = 30_000, waitMs = 0 } = step;
  const options = { ttlMs, waitMs: step.waitForever ? Infinity : waitMs, signal };
  switch (step.do) {
    case "open":
      client = new Client({
        url: step.urls,
        key,
        keyFile: step.keyFile,
        owner: step.owner,
        retryTimeoutMs: step.retryTimeoutMs,
      });
      return;
    case "close":
      return void (await client.close());
    case "lock":
      return hold(step, await client.lock(name, { ...options, mode: step.mode }));
    case "semaphore":
      return hold(step, await client.semaphores.acquire(name, { ...options, permits: step.permits }));
    case "campaign":
      return hold(step, await client.elections.campaign(name, options));
    case "start":
      return void (await start(step.under, name, ttlMs));
    case "finish":
      return void (await finishers.get(name)!());
    case "lease": {
      const { isHeld: held, remainingMs } = leases.get(name)!;
      return { held, lost: signals.get(name)!.aborted, remainingMs };
    }
    case "lost": {
      const { signal } = leases.get(name)!;
      await aborted(signal);
      return { message: signal.reason.message };
    }
    case "release":
      return void (await leases.get(name)!.release());
    case "transact":
      return client.transaction({ then: [{ release: { leaseId: leases.get(name)!.leaseId } }] });
    case "increment":
      return client.counters.increment(name, { by: step.by });
    case "counter":
      return client.counters.get(name, { atLeast: step.atLeast, waitMs: step.waitMs });
    case "put":
      return client.config.put(key, step.value, step.etag ? { ifMatch: step.etag } : {});
    case "get":
      return client.config.get(key);
    case "enqueue": {
      const { groupId, deduplicationKey, traceparent } = step;
      return client.queues.enqueue(name, step.body, { groupId, deduplicationKey, traceparent });
    }
    case "dequeue":
      return { count: (await client.queues.dequeue(name, { waitMs })).length };
    case "ack": {
      const [message] = await client.queues.dequeue(name);
      return void (await client.queues.ack(name, [message!.leaseId]));
    }
    case "work":
      return work(step, step.count, step.fail ?? 0);
    case "consume":
      return void (await consume(step));
    case "once":
      return { value: await client.once.get(name, () => sleep(step.busyMs ?? 0, 1), { waitMs: step.waitMs }) };
    case "spawn": {
      const copies = Array.from({ length: step.count }, (_, n) => respond({ ...step.step, name: step.step.name.replace("{i}", n) }));
      return void spawned.set(step.id, Promise.all(copies));
    }
    case "join": {
      const outcomes: Record<string, number> = {};
      for (const { error = "ok" } of await spawned.get(step.id)!) {
        outcomes[error] = (outcomes[error] ?? 0) + 1;
      }

      return { outcomes };
    }
    case "take":
      return client.rateLimits.take(name, { limit: step.limit, windowMs: step.windowMs, waitMs });
    case "locks": {
      const names: string[] = [];
      for await (const lock of client.locks.list(step.prefix)) {
        names.push(lock.name);
      }

      return { names };
    }
  }

  throw new Error(`Unknown step: ${step.do}`);
}

async function hold({ name, holdMs }: Step, lease: Lease): Promise<object> {
  if (holdMs === undefined) {
    leases.set(name, lease);
    signals.set(name, lease.signal);
  } else {
    await sleep(holdMs);
    await lease.release();
  }

  return { fencingToken: lease.fencingToken };
}

async function aborted(signal: AbortSignal): Promise<void> {
  if (!signal.aborted) {
    await once(signal, "abort");
  }
}

function consume({ name, shutdownTimeoutMs, steps = [], hang }: Step): Promise<void> {
  return new Promise((started, failed) => {
    const handle: Handler<unknown> = async (_, { signal }) => {
      started();
      for (const step of steps) {
        await play(step, signal);
      }

      if (hang) {
        await aborted(signal);
      }
    };
    client.queues.consume(name, handle, { shutdownTimeoutMs }).catch(failed);
  });
}

function start(under: string, name: string, ttlMs: number): Promise<void> {
  return new Promise((started, failed) => {
    let finish!: () => void;
    const mayFinish = new Promise<void>((resolve) => (finish = resolve));
    const task = async (signal: AbortSignal) => {
      started();
      await once(signal, "abort");
      await mayFinish;
    };
    const wrappers: Record<string, () => Promise<void>> = {
      lock: () => client.withLock(name, (lease) => task(lease.signal), { ttlMs }),
      campaign: () => client.runWhileLeader(name, task, { ttlMs }),
      async semaphore() {
        await using permit = await client.semaphores.acquire(name, { ttlMs });
        await task(permit.signal);
      },
    };
    const ended = wrappers[under]!().catch(failed);
    finishers.set(name, () => {
      finish();
      return ended;
    });
  });
}

async function work(step: Step, count: number, fail: number): Promise<object> {
  const bodies: unknown[] = [];
  const stop = new AbortController();
  if (step.stopAfter) {
    void client.counters.increment(step.stopAfter).then(() => stop.abort());
  }

  let last = {};
  const handle = async ({ body, deliveryCount, groupId, traceparent }: Message<unknown>) => {
    last = { deliveryCount, groupId, traceparent };
    const calls = bodies.push(body);
    if (calls === count) {
      stop.abort();
    }

    await sleep(step.busyMs ?? 0);
    if (calls <= fail) {
      const Failure = step.outcome === "rejected" ? RejectMessage : Error;
      throw step.outcome === "released" ? new ReleaseMessage(step.delayMs) : new Failure(step.reason);
    }
  };
  const { concurrency, leaseMs = 30_000, retryDelayMs } = step;
  await client.queues.consume(step.name, handle, { concurrency, leaseMs, retryDelayMs, signal: stop.signal });
  return { bodies, ...last };
}

async function respond(step: Step): Promise<object> {
  const signal = step.cancelAfterMs ? AbortSignal.timeout(step.cancelAfterMs) : undefined;
  const response = await play(step, signal).catch((error: Error) =>
    error instanceof ServiceError
      ? { error: error.constructor.name, code: error.code, message: error.message, retryAfterMs: error.problem.retryAfterMs }
      : { error: signal?.aborted ? "Cancelled" : error.name },
  );
  return response ?? {};
}

for await (const line of createInterface(process.stdin)) {
  const response = await respond(JSON.parse(line));
  console.log(JSON.stringify(response, (_, value) => (typeof value === "bigint" ? Number(value) : value)));
}
