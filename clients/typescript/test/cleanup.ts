import assert from "node:assert/strict";
import { test } from "node:test";
import { Client, OutcomeUnknown } from "lockservice";
import { eventually, Proxy, type Service } from "./service.js";

export function testCleanup({ url }: Service): void {
  test("cancellation as the grant arrives cancels the minimum hold time", async (context) => {
    const proxy = new Proxy(url);
    context.after(() => proxy.close());
    await using client = new Client(url);
    const proxied = new Client(await proxy.listen());
    const cancellation = new AbortController();
    proxy.responsesToDrop = Infinity;
    const acquiring = proxied.lock("cancelled-min-hold", { minHoldMs: 3_600_000, signal: cancellation.signal });
    await eventually("the lock is granted", async () => (await client.locks.get("cancelled-min-hold")).held);
    cancellation.abort();
    proxy.responsesToDrop = 0;
    await assert.rejects(acquiring, { name: "AbortError" });
    await proxied.close();
    await client.lock("cancelled-min-hold");
  });

  test("a stopping consumer gives up its ack during an outage", async (context) => {
    const proxy = new Proxy(url);
    context.after(() => proxy.close());
    await using client = new Client({ url: await proxy.listen(), retryTimeoutMs: 3_600_000 });
    await client.queues.enqueue("stopping", 1);
    const shutdown = new AbortController();
    const errors: unknown[] = [];
    const consuming = client.queues.consume("stopping", () => (proxy.responsesToDrop = Infinity), {
      signal: shutdown.signal,
      onError: (error) => errors.push(error),
    });
    await eventually("the ack is in flight", () => proxy.requests.some(({ path }) => path.endsWith("/ack")));
    shutdown.abort();
    await eventually("the consumer has given up", () => errors.length > 0);
    await consuming;
    assert.ok(errors[0] instanceof OutcomeUnknown);
  });
}
