// Counters and rate limits.

import { etagOf, request, pathOf } from "./api.js";
import { change, reason } from "./change.js";
import { h } from "./dom.js";
import { count, duration, moment, since } from "./format.js";
import { chip, facts, meter, panel } from "./parts.js";
import { leftOf } from "./times.js";

/** @import { Api, Counter, Kind, Send, Timed } from "../types.js" */

/** @param {string} text */
const toInteger = (text) => (Number.isSafeInteger(Number(text)) ? Number(text) : BigInt(text));

/** @param {Timed<Counter>} counter */
const expiryOf = (counter) => {
  const left = leftOf({ remainingMs: counter.expiresInMs }, counter);
  return left === null ? null : duration(left);
};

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
      text: "Set…",
      run: () =>
        change({
          title: `Set “${name}”`,
          text: "The value is set only if the counter has not changed in the meantime.",
          fields: [
            { name: "value", label: "Value", pattern: "-?[0-9]+", value: counter.value, required: true },
            {
              name: "ttl",
              label: "Expires in (seconds)",
              type: "number",
              min: 1,
              max: 34_560_000,
              value: counter.expiresInMs == null ? "" : Math.ceil(counter.expiresInMs / 1000),
              hint: "Leave it empty for a counter that never expires.",
            },
            reason,
          ],
          button: "Set",
          run: (values, send) => setCounter(name, counter, values, send),
        }),
    },
    {
      text: "Delete…",
      danger: true,
      run: () =>
        change({
          title: `Delete “${name}”?`,
          text: `Its value is ${count(counter.value)}. The next increment starts from 0.`,
          fields: [reason],
          button: "Delete counter",
          danger: true,
          run: (query, send) => send("DELETE", pathOf("counters", name), { query }),
        }),
    },
  ],
};

/**
 * Compare-and-set: fails if the counter no longer has the value that the user saw.
 * @param {string} name
 * @param {Counter} shown
 * @param {Record<string, string>} values
 * @param {Send} send
 */
async function setCounter(name, shown, { value, ttl, reason }, send) {
  const { body, headers } = await request("GET", pathOf("counters", name));
  const present = /** @type {Counter} */ (body);
  if (present.value !== shown.value) {
    shown.value = present.value;
    throw new Error(`The counter has changed to ${count(present.value)}. Confirm again to overwrite it.`);
  }

  await send("PUT", pathOf("counters", name), {
    query: { reason },
    body: { value: toInteger(value), ttlMs: ttl ? 1000 * Number(ttl) : undefined },
    headers: { "If-Match": etagOf(headers) },
  });
}

/** @param {Api["RateLimitReply"]} rateLimit */
const rateOf = (rateLimit) => `${count(rateLimit.limit)} per ${duration(rateLimit.windowMs)}`;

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
  actions: (_, name) => [
    {
      text: "Reset…",
      danger: true,
      run: () =>
        change({
          title: `Reset “${name}”?`,
          text: "All tokens become available immediately.",
          fields: [reason],
          button: "Reset rate limit",
          danger: true,
          run: (query, send) => send("DELETE", pathOf("rate-limits", name), { query }),
        }),
    },
  ],
};
