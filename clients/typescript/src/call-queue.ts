import { onAbort } from "./clock.js";

interface QueuedCall {
  previous: QueuedCall | undefined;
  next: QueuedCall | undefined;
  admit(): void;
  fail(reason: unknown): void;
}

/** Calls that wait for admission, first in, first out. It is a linked list, so admitting or cancelling a call takes constant time. */
export class CallQueue {
  #first: QueuedCall | undefined;
  #last: QueuedCall | undefined;

  get isEmpty(): boolean {
    return !this.#first;
  }

  /** Resolves when the call is admitted, or rejects with the signal's reason. The signal has no effect once the call is admitted. */
  wait(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const leave = () => {
        this.#link(call.previous, call.next);
        unsubscribe();
      };
      const call: QueuedCall = {
        previous: undefined,
        next: undefined,
        admit: () => {
          leave();
          resolve();
        },
        fail: (reason) => {
          leave();
          reject(reason);
        },
      };
      const unsubscribe = onAbort(signal, call.fail);
      this.#link(this.#last, call);
      this.#last = call;
    });
  }

  admitFirst(): void {
    this.#first?.admit();
  }

  failAll(reason: unknown): void {
    while (this.#first) {
      this.#first.fail(reason);
    }
  }

  #link(previous: QueuedCall | undefined, next: QueuedCall | undefined): void {
    if (previous) {
      previous.next = next;
    } else {
      this.#first = next;
    }

    if (next) {
      next.previous = previous;
    } else {
      this.#last = previous;
    }
  }
}
