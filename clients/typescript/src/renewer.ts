import { checkedNow, now } from "./clock.js";
import { inBackground } from "./environment.js";
import type { Lease } from "./lease.js";

/** The result of one renewal request. `ttls` maps each renewed lease id to its TTL from `sentAt`. Missing leases are lost. */
export interface Renewal {
  sentAt: number;
  ttls: Map<string, number>;
  /** The lost leases of messages that have reached their queue's `maxHoldMs`. */
  outOfTime?: string[];
}

/** Sends one request. The renewer sends the next one by `resendAt`, unless this one has succeeded. */
type Renew = (leaseIds: string[], resendAt: number) => Promise<Renewal>;

/**
 * Renews leases in batches after a third of their TTL. A hung request does not delay the next one: a renewal is resent every twelfth of
 * the TTL until it succeeds, and goes to the next instance if the previous request has no response.
 */
export class Renewer {
  readonly #dueTimes = new Map<Lease, number>();
  /** The leases whose last renewal has not succeeded. Their due time is that of a resend. */
  readonly #unconfirmed = new WeakSet<Lease>();
  readonly #batchSize: number;
  readonly #renew: Renew;
  #wakesAt = Infinity;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** Called when a lease was added or removed. */
  onChange: (() => void) | undefined;

  constructor(batchSize: number, renew: Renew) {
    this.#batchSize = batchSize;
    this.#renew = renew;
  }

  get leases(): Lease[] {
    return [...this.#dueTimes.keys()];
  }

  get size(): number {
    return this.#dueTimes.size;
  }

  add(lease: Lease): void {
    const dueAt = now() + lease.remainingMs - (lease.ttlMs * 2) / 3;
    this.#dueTimes.set(lease, dueAt);
    this.#scheduleBy(dueAt);
    this.onChange?.();
  }

  remove(lease: Lease): void {
    this.#dueTimes.delete(lease);
    if (this.size === 0) {
      this.#schedule(Infinity);
    }

    this.onChange?.();
  }

  /** Renews the matching leases at once, to find out whether they were revoked. */
  renewNow(matches: (lease: Lease) => boolean): void {
    this.#sendDue(matches);
  }

  /** Records the result of a renewal request for these leases. */
  apply(leases: Lease[], { sentAt, ttls, outOfTime = [] }: Renewal): void {
    const time = checkedNow();
    // A lease that was released while the request was in flight is no longer in the map.
    for (const lease of leases.filter((lease) => this.#dueTimes.has(lease))) {
      const ttlMs = ttls.get(lease.leaseId);
      if (ttlMs === undefined) {
        lease.renewalRejected({ isOutOfTime: outOfTime.includes(lease.leaseId) });
        if (!lease.needsRenewal(time)) {
          this.remove(lease);
        }
      } else {
        lease.extend(sentAt + ttlMs, time);
        this.#dueTimes.set(lease, sentAt + ttlMs / 3);
        this.#unconfirmed.delete(lease);
        this.#scheduleBy(sentAt + ttlMs / 3);
      }
    }
  }

  #sendDue(isUrgent: (lease: Lease) => boolean = () => false): void {
    const time = checkedNow();
    for (const lease of this.leases.filter((lease) => !lease.needsRenewal(time))) {
      this.remove(lease);
    }

    const entries = [...this.#dueTimes];
    if (entries.some(([lease, dueAt]) => isUrgent(lease) || dueAt <= time)) {
      // Include the leases that are due soon, so that they share one request from now on.
      const due = entries.filter(([lease, dueAt]) => isUrgent(lease) || dueAt - time <= lease.ttlMs / 6).map(([lease]) => lease);
      for (const lease of due) {
        // An extra renewal may hang on a frozen instance too, so it must not postpone the resend, which fails over.
        const keepsResend = isUrgent(lease) && this.#unconfirmed.has(lease) && this.#dueTimes.get(lease)! > time;
        if (!keepsResend) {
          this.#dueTimes.set(lease, time + lease.ttlMs / 12);
          this.#unconfirmed.add(lease);
        }
      }

      for (let start = 0; start < due.length; start += this.#batchSize) {
        void this.#send(due.slice(start, start + this.#batchSize), time);
      }
    }

    this.#schedule([...this.#dueTimes.values()].reduce((a, b) => Math.min(a, b), Infinity));
  }

  async #send(leases: Lease[], time: number): Promise<void> {
    const leaseIds = leases.map((lease) => lease.leaseId);
    const resendAt = time + Math.min(...leases.map((lease) => lease.ttlMs)) / 12;
    try {
      this.apply(leases, await this.#renew(leaseIds, resendAt));
    } catch {
      // The next attempt is already scheduled. If none succeeds, the lease notifies its holder through its signal.
    }
  }

  /** Finding the earliest due time for each new lease or response would take quadratic time. */
  #scheduleBy(dueAt: number): void {
    // After a system suspend, the timer is late.
    if (dueAt < this.#wakesAt || this.#wakesAt < now()) {
      this.#schedule(Math.min(dueAt, this.#wakesAt));
    }
  }

  #schedule(wakesAt: number): void {
    clearTimeout(this.#timer);
    this.#wakesAt = wakesAt;
    if (this.size > 0) {
      this.#timer = setTimeout(() => inBackground(() => this.#sendDue()), Math.max(1, this.#wakesAt - now()));
      // A held lease has its own timer, which keeps the process alive. Work that never ends after `stopWork` must not do that.
      this.#timer.unref?.();
    }
  }
}
