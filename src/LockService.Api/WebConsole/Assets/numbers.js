// Counters and rate limits.

import { ifMatch, pathOf } from "./api.js";
import { h } from "./dom.js";
import { force, reason } from "./fields.js";
import { count, duration, exactly, moment, since } from "./format.js";
import { chip, facts, meter, panel } from "./parts.js";
import { leftOf, timeLeft } from "./times.js";

/** @import { Api, Counter, Kind, Send, Tagged, Timed } from "../types.js" */

/** @param {string} text */
const toInteger = (text) => (Number.isSafeInteger(Number(text)) ? Number(text) : BigInt(text));

/** @param {Timed<Counter>} counter */
const expiryOf = (counter) => {
  const left = leftOf({ remainingMs: counter.expiresInMs }, counter);
  return left === null ? null : timeLeft(left);
};

/** A busy counter or rate limit changes faster than a user can confirm. */
const evenIfChanged = force("Even if it changes before I confirm");

/**
 * @param {Record<string, string>} values
 * @param {Tagged} expected
 */
const conditionOf = ({ force }, expected) => (force ? { "If-Match": "*" } : ifMatch(expected));

/** @type {(path: string) => (values: Record<string, string>, send: Send, expected: Tagged) => Promise<unknown>} */
const remove = (path) => (values, send, expected) =>
  send("DELETE", path, { query: { reason: values.reason }, headers: conditionOf(values, expected) });

/** @type {Kind<Counter>} */
export const counters = {
  path: "counters",
  title: "Counters",
  singular: "counter",
  about: "Atomic 64-bit counters.",
  none: "No counters.",
  head: ["Value", "Modified", "Expires in"],
  orders: { "Highest value": (counter) => Number(counter.value), "Last modified": (counter) => -since(counter.modifiedAt) },
  row: (counter) => [
    h("strong", null, count(counter.value)),
    `${duration(since(counter.modifiedAt))} ago`,
    expiryOf(counter) ?? h("span", { class: "dim" }, "–"),
  ],
  summary: (counter) => [h("strong", null, count(counter.value)), expiryOf(counter) && `expires in ${expiryOf(counter)}`],
  status: () => [],

  show: (counter) =>
    panel(
      "State",
      h("p", { class: "figure" }, count(counter.value)),
      facts({
        Modified: `${duration(since(counter.modifiedAt))} ago, ${moment(counter.modifiedAt)}`,
        Version: counter.version,
        "Expires in": expiryOf(counter),
      }),
    ),

  actions: (counter, name) => [
    {
      label: "Set…",
      title: `Set “${name}”`,
      text: `Its value is ${count(counter.value)}.`,
      fields: [
        { name: "value", label: "Value", pattern: "-?[0-9]+", value: counter.value, required: true },
        {
          name: "ttl",
          label: "Expires in (seconds)",
          type: "number",
          min: 1,
          max: 34_560_000,
          value: ttlOf(counter),
          hint: "Leave it unchanged to keep the counter’s expiry. Empty means that the counter never expires.",
        },
        evenIfChanged,
        reason,
      ],
      button: "Set",
      run: (values, send, expected) => setCounter(counter, values, send, conditionOf(values, expected)),
      anyway: "Set anyway",
      done: "Set the counter.",
    },
    {
      label: "Delete…",
      title: `Delete “${name}”?`,
      text: `Its value is ${count(counter.value)}. The next increment starts from 0.`,
      fields: [evenIfChanged, reason],
      button: "Delete counter",
      danger: true,
      run: remove(pathOf("counters", name)),
      anyway: "Delete anyway",
      done: "Deleted the counter.",
    },
  ],
};

/**
 * The initial text of the field for the TTL.
 * @param {Counter} counter
 */
const ttlOf = ({ expiresInMs }) => (expiresInMs == null ? "" : String(Math.max(1, Math.ceil(expiresInMs / 1000))));

/**
 * Sends a TTL only if the user has edited it. Sending the displayed one would lengthen it by the time that the dialog was open.
 * @param {Counter} shown
 * @param {Record<string, string>} values
 * @param {Send} send
 * @param {Record<string, string>} headers
 */
function setCounter(shown, { value, ttl, reason }, send, headers) {
  const ttlMs = ttl ? 1000 * Number(ttl) : undefined;
  const expiry = ttl === ttlOf(shown) ? { keepTtl: true } : { ttlMs };
  return send("PUT", pathOf("counters", shown.name), { query: { reason }, body: { value: toInteger(value), ...expiry }, headers });
}

/** @param {Api["RateLimitReply"]} rateLimit */
const rateOf = (rateLimit) => `${count(rateLimit.limit)} per ${exactly(rateLimit.windowMs)}`;

/** @type {Kind<Api["RateLimitReply"]>} */
export const rateLimits = {
  path: "rate-limits",
  title: "Rate limits",
  singular: "rate limit",
  isPreview: true,
  about: "Rate limits with recent usage. The bars show the remaining tokens.",
  none: "No rate limit has recent usage.",
  head: ["Capacity", "Remaining", "Rate", "Resets in"],
  orders: { "Least remaining": (rateLimit) => -rateLimit.remaining / rateLimit.burst },
  row: (rateLimit) => [
    meter(rateLimit.burst, [rateLimit.remaining, "used"]),
    rateLimit.remaining > 0 ? `${count(rateLimit.remaining)} of ${count(rateLimit.burst)}` : chip("exhausted", "bad"),
    rateOf(rateLimit),
    duration(rateLimit.resetMs),
  ],
  summary: (rateLimit) => `${count(rateLimit.remaining)} of ${count(rateLimit.burst)} remaining`,
  status: (rateLimit) => [rateLimit.remaining > 0 ? [`${count(rateLimit.remaining)} remaining`, "good"] : ["exhausted", "bad"]],
  show: (rateLimit) =>
    panel(
      "State",
      meter(rateLimit.burst, [rateLimit.remaining, "used"]),
      facts({
        Remaining: count(rateLimit.remaining),
        Burst: count(rateLimit.burst),
        Rate: rateOf(rateLimit),
        "Resets in": duration(rateLimit.resetMs),
      }),
    ),
  actions: (rateLimit, name) => [
    {
      label: "Reset…",
      title: `Reset “${name}”?`,
      text: `${count(rateLimit.remaining)} of ${count(rateLimit.burst)} tokens remain. All become available immediately.`,
      fields: [evenIfChanged, reason],
      button: "Reset rate limit",
      danger: true,
      run: remove(pathOf("rate-limits", name)),
      anyway: "Reset anyway",
      done: "Reset the rate limit.",
    },
  ],
};
