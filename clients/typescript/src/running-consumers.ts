import { linkSignals } from "./clock.js";
import type { RunningWork } from "./work.js";

/** The consumers of one client, which stop first when it is closed. */
export class RunningConsumers {
  readonly #stopping = new AbortController();
  readonly #running = new Set<Promise<void>>();
  readonly #handlers: RunningWork;

  constructor(handlers: RunningWork) {
    this.#handlers = handlers;
  }

  /** Runs a consumer with a signal that is aborted together with `parent`, and by `stop`. */
  async run(parent: AbortSignal | undefined, consume: (signal: AbortSignal) => Promise<void>): Promise<void> {
    if (this.#stopping.signal.aborted) {
      // If this returned at once, a loop that restarts its consumer would block the event loop, and the other handlers could not finish.
      await this.stop();
      return;
    }

    const { signal, dispose } = linkSignals(parent, this.#stopping.signal);
    const consumer = consume(signal);
    this.#running.add(consumer);
    try {
      await consumer;
    } finally {
      this.#running.delete(consumer);
      dispose();
    }
  }

  /** Returns a promise of the consumers' end, or undefined if none is running or the caller is a handler, which would wait for itself. */
  stop(): Promise<unknown> | undefined {
    this.#stopping.abort();
    return this.#running.size === 0 || this.#handlers.includesCaller ? undefined : Promise.allSettled(this.#running);
  }
}
