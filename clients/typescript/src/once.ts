import { checkCallback, checkConditions } from "./arguments.js";
import { checkFields, ONCE } from "./fields.js";
import type { LeaseManager, WaitedGrant } from "./lease-manager.js";
import type { Lease } from "./lease.js";
import { resourcePath, type RevokeOptions, signalAndQuery } from "./request.js";
import type { Requester } from "./requester.js";
import { complete } from "./work.js";

export interface OnceOptions {
  /** How long the computed value is cached. Default: 60,000. */
  valueTtlMs?: number;
  /** The lease's TTL: how long until another client takes over the computation if this process dies. Default: 30,000. */
  ttlMs?: number;
  /** How long to wait for another client that is computing the value. Default: 10,000. */
  waitMs?: number;
  /** Cancels the wait. If it is aborted while `compute` runs, the call waits for `compute`, discards the value and rejects. */
  signal?: AbortSignal | undefined;
}

/**
 * A single-flight cache: one client computes a value while the others wait for the result.
 * @beta A preview feature, whose API may change in a minor release.
 */
export class Once {
  readonly #requester: Requester;
  readonly #leases: LeaseManager;
  readonly #owner: string;

  /** @internal */
  constructor(requester: Requester, leases: LeaseManager, owner: string) {
    this.#requester = requester;
    this.#leases = leases;
    this.#owner = owner;
  }

  /**
   * Returns the cached value, or computes and stores it under a lease. If `compute` throws, the next waiting client computes it.
   * @throws LeaseLost if the lease was lost before `compute` returned. Its value is not stored.
   */
  async get<T>(name: string, compute: (lease: Lease) => Promise<T> | T, options: OnceOptions = {}): Promise<T> {
    checkCallback("compute", compute);
    const { ttlMs, valueTtlMs, waitMs = 10_000, signal } = checkFields(options, ONCE);
    const path = resourcePath("once", name);
    const request = { ttlMs, waitMs, owner: this.#owner, signal };
    const { reply, lease } = await this.#leases.request<WaitedGrant & { value: T }>(path, "competing", request);
    if (!lease) {
      return reply.value;
    }

    const computeAndStore = async () => {
      const value = await complete("compute", () => compute(lease));
      // If the lease was lost or the caller cancelled, `compute` may have returned early with a partial value. The service could still
      // accept that value, so check both conditions before storing it.
      lease.check();
      signal?.throwIfAborted();
      await this.#leases.releaseWith(lease, { method: "PUT", path, body: { value, ttlMs: valueTtlMs } });
      return value;
    };
    return this.#leases.run(lease, computeAndStore, signal);
  }

  /** Invalidates the cached value, so that the next call computes it again. `fencingToken` names the loader to revoke. */
  async remove(name: string, options: RevokeOptions = {}): Promise<void> {
    const path = resourcePath("once", name);
    checkConditions(options, "fencingToken");
    await this.#requester.send({ method: "DELETE", path, ...signalAndQuery(options, "fencingToken", "reason") });
  }
}
