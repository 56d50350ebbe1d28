import { CallLimit } from "./call-limit.js";
import { linkSignals, onAbort } from "./clock.js";
import { KEY_LIFETIME_MS } from "./request.js";

/** How long withdrawals may delay closing or the exit of the process. It outlasts one silent instance. */
const EXIT_TIMEOUT_MS = 10_000;

/**
 * Runs the withdrawals of cancelled requests, which may have been granted a lease that their callers will never see. An outage cancels
 * every call that has a deadline, so withdrawals come in bursts, and have slots of their own.
 */
export class Withdrawals {
  readonly #limit = new CallLimit();
  readonly #closed: AbortSignal;
  readonly #closeTimedOut = new AbortController();

  constructor(closed: AbortSignal) {
    this.#closed = closed;
  }

  /** Runs `send` when a slot is free. Never rejects. */
  async run(parent: AbortSignal | undefined, send: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const { signal, abort, dispose } = linkSignals(parent, this.#closeTimedOut.signal);
    // Once the service has forgotten the idempotency key, a replay no longer reveals the grant.
    const queueTimer = setTimeout(abort, KEY_LIFETIME_MS);
    queueTimer.unref?.();
    // This timer keeps the process alive, and the retries do not. So a program without `close` withdraws, but also exits in an outage.
    let exitTimer = setTimeout(() => {}, EXIT_TIMEOUT_MS);
    const unsubscribe = onAbort(this.#closed, () => {
      clearTimeout(exitTimer);
      exitTimer = setTimeout(() => this.#closeTimedOut.abort(), EXIT_TIMEOUT_MS);
    });
    try {
      await this.#limit.run(signal, () => {
        clearTimeout(queueTimer);
        return send(signal);
      });
    } catch {
      // Nothing was granted, or the service is unavailable and the lease will expire.
    } finally {
      clearTimeout(queueTimer);
      clearTimeout(exitTimer);
      unsubscribe();
      dispose();
    }
  }
}
