import type { Lease } from "./lease.js";

const STUCK_AFTER_MS = 60_000;

interface Overdue {
  messageId: string;
  kept: Lease[];
  timer: ReturnType<typeof setTimeout>;
  isStuck: boolean;
}

interface Listener {
  /** Returns a kept delivery to the queue, unless its lease has been lost. */
  release(delivery: Lease): void;
  /** `count` is the number of handlers that are stuck now. */
  onStuck(messageId: string, count: number): void;
}

/**
 * Keeps one hung message from taking a slot with each redelivery, and reports the handlers that never end. A handler is *overdue* from the
 * moment its lease is lost to the queue's `maxHoldMs` until it ends, and *stuck* once that has lasted a minute. See "Running out of time"
 * in clients/conformance/README.md.
 */
export class OverdueHandlers {
  readonly #overdue = new Map<Lease, Overdue>();
  readonly #listener: Listener;

  constructor(listener: Listener) {
    this.#listener = listener;
  }

  add(lease: Lease, messageId: string): void {
    const timer = setTimeout(() => {
      overdue.isStuck = true;
      this.#listener.onStuck(messageId, [...this.#overdue.values()].filter(({ isStuck }) => isStuck).length);
    }, STUCK_AFTER_MS);
    const overdue: Overdue = { messageId, kept: [], timer, isStuck: false };
    this.#overdue.set(lease, overdue);
  }

  /** Call when a handler has ended, whether or not it was overdue. */
  remove(lease: Lease): void {
    const overdue = this.#overdue.get(lease);
    this.#overdue.delete(lease);
    clearTimeout(overdue?.timer);
    overdue?.kept.forEach((delivery) => this.#listener.release(delivery));
  }

  /** Keeps the delivery if an overdue handler is still working on an earlier delivery of its message. */
  tryKeep(delivery: Lease, messageId: string): boolean {
    const overdue = [...this.#overdue.values()].find((handler) => handler.messageId === messageId);
    if (overdue) {
      overdue.kept = [...overdue.kept.filter(({ isHeld }) => isHeld), delivery];
    }

    return overdue !== undefined;
  }

  /** Releases the kept deliveries. The handlers can still become stuck, but no longer keep the process alive. */
  stop(): void {
    for (const { kept, timer } of this.#overdue.values()) {
      timer.unref?.();
      kept.splice(0).forEach((delivery) => this.#listener.release(delivery));
    }
  }
}
