// Semaphores: permits, holders and waiters.

import { pathOf } from "./api.js";
import { change, reason } from "./change.js";
import { count, counted } from "./format.js";
import { line, waiting } from "./locks.js";
import { empty, facts, meter, panel } from "./parts.js";
import { holds, lanes, waits } from "./timeline.js";

/** @import { Api, Kind } from "../types.js" */

/** @param {Api["SemaphoreReply"]} semaphore */
const usedOf = (semaphore) => semaphore.limit - semaphore.available;

/** @type {Kind<Api["SemaphoreReply"]>} */
export const semaphores = {
  path: "semaphores",
  title: "Semaphores",
  singular: "semaphore",
  about: "Semaphores, with the number of permits in use.",
  none: "No semaphores.",
  head: ["Usage", "Permits in use", "Holders", "Waiters"],
  orders: {
    "Most waiters": (semaphore) => semaphore.queueLength,
    "Highest usage": (semaphore) => usedOf(semaphore) / Math.max(semaphore.limit, 1),
  },

  row: (semaphore) => [
    meter(semaphore.limit, [usedOf(semaphore), "used"]),
    `${count(usedOf(semaphore))} of ${count(semaphore.limit)}`,
    count(semaphore.holders.length),
    waiting(semaphore.queueLength),
  ],

  summary: (semaphore) => [
    `${count(usedOf(semaphore))} of ${count(semaphore.limit)} permits in use`,
    semaphore.queueLength > 0 && waiting(semaphore.queueLength),
  ],

  status: (semaphore) => [
    [`${count(semaphore.available)} of ${count(semaphore.limit)} free`, semaphore.available > 0 ? "good" : ""],
    ...line(semaphore.queueLength),
  ],

  events: (name) => ({ path: `${pathOf("semaphores", name)}/events` }),

  show: (semaphore) =>
    panel(
      "State",
      meter(semaphore.limit, [usedOf(semaphore), "used"]),
      facts({
        Permits: count(semaphore.limit),
        "In use": count(usedOf(semaphore)),
        Free: count(semaphore.available),
      }),
      semaphore.holders.length + semaphore.waiters.length === 0
        ? empty("No holders or waiters.")
        : lanes(
            [
              ...semaphore.holders.map((holder) =>
                holds(semaphore, holder.owner, holder.acquiredAt, holder, {
                  note: counted(holder.permits, "permit"),
                  more: `fencing token ${holder.fencingToken}`,
                  values: holder.metadata,
                }),
              ),
              ...semaphore.waiters.map((waiter) => waits(semaphore, waiter, counted(waiter.permits, "permit"))),
            ],
            semaphore.queueLength - semaphore.waiters.length,
          ),
    ),

  actions: (semaphore, name) => [
    {
      text: "Resize…",
      run: () =>
        change({
          title: `Resize “${name}”`,
          text: "Current holders keep their permits. If more permits are in use than the new limit allows, no new permits are granted until enough have been released.",
          fields: [{ name: "limit", label: "Permits", type: "number", min: 1, value: semaphore.limit, required: true }, reason],
          button: "Resize",
          run: ({ limit, reason }, send) => send("PUT", pathOf("semaphores", name), { query: { reason }, body: { limit: Number(limit) } }),
        }),
    },
    {
      text: "Delete…",
      danger: true,
      run: () =>
        change({
          title: `Delete “${name}”?`,
          text:
            semaphore.holders.length === 0
              ? "No permits are in use."
              : `${counted(semaphore.holders.length, "holder loses its permits", "holders lose their permits")} immediately.`,
          fields: [reason],
          button: "Delete semaphore",
          danger: true,
          run: ({ reason }, send) => send("DELETE", pathOf("semaphores", name), { query: { reason, force: semaphore.holders.length > 0 } }),
        }),
    },
  ],
};
