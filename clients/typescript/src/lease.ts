import { checkOptions, typeName } from "./arguments.js";
import { checkedNow, linkSignals, MAX_TIMER_MS, now, onAbort } from "./clock.js";
import { inBackground } from "./environment.js";
import { LeaseLost } from "./errors.js";
import { hideField } from "./json.js";
import type { Logger } from "./options.js";
import { clientProblem } from "./problems.js";
import type { CallOptions } from "./request.js";

const OUT_OF_TIME = "the delivery ran out of time (the queue's maxHoldMs)";

/** The part of a lease that protected work needs. Tests can pass their own implementation. */
export interface Held {
  /** Increases with every exclusive grant. Send it with your writes, so that your storage can reject those of an earlier holder. */
  readonly fencingToken: number;
  /** Aborted with a `LeaseLost` when the lease is lost. In `withLock` and `once.get`, it is also aborted with the caller's `signal`. */
  readonly signal: AbortSignal;
  /** Throws `LeaseLost` unless the lease is still held. It reads the clock, so it is correct even right after the process was paused. */
  check(): void;
}

/** The fields common to all responses that grant a lease. */
export interface Grant {
  leaseId: string;
  fencingToken: number;
  ttlMs: number;
}

/** The requests behind a lease's methods. */
export interface LeaseOperations {
  /** Records that a block owns the lease until it is released. */
  beginWork?(lease: Lease): void;
  renew(lease: Lease, signal: AbortSignal): Promise<void>;
  /** Never rejects. Returns false if the service reports that the lease had already ended. */
  release(lease: Lease, remainingMs: number): Promise<boolean>;
}

/**
 * A held lock, semaphore permit, leadership or group membership. The client renews it in the background until it is released.
 *
 * The client counts the TTL from when it sent the request that granted or renewed the lease, so the client considers the lease lost before
 * the service expires it. A lost lease stays lost, even if a late renewal succeeds.
 */
export class Lease<G extends Grant = Grant> implements Held, AsyncDisposable {
  readonly #controller = new AbortController();
  readonly #operations: LeaseOperations;
  /** What the lease is for, such as `locks/report`. */
  readonly #resource: string;
  /** Unset once the loss has been logged. */
  #logger: Logger | undefined;
  #state: "held" | "lost" | "released" = "held";
  #releasing: Promise<void> | undefined;
  #lossReported = false;
  #isStopping = false;
  #pendingReleases = 0;
  #isRenewalRejected = false;
  #isOutOfTime = false;
  #isSettling = false;
  #expiresAt: number;
  #endError: LeaseLost | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** The response that granted the lease. */
  readonly grant: G;
  /** How long before its expiry the lease counts as lost, so that the work has time to stop. */
  readonly marginMs: number;

  /** @internal */
  constructor(resource: string, grant: G, marginMs: number, expiresAt: number, operations: LeaseOperations, logger: Logger) {
    this.#resource = resource;
    this.grant = hideField(grant, "leaseId");
    this.marginMs = marginMs;
    this.#expiresAt = expiresAt;
    this.#operations = operations;
    this.#scheduleExpiry();
    // A lease that is too old on arrival never reaches the application, so that is not logged as a loss.
    this.#logger = this.#state === "held" ? logger : undefined;
  }

  /** The secret that renews and releases the lease. It is omitted when the lease is logged or serialized. */
  get leaseId(): string {
    return this.grant.leaseId;
  }

  /** How long the lease lasts after each renewal. */
  get ttlMs(): number {
    return this.grant.ttlMs;
  }

  get fencingToken(): number {
    return this.grant.fencingToken;
  }

  get signal(): AbortSignal {
    if (!this.isHeld) {
      this.#abort();
    }

    return this.#controller.signal;
  }

  /** False once the lease has been lost or released. */
  get isHeld(): boolean {
    return this.#state === "held" && this.#isHeldAt(checkedNow());
  }

