import { CallLimit, MAX_CALLS, type Turn } from "./call-limit.js";
import { callAt, linkSignals, now } from "./clock.js";
import { type Schemas, ServiceError } from "./errors.js";
import { isBusy, isStoreFull } from "./problems.js";
import { readJson, type Response } from "./request.js";
import { type QueueName, WaitQueues } from "./wait-queues.js";

/** The abort reason that removes a call from the client's queues. It never reaches the application. */
const WAIT_ENDED = Symbol("The wait ended before the call was sent.");

export interface WaitingCall {
  queue: QueueName;
  /** When the wait ends, on the clock of `now()`. It may be `Infinity`. */
  waitEnd: number;
  signal: AbortSignal;
  /** Sends the request with the rest of its wait. */
  sendWait(): Promise<Response>;
  /** Sends the request without a wait, and with a new idempotency key. */
  sendTry(turn: Turn): Promise<Response>;
  /** Logs a transient error, and pauses for its `Retry-After`. */
  backOff(error: ServiceError): Promise<void>;
}

/** Bounds the open waits, so that a busy resource delays only the calls for that resource. See "Waits" in clients/README.md. */
export class Waits {
  readonly #queues = new WaitQueues();
  readonly #firstTries = new CallLimit();
  readonly #lastTries = new CallLimit();

  async send(call: WaitingCall): Promise<Response> {
    const queued = linkSignals(call.signal);
    const stopTimer = callAt(call.waitEnd, () => queued.abort(WAIT_ENDED));
    try {
      if (this.#queues.openWaits >= MAX_CALLS && !this.#queues.hasOpenWait(call.queue)) {
        const response = await this.#tryFirst(call, queued.signal);
        if (response) {
          return response;
        }
      }

      return await this.#queues.run(call.queue, queued.signal, call.sendWait);
    } catch (error) {
      if (error !== WAIT_ENDED) {
        throw error;
      }

      // The resource may be free, and only the service knows.
      return await this.#lastTries.run(call.signal, call.sendTry);
    } finally {
      stopTimer();
      queued.dispose();
    }
  }

  /** Returns undefined if the call must wait. */
  async #tryFirst(call: WaitingCall, queued: AbortSignal): Promise<Response | undefined> {
    for (;;) {
      try {
        return await this.#firstTries.run(queued, (turn) => this.#tryInSlot(call, turn));
      } catch (error) {
        if (!(error instanceof ServiceError) || !isStoreFull(error.problem) || now() + error.problem.retryAfterMs >= call.waitEnd) {
          throw error;
        }

        // Other calls may need no storage, so the slot is free during this pause.
        await call.backOff(error);
      }
    }
  }

  async #tryInSlot(call: WaitingCall, turn: Turn): Promise<Response | undefined> {
    if (this.#queues.hasOpenWait(call.queue)) {
      return undefined;
    }

    try {
      const response = await call.sendTry(turn);
      return isEmptyDequeue(response) && now() < call.waitEnd ? undefined : response;
    } catch (error) {
      if (error instanceof ServiceError && isBusy(error.problem) && now() < call.waitEnd) {
        return undefined;
      }

      throw error;
    }
  }
}

function isEmptyDequeue(response: Response): boolean {
  return readJson<Partial<Schemas["DequeueReply"]> | undefined>(response)?.messages?.length === 0;
}
