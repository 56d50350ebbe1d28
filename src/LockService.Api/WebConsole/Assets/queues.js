// Queues: message counts, settings and actions.

import { asOf, ifMatch, pathOf } from "./api.js";
import { tally } from "./change.js";
import { h } from "./dom.js";
import { reason } from "./fields.js";
import { about, count, counted, duration, exactly, roughly } from "./format.js";
import { messages } from "./messages.js";
import { chip, facts, meter, panel } from "./parts.js";

/** @import { Api, Field, Kind, Label, Send, Tagged } from "../types.js" */

/**
 * @param {Api["QueueReply"]} queue
 * @returns {[number, string][]}
 */
const parts = (queue) => [
  [queue.ready, "used"],
  [queue.leased, "leased"],
  [queue.delayed, "delayed"],
  [queue.deadLettered, "dead"],
];
/** @param {Api["QueueReply"]} queue */
const sizeOf = (queue) => queue.ready + queue.leased + queue.delayed + queue.deadLettered;

/** @type {(name: string, label: string, min: number, max: number, value: number, hint?: string) => Field} */
const number = (name, label, min, max, value, hint) => ({ name, label, type: "number", min, max, value, hint, required: true });

/** @type {Kind<Api["QueueReply"]>} */
export const queues = {
  path: "queues",
  title: "Queues",
  singular: "queue",
  about: "The bars show ready, leased, delayed and dead-lettered messages.",
  none: "No queues.",
  head: ["Messages", "Ready", "Leased", "Oldest age", "Dead letters"],
  orders: {
    "Most dead letters": (queue) => queue.deadLettered,
    "Most messages": sizeOf,
    "Oldest message": (queue) => queue.oldestAgeMs ?? 0,
  },

  row: (queue) => [
    meter(sizeOf(queue), ...parts(queue)),
    about(queue.ready),
    about(queue.leased),
    queue.oldestAgeMs == null ? "–" : duration(queue.oldestAgeMs),
    [
      queue.paused && chip("paused", "bad"),
      queue.deadLettered > 0 ? chip(`${about(queue.deadLettered)} dead`, "bad") : h("span", { class: "dim" }, queue.paused ? "" : "0"),
    ],
  ],

  summary: (queue) => [
    `${about(queue.ready)} ready, ${about(queue.leased)} leased`,
    queue.deadLettered > 0 && chip(`${about(queue.deadLettered)} dead`, "bad"),
    queue.paused && chip("paused", "bad"),
  ],

  status: (queue) => {
    /** @type {Label[]} */
    const labels = queue.paused ? [["paused", "bad"]] : [];
    if (queue.stalledMs) labels.push([`no ack for ${roughly(queue.stalledMs)}`]);
    labels.push([`${count(queue.ready)} ready`]);
    if (queue.deadLettered > 0) labels.push([counted(queue.deadLettered, "dead letter"), "bad"]);
    if (queue.blockedGroups) labels.push([queue.blockedGroups.length === 1 ? "a group is blocked" : "groups are blocked", "bad"]);
    return labels;
  },

  show: (queue) =>
    panel(
      "State",
      meter(sizeOf(queue), ...parts(queue)),
      facts({
        Ready: count(queue.ready),
        Leased: count(queue.leased),
        Delayed: count(queue.delayed),
        "Dead letters": count(queue.deadLettered),
        "Oldest message age": queue.oldestAgeMs == null ? null : duration(queue.oldestAgeMs + performance.now() - queue.readAt),
        "Max length": count(queue.settings.maxLength),
        "Max deliveries": queue.settings.maxDeliveries || "unlimited",
        "Max hold time": queue.settings.maxHoldMs ? exactly(queue.settings.maxHoldMs) : "unlimited",
        "Retry backoff": queue.settings.backoffMs
          ? `${exactly(queue.settings.backoffMs)}, doubling up to ${exactly(queue.settings.maxBackoffMs)}`
          : null,
        "After a dead letter": queue.settings.onDeadLetter === "stop" ? "block its group" : "continue its group",
        "Deduplication window":
          queue.settings.deduplicate === "window" ? exactly(queue.settings.deduplicationWindowMs) : "until acknowledged",
      }),
    ),

  events: (name) => ({ path: `${pathOf("queues", name)}/events` }),

  more: messages,

  actions: (queue, name) => [
    {
      label: queue.paused ? "Resume…" : "Pause…",
      title: `${queue.paused ? "Resume" : "Pause"} “${name}”?`,
      text: queue.paused
        ? `Consumers receive messages again (${count(queue.ready)} ready).`
        : "No messages are delivered until you resume the queue. Producers can still enqueue, and consumers can still acknowledge.",
      fields: [reason],
      button: queue.paused ? "Resume queue" : "Pause queue",
      run: (query, send) => send("POST", `${pathOf("queues", name)}/${queue.paused ? "resume" : "pause"}`, { query }),
      done: `${queue.paused ? "Resumed" : "Paused"} the queue.`,
    },
    queue.deadLettered > 0 && {
      label: "Redrive…",
      title: `Redrive ${counted(queue.deadLettered, "dead letter")} of “${name}”?`,
      text: "Each is delivered again with its delivery count reset. Fix the cause of the failures first. Later dead letters are not affected.",
      fields: [reason],
      button: "Redrive",
      run: async (query, send) => {
        const { body } = await send("POST", `${pathOf("queues", name)}/redrive`, { query, body: asOf(queue) });
        return tally("Redrove", /** @type {Api["RedriveReply"]} */ (body).redriven, queue.deadLettered);
      },
    },
    {
      label: "Settings…",
      title: `Settings of “${name}”`,
      fields: [
        number("maxLength", "Max length", 1, 1_000_000, queue.settings.maxLength, "Dead letters do not count."),
        number(
          "maxDeliveries",
          "Max deliveries",
          0,
          1000,
          queue.settings.maxDeliveries,
          "A message that fails this many times becomes a dead letter. 0 means unlimited.",
        ),
        number(
          "maxHoldMs",
          "Max hold time (ms)",
          0,
          604_800_000,
          queue.settings.maxHoldMs ?? 0,
          "A delivery that is older cannot extend its lease, and fails. 0 means unlimited.",
        ),
        number(
          "backoffMs",
          "Retry backoff (ms)",
          0,
          604_800_000,
          queue.settings.backoffMs,
          "The longest delay after the first failure or expired lease. It doubles with each further one.",
        ),
        number("maxBackoffMs", "Max backoff (ms)", 0, 604_800_000, queue.settings.maxBackoffMs),
        {
          name: "onDeadLetter",
          label: "After a dead letter",
          options: [
            ["continue", "Continue its group"],
            ["stop", "Block its group"],
          ],
          value: queue.settings.onDeadLetter,
        },
        {
          name: "deduplicate",
          label: "Deduplicate",
          options: [
            ["window", "Within the window"],
            ["until-acked", "Until acknowledged"],
          ],
          value: queue.settings.deduplicate,
        },
        number("deduplicationWindowMs", "Deduplication window (ms)", 1000, 3_600_000, queue.settings.deduplicationWindowMs),
        reason,
      ],
      button: "Save",
      run: (values, send, expected) => saveSettings(queue, values, send, expected),
      anyway: "Save anyway",
      done: "Saved the settings.",
    },
  ],
};

/**
 * Sends only the edited settings, so that saving after a conflict keeps the other changes.
 * @param {Api["QueueReply"]} shown The state from which the fields were filled.
 * @param {Record<string, string>} values
 * @param {Send} send
 * @param {Tagged<Api["QueueReply"]>} expected
 */
function saveSettings(shown, values, send, expected) {
  const edited = Object.entries(shown.settings)
    .filter(([name, value]) => name in values && values[name] !== String(value))
    .map(([name, value]) => [name, typeof value === "number" ? Number(values[name]) : values[name]]);
  return send("PUT", pathOf("queues", shown.name), {
    query: { reason: values.reason },
    body: Object.fromEntries(edited),
    headers: ifMatch(expected),
  });
}
