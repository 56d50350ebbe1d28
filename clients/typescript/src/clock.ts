import { fromOs, isLinux } from "./environment.js";

/** A jump of the reference clock beyond this is taken as a system suspend rather than as measurement noise. */
const SUSPEND_THRESHOLD_MS = 50;

/** The longest delay that `setTimeout` supports. Longer delays would fire at once. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

const uptimeMs = () => fromOs((os) => os.uptime() * 1000);
const reference = isLinux && uptimeMs() !== undefined ? () => uptimeMs()! : Date.now;
let offset = reference() - performance.now();
let suspendedMs = 0;

/**
 * Milliseconds on a monotonic clock that keeps running while the machine is suspended.
 *
 * `performance.now()` may stop during a suspend, so a holder would wake up and trust a lease that has expired. It is therefore compared
 * with a reference clock: the system uptime on Linux, and the wall clock elsewhere. Setting the wall clock forward looks like a suspend
 * and ends leases early, which is safe. Setting it back has no effect.
 */
export function now(): number {
  // Reading the monotonic clock on both sides keeps a preemption between the readings from looking like a suspend.
  const before = performance.now();
  const time = reference();
  const awake = performance.now();
  const ahead = time - awake;
  if (ahead - offset > SUSPEND_THRESHOLD_MS) {
    suspendedMs += ahead - offset;
  }

  offset = time - before;
  return awake + suspendedMs;
}

/** Waits for `ms`, or rejects with the signal's reason when it is aborted. */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(
      () => {
        unsubscribe();
        resolve();
      },
      Math.min(ms, MAX_TIMER_MS),
    );
    const unsubscribe = onAbort(signal, (reason) => {
      clearTimeout(timer);
      reject(reason);
    });
  });
}

/** The calls that share a signal also share one event listener, because Node.js warns of a leak when a signal has more than ten. */
const subscribers = new WeakMap<AbortSignal, Set<() => void>>();

function notifySubscribers(this: AbortSignal): void {
  subscribers.get(this)?.forEach((notify) => notify());
}

/** Calls `listener` when the signal is aborted, or at once if it already is. Returns a function that removes the listener. */
export function onAbort(signal: AbortSignal | undefined, listener: (reason: unknown) => void): () => void {
  if (signal?.aborted) {
    listener(signal.reason);
  }

  if (!signal || signal.aborted) {
    return () => {};
  }

  const notify = () => listener(signal.reason);
  const all = subscribers.get(signal) ?? new Set();
  subscribers.set(signal, all.add(notify));
  signal.addEventListener("abort", notifySubscribers, { once: true });
  return () => {
    if (all.delete(notify) && all.size === 0) {
      signal.removeEventListener("abort", notifySubscribers);
    }
  };
}
