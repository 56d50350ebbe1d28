import { CallQueue } from "./call-queue.js";

/** Limits the open waits of the client plus those of one resource. So one resource gets half of it, and the next half the rest. */
const WAIT_BUDGET = 256;

/** A resource such as `locks/report`, or a unique symbol for a call that has a queue to itself. */
export type QueueName = string | symbol;

interface WaitQueue {
  openWaits: number;
  queued: CallQueue;
}

/**
 * Counts the waits that are open at the service, and queues the others by resource.
 *
 * A resource with queued calls always has an open wait, whose end advances its queue. So no resource depends on another.
 */
export class WaitQueues {
  /** The resources that have an open wait. */
  readonly #queues = new Map<QueueName, WaitQueue>();
  #openWaits = 0;

  get openWaits(): number {
    return this.#openWaits;
  }

  hasOpenWait(name: QueueName): boolean {
    return this.#queues.has(name);
  }

  /** Runs `send` as an open wait. Rejects with the signal's reason if it is aborted while the call is queued. */
  async run<T>(name: QueueName, signal: AbortSignal, send: () => Promise<T>): Promise<T> {
    const queue = this.#queues.get(name) ?? { openWaits: 0, queued: new CallQueue() };
    this.#queues.set(name, queue);
    const admission = queue.queued.wait(signal);
    this.#advance(name);
    let isOpen = false;
    try {
      await admission;
      isOpen = true;
      return await send();
    } finally {
      if (isOpen) {
        queue.openWaits--;
        this.#openWaits--;
      }

      this.#advance(name);
    }
  }

  #advance(name: QueueName): void {
    const queue = this.#queues.get(name);
    if (!queue) {
      return;
    }

    while (!queue.queued.isEmpty && (queue.openWaits === 0 || queue.openWaits + this.#openWaits < WAIT_BUDGET)) {
      queue.openWaits++;
      this.#openWaits++;
      queue.queued.admitFirst();
    }

    if (queue.openWaits === 0) {
      this.#queues.delete(name);
    }
  }
}
