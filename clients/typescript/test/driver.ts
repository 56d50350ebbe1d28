// The driver for clients/conformance. It reads steps from standard input and prints one line of JSON for each.
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, type Lease, type Message, RejectMessage, ReleaseMessage, ServiceError } from "lockservice";

type Step = Record<string, any>;

let client: Client;
const leases = new Map<string, Lease>();
const signals = new Map<string, AbortSignal>();
const finishers = new Map<string, () => Promise<unknown>>();

async function play(step: Step, signal: AbortSignal): Promise<object | undefined> {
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
        retryTooManyRequests: step.retryTooManyRequests,
      });
      return;
    case "close":
      return void (await client.close());
    case "lock":
      return keep(name, await client.lock(name, options));
    case "semaphore":
      return keep(name, await client.semaphores.acquire(name, { ...options, permits: step.permits }));
    case "campaign":
      return keep(name, await client.elections.campaign(name, options));
    case "start":
      return void (await start(step.under, name, ttlMs));
    case "finish":
      return void (await finishers.get(name)!());
    case "lease": {
      const { isHeld: held, remainingMs } = leases.get(name)!;
      return { held, lost: signals.get(name)!.aborted, remainingMs };
    }
    case "lost":
      return void (leases.get(name)!.signal.aborted || (await once(leases.get(name)!.signal, "abort")));
    case "release":
      return void (await leases.get(name)!.release());
    case "transact":
      return client.transaction({ then: [{ release: { leaseId: leases.get(name)!.leaseId } }] });
    case "increment":
      return client.counters.increment(name, { by: step.by });
    case "counter":
      return client.counters.get(name);
    case "put":
      return client.config.put(key, step.value, step.etag ? { ifMatch: step.etag } : {});
    case "get":
      return client.config.get(key);
    case "enqueue": {
      const { groupId, deduplicationKey, traceparent } = step;
      return client.queues.enqueue(name, step.body, { groupId, deduplicationKey, traceparent });
    }
    case "ack": {
      const [message] = await client.queues.dequeue(name);
      return void (await client.queues.ack(name, [message!.leaseId]));
    }
    case "work":
      return work(step, step.count, step.fail ?? 0);
    case "take":
      return client.rateLimits.take(name, { limit: step.limit, windowMs: step.windowMs, waitMs }, signal);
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

function keep(name: string, lease: Lease): object {
  leases.set(name, lease);
  signals.set(name, lease.signal);
  return { fencingToken: lease.fencingToken };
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

for await (const line of createInterface(process.stdin)) {
  const step: Step = JSON.parse(line);
  const signal = step.cancelAfterMs ? AbortSignal.timeout(step.cancelAfterMs) : new AbortController().signal;
  const response = await play(step, signal).catch((error: Error) =>
    error instanceof ServiceError
      ? { error: error.constructor.name, code: error.code, message: error.message, retryAfterMs: error.problem.retryAfterMs }
      : { error: signal.aborted ? "Cancelled" : error.name },
  );
  console.log(JSON.stringify(response ?? {}, (_, value) => (typeof value === "bigint" ? Number(value) : value)));
}