  /** The minimum time until the service expires the lease, if no further renewal succeeds. */
  get remainingMs(): number {
    return Math.max(0, this.#expiresAt - checkedNow());
  }

  check(): void {
    if (!this.isHeld) {
      this.#lossReported = true;
      throw this.#abort();
    }
  }

  /**
   * Renews the lease now, which confirms with the service that it is still held. Renewal is automatic, so this is rarely needed.
   * @throws LeaseLost
   */
  async renew(options: CallOptions = {}): Promise<void> {
    this.check();
    const { signal, dispose } = linkSignals(this.signal, checkOptions(options, ["signal"]).signal);
    await this.#operations.renew(this, signal).finally(dispose);
    if (this.#isRenewalRejected) {
      // The caller asked for a confirmation, so a pending release must not defer the loss.
      this.markLost();
    }

    this.check();
  }

  /**
   * Releases the lease. It can be called repeatedly and never rejects: if the service is unreachable, the lease expires. When
   * `options.signal` is aborted, the call resolves, and the release continues in the background.
   */
  release(options?: CallOptions): Promise<void> {
    this.#releasing ??= this.#release();
    const releasing = this.#releasing;
    return new Promise((resolve) => {
      const unsubscribe = onAbort(options?.signal, () => resolve());
      void releasing.finally(unsubscribe).then(resolve);
    });
  }

  /**
   * Releases the lease at the end of an `await using` block. Throws `LeaseLost` if the lease was lost before the block ended, unless
   * `check()` has already reported the loss. If the block also throws, JavaScript wraps both errors in a `SuppressedError`.
   */
  get [Symbol.asyncDispose](): () => Promise<void> {
    // `await using` reads this property at the start of the block. That is the only sign that a block owns the lease.
    if (this.isHeld) {
      this.#operations.beginWork?.(this);
    }

    return async () => {
      await this.release();
      if (this.wasLost && !this.#lossReported) {
        this.check();
      }
    };
  }

  /** What `console.log` prints in Node.js. @internal */
  [Symbol.for("nodejs.util.inspect.custom")](): object {
    return { ...this.grant, leaseId: "[redacted]", isHeld: this.isHeld };
  }

  /** Whether the lease ended before its holder released it. @internal */
  get wasLost(): boolean {
    return !this.isHeld && this.#state === "lost";
  }

  /** Whether the service has rejected an extension because of the queue's `maxHoldMs`. @internal */
  get isOutOfTime(): boolean {
    return this.#isOutOfTime;
  }

  /** Whether `stopWork` has ended the lease for its holder, although the service still knows it. @internal */
  get wasStopped(): boolean {
    return this.#isStopping;
  }

  /** @internal */
  get wasReleased(): boolean {
    return this.#state === "released";
  }

  /** Takes the time, because `checkedNow` is too slow to call for each of many leases. @internal */
  needsRenewal(time: number): boolean {
    return this.#isHeldAt(time) || (this.#isStopping && this.#expiresAt > time);
  }

  /** Reports the lease as lost, but lets renewals continue, so that no other holder starts beside the work. @internal */
  stopWork(): void {
    if (this.isHeld) {
      const detail = `The work under the lease on ${this.#resource} must stop, because its client was closed or its consumer was stopped.`;
      this.#endError = new LeaseLost(clientProblem("lease-lost", detail, 410));
      this.#isStopping = true;
      this.#state = "lost";
      clearTimeout(this.#timer);
      this.#abort();
    }
  }

  /** Records a renewal. No renewal shortens a lease, so the order of the responses does not matter. @internal */
  extend(expiresAt: number, time: number): void {
    if (this.needsRenewal(time)) {
      this.#expiresAt = Math.max(this.#expiresAt, expiresAt);
    }
  }

  /** Aborts `signal` to stop the work, although the lease is still held. @internal */
  interrupt(reason: unknown): void {
    this.#controller.abort(reason);
  }

  /** Records that the service no longer knows the lease. @internal */
  markLost(): void {
    if (this.#state === "held") {
      this.confirmLost();
    }

    this.#expireNow();
  }

  /**
   * Records that a renewal found the lease gone. The holder's own pending release may be the reason, so the loss is then deferred until
   * that request has ended. The lease's deadline still applies meanwhile.
   * @internal
   */
  renewalRejected({ isOutOfTime = false } = {}): void {
    // A lost lease keeps its first cause.
    this.#isOutOfTime ||= isOutOfTime && this.isHeld;
    this.#isRenewalRejected = true;
    if (this.#pendingReleases === 0) {
      this.markLost();
    }
  }

  /** Call before sending a request that may release the lease. @internal */
  beginPendingRelease(): void {
    this.#pendingReleases++;
  }

  /** Call after recording that request's result. Reports a deferred loss, unless the lease was released. @internal */
  endPendingRelease(): void {
    this.#pendingReleases--;
    if (this.#isRenewalRejected) {
      this.renewalRejected();
    }
  }

  /** Call before a consumer's ack or nack. From then on, only that request's result reports a loss. @internal */
  beginSettling(): void {
    this.#isSettling = true;
    this.beginPendingRelease();
  }

  /** Records that the holder has given up the lease. Abort listeners are not called, because that is not a loss. @internal */
  markReleased(): void {
    if (this.isHeld) {
      this.#state = "released";
    }

    this.#expireNow();
  }

  /** Records a confirmed release. The lease lasted until then, even if the client's deadline passed first. @internal */
  confirmReleased(): void {
    this.#state = "released";
    this.#expireNow();
  }

  /** Records and logs a loss, even if the holder has already given up the lease. @internal */
  confirmLost(): void {
    if (this.#state !== "lost") {
      this.#state = "lost";
      this.#endError = undefined;
    }

    const logger = this.#logger;
    this.#logger = undefined;
    this.#abort();
    const cause = this.#isOutOfTime ? OUT_OF_TIME : "it has expired or was revoked";
    inBackground(() => logger?.warn(`lost the lease on ${this.#resource}: ${cause}.`));
  }

  /** The error for work or a request that failed with `cause` after the lease had ended. @internal */
  lossError(cause: unknown): LeaseLost {
    return new LeaseLost(this.#abort().problem, { cause });
  }

  async #release(): Promise<void> {
    const { remainingMs } = this;
    this.markReleased();
    if (!(await this.#operations.release(this, remainingMs))) {
      this.confirmLost();
    }
  }

  #expireNow(): void {
    clearTimeout(this.#timer);
    this.#expiresAt = Math.min(this.#expiresAt, now());
  }

  /** Aborts `signal` unless it already is, and returns the error that describes the end of the lease. */
  #abort(): LeaseLost {
    const loss = this.#isOutOfTime ? `was lost: ${OUT_OF_TIME}` : "has expired or was revoked";
    const what = this.#state === "lost" ? loss : "was released";
    const detail = `The lease on ${this.#resource} ${what}. Another client may hold the resource.`;
    this.#endError ??= new LeaseLost(clientProblem("lease-lost", detail, 410));
    this.#controller.abort(this.#endError);
    return this.#endError;
  }

  #isHeldAt(time: number): boolean {
    if (this.#state === "held" && this.#expiresAt - time <= this.marginMs) {
      if (this.#isSettling) {
        this.#state = "released";
      } else {
        this.confirmLost();
      }
    }

    return this.#state === "held";
  }

  /** A renewal leaves the timer alone, which then finds a later deadline. */
  #scheduleExpiry(): void {
    const time = now();
    if (this.#isHeldAt(time)) {
      this.#timer = setTimeout(() => this.#scheduleExpiry(), Math.min(Math.max(1, this.#expiresAt - time - this.marginMs), MAX_TIMER_MS));
    }
  }
}

/** @internal */
export function checkLease<L extends Lease>(lease: L): L {
  if (!((lease as unknown) instanceof Lease)) {
    throw new TypeError(`Expected a Lease, but got ${typeName(lease)}.`);
  }

  return lease;
}
