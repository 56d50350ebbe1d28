import { once } from "node:events";
import type { AddressInfo, Server } from "node:net";
import type { TestContext } from "node:test";

/** A fake `fetch` that returns the given responses in order, and then repeats the last one. */
export function script(...responses: (() => Response)[]) {
  const requests: { url: string; headers: Headers; body: string }[] = [];
  const fetch = async (url: unknown, init?: RequestInit) => {
    requests.push({
      url: String(url),
      headers: new Headers(init?.headers),
      body: new TextDecoder().decode((init?.body ?? undefined) as Uint8Array),
    });
    return (responses.length > 1 ? responses.shift()! : responses[0]!)();
  };
  return { requests, fetch: fetch as typeof globalThis.fetch };
}

export const problem =
  (status: number, code: string, more = {}) =>
  () =>
    Response.json({ status, code, detail: code, ...more }, { status, headers: { "Content-Type": "application/problem+json" } });
export const counted = () => Response.json({ name: "n", value: 1, previous: 0 });
export const networkError = () => {
  throw new TypeError("fetch failed");
};

export const granted = () => Response.json({ name: "n", leaseId: "secret-lease", fencingToken: 1, ttlMs: 3_600_000, waitedMs: 0 });

/**
 * Makes the client count a lease as lost while the service still accepts it. That is the state during the lease's margin when renewals
 * have failed.
 */
export function loseLease(lease: object): void {
  (lease as { markLost(): void }).markLost();
}

/** A logger that records its messages. */
export function recorder() {
  const lines: string[] = [];
  return { lines, warn: (line: string) => void lines.push(line) };
}

/** Starts a server on loopback for the duration of a test, and returns its port. */
export async function listen(context: Pick<TestContext, "after">, server: Server): Promise<number> {
  server.on("connection", (socket) => context.after(() => socket.destroy()));
  context.after(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}
