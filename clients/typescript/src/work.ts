import { type AsyncContext, createAsyncContext } from "./environment.js";
import type { Lease } from "./lease.js";

/** How long closing a client waits for the work that runs under its leases. */
const CLOSE_TIMEOUT_MS = 5_000;

/** The leases of the callback and of the handler that the current code belongs to. Each can run inside the other. */
const contexts = { callbacks: createAsyncContext<Lease>(), handlers: createAsyncContext<Lease>() };

/** The leases under which one kind of the application's work is running. */
export class RunningWork {
  readonly #leases = new Map<string, Lease>();
  readonly #onIdle = new Set<() => void>();
  readonly #context: AsyncContext<Lease> | undefined;

  constructor(kind: keyof typeof contexts) {
    this.#context = contexts[kind];
  }

  /** Whether the current code is part of this work. It is always false without `AsyncLocalStorage`, as in browsers. */
  get includesCaller(): boolean {
    const lease = this.#context?.getStore();
    return lease !== undefined && this.#leases.has(lease.leaseId);
  }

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
    return this.#context ? this.#context.run(lease, callback) : callback();
  }

  end(lease: Lease): void {
    this.#leases.delete(lease.leaseId);
    if (this.#leases.size === 0) {
      this.#onIdle.forEach((notify) => notify());
    }
  }

  /** Waits up to `CLOSE_TIMEOUT_MS` for all work to end, unless the caller is such work and would wait for itself. */
  async drain(): Promise<void> {
    if (this.#leases.size === 0 || this.includesCaller) {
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
