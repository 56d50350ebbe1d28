import { CallQueue } from "./call-queue.js";
import { now } from "./clock.js";
import type { Schemas } from "./errors.js";
import { isInstanceFailure } from "./problems.js";

export const MAX_CALLS = 64;

/** A running call's share of a `CallLimit`. */
export interface Turn {
  /** The time from which the call's timeouts count. Time in the queue counts only during an outage. */
  startedAt: number;
  /** The latest failure, if the call was queued and the outage has not ended. */
  outage: Schemas["Problem"] | undefined;
  /** Records the result of an attempt. */
  record(problem: Schemas["Problem"] | undefined): void;
}

/**
 * Queues a burst of calls, which would otherwise open a connection each. See "Bursts" in clients/README.md.
 *
 * A queued call needs no timer. In an outage, the calls ahead of it use up their retry timeouts no later than it does, so it gets its turn
 * in time to fail.
 */
export class CallLimit {
  readonly #queue = new CallQueue();
  #freeSlots = MAX_CALLS;
  #respondedAt = -Infinity;
  #failure: Schemas["Problem"] | undefined;

  /** Runs `send` when a slot is free. Rejects with the signal's reason if it is aborted before that. */
  async run<T>(signal: AbortSignal | undefined, send: (turn: Turn) => Promise<T>): Promise<T> {
    signal?.throwIfAborted();
    const turn: Turn = { startedAt: now(), outage: undefined, record: (problem) => this.#record(problem) };
    if (this.#freeSlots > 0) {
      this.#freeSlots--;
    } else {
      await this.#queue.wait(signal);
      turn.outage = this.#failure;
      turn.startedAt = turn.outage ? Math.max(turn.startedAt, this.#respondedAt) : now();
    }

    try {
      return await send(turn);
    } finally {
      if (this.#queue.isEmpty) {
        this.#freeSlots++;
      } else {
        this.#queue.admitFirst();
      }
    }
  }

  failQueued(reason: unknown): void {
    this.#queue.failAll(reason);
  }

  #record(problem: Schemas["Problem"] | undefined): void {
    this.#failure = problem && isInstanceFailure(problem) ? problem : undefined;
    if (!this.#failure) {
      this.#respondedAt = now();
    }
  }
}
