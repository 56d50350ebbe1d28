export const MAX_MESSAGES_PER_REQUEST = 100;
const MAX_IN_FLIGHT = 2;

/** How long a request counts as in flight, so that a hanging instance does not hold up the later acks. */
const IN_FLIGHT_MS = 250;

/** Sends one ack request, and returns the ids of the leases that were lost. It calls `onFailure` when an attempt fails. */
type Send = (leaseIds: string[], onFailure: () => void) => Promise<string[]>;

interface Batch {
  leaseIds: string[];
  lost: PromiseWithResolvers<string[]>;
}

/** Lets the acks of one consumer share requests. See "Shared acks" in clients/conformance/README.md. */
export class AckBatcher {
  readonly #send: Send;
  readonly #waiting: Batch[] = [];
  readonly #inFlight = new Set<Batch>();

  constructor(send: Send) {
    this.#send = send;
  }

  /** Returns the lost leases of the request that included this one. */
  ack(leaseId: string): Promise<string[]> {
    let batch = this.#waiting.at(-1);
    if (!batch || batch.leaseIds.length === MAX_MESSAGES_PER_REQUEST) {
      batch = { leaseIds: [], lost: Promise.withResolvers() };
      this.#waiting.push(batch);
    }

    batch.leaseIds.push(leaseId);
    this.#sendWaiting();
    return batch.lost.promise;
  }

  #sendWaiting(): void {
    if (this.#inFlight.size < MAX_IN_FLIGHT) {
      for (const batch of this.#waiting.splice(0)) {
        this.#start(batch);
      }
    }
  }

  #start(batch: Batch): void {
    const stopCounting = () => {
      clearTimeout(timer);
      this.#inFlight.delete(batch);
      this.#sendWaiting();
    };
    const timer = setTimeout(stopCounting, IN_FLIGHT_MS);
    this.#inFlight.add(batch);
    batch.lost.resolve(this.#send(batch.leaseIds, stopCounting).finally(stopCounting));
  }
}
