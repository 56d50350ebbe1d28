// Locks: holders and waiters.

import { pathOf } from "./api.js";
import { h } from "./dom.js";
import { holderChoice, reason } from "./fields.js";
import { count, counted, duration, exactly, since } from "./format.js";
import { chip, panel, truncated } from "./parts.js";
import { holderCountOf, holdersAndWaiters, idsOf, leasesOf } from "./timeline.js";
import { held, leftOf, timeLeft, track } from "./times.js";
import { watchWaits } from "./waits.js";

/** @import { Action, Api, Kind, Label, Timed, Waits } from "../types.js" */
/** @import { Scale } from "./times.js" */

/** @param {Api["ListedLockReply"]} lock */
const ageOf = (lock) => Math.max(0, ...lock.holders.map((holder) => since(holder.acquiredAt)));

/**
 * The number of holders comes first, so that a long name cannot push it out of view.
 * @param {Api["ListedLockReply"]} lock
 */
const holders = (lock) =>
  h(
    "span",
    { class: "holders" },
    lock.holders.length > 1 && chip(`${count(holderCountOf(lock))} shared`, "good"),
    truncated(lock.holders[0].owner),
  );

/** @type {Label} */
const deadlock = ["possible deadlock", "bad"];

/**
 * @param {Api["ListedLockReply"]} lock
 * @param {Waits | null} [seen]
 */
const waitersOf = (lock, seen) => (seen?.deadlockedLocks.has(lock.name) ? chip(...deadlock) : waiting(lock.queueLength));

/** @param {Timed<Api["ListedLockReply"]>} lock */
const delayOf = (lock) => leftOf({ remainingMs: lock.lockDelayRemainingMs }, lock) ?? 0;

/**
 * The row of a lock that has no holder but is in its lock delay.
 * @param {Timed<Api["ListedLockReply"]>} lock
 * @param {Scale} scale
 */
const blockedRow = (lock, scale) => [
  h("span", { class: "holders" }, chip("lock delay", "bad")),
  track(held(scale, 0, delayOf(lock))),
  h("span", { class: "dim" }, `free in ${timeLeft(delayOf(lock))}`),
  waiting(lock.queueLength),
];

/**
 * The number of waiters in a list row.
 * @param {number} number
 */
export const waiting = (number) => (number > 0 ? chip(counted(number, "waiter"), "waits") : h("span", { class: "dim" }, "–"));

/**
 * The number of waiters as status labels.
 * @param {number} number
 * @returns {Label[]}
 */
export const line = (number) => (number > 0 ? [[counted(number, "waiter"), "waits"]] : []);

/**
 * @param {Timed<Api["LockReply"]>} lock
 * @returns {Label}
 */
function stateOf(lock) {
  if (lock.held) return [lock.mode === "shared" ? `${count(holderCountOf(lock))} shared` : "held", "good"];
  return lock.delays ? [`unavailable for ${timeLeft(delayOf(lock))}`, "bad"] : ["free", ""];
}

/** @type {Kind<Api["ListedLockReply"], Api["LockReply"]>} */
export const locks = {
  path: "locks",
  title: "Locks",
  singular: "lock",
  about: "Locks that are held, or that have no holder but cannot be acquired yet (lock delay).",
  none: "No locks are held.",
  hasTimes: true,
  head: ["Holder", "Time", "Held for", "Waiters"],
  orders: { "Held longest": ageOf, "Most waiters": (lock) => lock.queueLength },

  watch: watchWaits,

  row: (lock, scale, seen) =>
    !lock.held
      ? blockedRow(lock, scale)
      : [holders(lock), track(held(scale, ageOf(lock), leftOf(lock.holders[0], lock))), duration(ageOf(lock)), waitersOf(lock, seen)],

  summary: (lock, seen) => [
    lock.held ? `held for ${duration(ageOf(lock))}` : `free in ${timeLeft(delayOf(lock))}`,
    lock.queueLength > 0 && waitersOf(lock, seen),
    lock.held && holders(lock),
  ],

  status: (lock, seen) => [stateOf(lock), ...line(lock.queueLength), ...(seen?.deadlockedLocks.has(lock.name) ? [deadlock] : [])],

  events: (name) => ({ path: `${pathOf("locks", name)}/events` }),

  leases: leasesOf,

  show: (lock) => panel("State", holdersAndWaiters(lock)),

  actions: (lock) => [
    holderCountOf(lock) > 1 && idsOf(lock.holders).length > 0 && revokeHolder(lock),
    idsOf(lock.held ? lock.holders : lock.delays).length > 0 && forceRelease(lock),
  ],
};

/**
 * @param {Api["LockReply"]} lock
 * @returns {Action<unknown>}
 */
const revokeHolder = (lock) => ({
  label: "Revoke one holder…",
  title: `Revoke one holder of “${lock.name}”?`,
  text: [
    "The holder loses its lease immediately, but may keep working until it notices. The other holders keep the lock.",
    lock.holders.some((holder) => holder.lockDelayMs) && " If the holder has a lock delay, no waiter gets the lock during that delay.",
  ],
  fields: [holderChoice(lock), reason],
  button: "Revoke holder",
  danger: true,
  run: (query, send) => send("DELETE", pathOf("locks", lock.name), { query }),
  done: "Revoked the holder.",
});

/**
 * A request can name only the holders that the service lists with an id, so any others keep the lock.
 * @param {Api["LockReply"]} lock
 * @returns {Action<unknown>}
 */
function forceRelease(lock) {
  const {
    name,
    held,
    waiters: [first],
    lockDelayRemainingMs,
  } = lock;
  const holders = lock.holders.filter((holder) => holder.holderId);
  const bridged = lock.holders.length - holders.length;
  const others = holderCountOf(lock) - lock.holders.length;
  const delay = held ? Math.max(lockDelayRemainingMs ?? 0, ...holders.map((holder) => holder.lockDelayMs ?? 0)) : 0;
  const holderId = idsOf(held ? holders : lock.delays);
  return {
    label: "Force-release…",
    title: `Force-release “${name}”?`,
    text: [
      held
        ? `The lock is taken from ${holders.length > 1 ? `the ${holders.length} holders below` : holders[0].owner} immediately. A holder may keep working until it notices. `
        : `The lock delay ends now instead of in ${duration(lockDelayRemainingMs ?? 0)}. The previous holder may still be working. `,
      others > 0 && `${counted(others, "other holder keeps", "other holders keep")} the lock until you force-release it again. `,
      bridged > 0 && `${counted(bridged, "Curator or kazoo client")} cannot be revoked, and will keep the lock. `,
      delay > 0 && `A lock delay of ${exactly(delay)} comes first, during which no waiter gets the lock. `,
      first ? `The next waiter is ${first.owner}.` : "There are no waiters.",
    ],
    names: holders.length > 1 ? holders.map((holder) => holder.owner) : [],
    fields: [reason],
    button: "Force-release lock",
    danger: true,
    run: (values, send) => send("DELETE", pathOf("locks", name), { query: { ...values, holderId } }),
    done: held ? `Force-released ${counted(holders.length, "holder")}.` : "Ended the lock delay.",
  };
}
