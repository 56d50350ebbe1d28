import { createAsyncContext } from "./environment.js";
import type { Lease } from "./lease.js";

/** How long closing a client waits for the work that runs under its leases. */
const CLOSE_TIMEOUT_MS = 5_000;

/** The lease of the callback that the current code belongs to. */
const context = createAsyncContext<Lease>();

/** The leases under which the application's callbacks, message handlers and `await using` blocks are running. */
export class RunningWork {
  readonly #leases = new Map<string, Lease>();
  readonly #onIdle = new Set<() => void>();

  find(leaseId: string): Lease | undefined {
    return this.#leases.get(leaseId);
  }

  begin(lease: Lease): void {
    this.#leases.set(lease.leaseId, lease);
  }

  /** Begins work by calling `callback`. @throws LeaseLost if the client was closed since the grant. */
  call<T>(lease: Lease, callback: () => T): T {
    lease.check();
    this.begin(lease);
    return context ? context.run(lease, callback) : callback();
  }

  end(lease: Lease): void {
    this.#leases.delete(lease.leaseId);
    if (this.#leases.size === 0) {
      this.#onIdle.forEach((notify) => notify());
    }
  }

  /** Waits up to `CLOSE_TIMEOUT_MS` for all work to end, unless the caller is such work and would wait for itself. */
  async drain(): Promise<void> {
    const own = context?.getStore();
    if (this.#leases.size === 0 || (own && this.#leases.has(own.leaseId))) {
      return;
    }

    await new Promise<void>((resolve) => {
      const finish = () => {
        clearTimeout(timer);
        this.#onIdle.delete(finish);
        resolve();
      };
      const timer = setTimeout(finish, CLOSE_TIMEOUT_MS);
      this.#onIdle.add(finish);
    });
  }
}
