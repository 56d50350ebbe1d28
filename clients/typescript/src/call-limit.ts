import { now, onAbort } from "./clock.js";
import type { Schemas } from "./errors.js";
import { isInstanceFailure } from "./problems.js";

/** A running call's share of a `CallLimit`. */
export interface Turn {
  /** The time from which the call's timeouts count. Time in the queue counts only during an outage. */
  startedAt: number;
  /** The latest failure, if the call was queued and the outage has not ended. */
  outage: Schemas["Problem"] | undefined;
  /** Records the result of an attempt. */
  record(problem: Schemas["Problem"] | undefined): void;
  /** Lets the next call run. Calling it again has no effect. */
  end(): void;
}

/**
 * Queues a burst of calls, which would otherwise open a connection each. See "Bursts" in clients/README.md.
 *
 * A queued call needs no timer. In an outage, the calls ahead of it use up their retry timeouts no later than it does, so it gets its turn
 * in time to fail.
 */
export class CallLimit {
  readonly #size: number;
  readonly #running = new Set<Turn>();
  readonly #queue = new Set<{ start(): void; fail(reason: unknown): void }>();
  #respondedAt = -Infinity;
  #failure: Schemas["Problem"] | undefined;

  constructor(size: number) {
    this.#size = size;
  }

  /** Waits for a turn, first in, first out. Rejects with the signal's reason when it is aborted. */
  async enter(signal: AbortSignal | undefined): Promise<Turn> {
    signal?.throwIfAborted();
    const queuedAt = now();
    if (this.#running.size < this.#size) {
      return this.#start(queuedAt, undefined);
    }

    return new Promise((resolve, reject) => {
      const leave = () => {
        this.#queue.delete(call);
        unsubscribe();
      };
      const call = {
        start: () => {
          leave();
          resolve(this.#start(this.#failure ? Math.max(queuedAt, this.#respondedAt) : now(), this.#failure));
        },
        fail: (reason: unknown) => {
          leave();
          reject(reason);
        },
      };
      const unsubscribe = onAbort(signal, call.fail);
      this.#queue.add(call);
    });
  }

  failQueued(reason: unknown): void {
    this.#queue.forEach((call) => call.fail(reason));
  }

  #start(startedAt: number, outage: Schemas["Problem"] | undefined): Turn {
    const turn: Turn = {
      startedAt,
      outage,
      record: (problem) => {
        this.#failure = problem && isInstanceFailure(problem) ? problem : undefined;
        if (!this.#failure) {
          this.#respondedAt = now();
        }
      },
      end: () => {
        if (this.#running.delete(turn)) {
          const [next] = this.#queue;
          next?.start();
        }
      },
    };
    this.#running.add(turn);
    return turn;
  }
}
