// The rate, latency and errors of this instance's write requests.

import { h } from "./dom.js";
import { about, duration } from "./format.js";
import { facts, panel } from "./parts.js";

/** @import { Metrics } from "../types.js" */

/** @param {Metrics} metrics */
export function traffic({ series, writes }) {
  if (!series) return null;
  const samples = writes.slice(1).flatMap((now, i) => {
    const last = writes[i];
    const seconds = (now.at - last.at) / 1000;
    const requests = now.count - last.count;

    // The totals fall when the instance restarts.
    if (requests < 0) return [];
    return {
      rate: requests / seconds,
      failed: (now.failed - last.failed) / seconds,
      mean: (1000 * (now.seconds - last.seconds)) / Math.max(1, requests),
    };
  });
  const newest = samples.at(-1);
  const peak = Math.max(0, ...samples.map((sample) => sample.rate));
  return panel(
    "Write requests at this instance",
    h("p", { class: "figure" }, newest ? about(newest.rate) : "–", h("small", null, " req/s")),
    h(
      "div",
      { class: "spark", "aria-hidden": "true" },
      samples.map((sample) =>
        h("span", {
          vars: {
            "--part": `${(100 * sample.rate) / Math.max(1, peak)}%`,
            "--failed": `${sample.rate > 0 ? (100 * sample.failed) / sample.rate : 0}%`,
          },
        }),
      ),
    ),
    newest &&
      facts({
        "Mean latency": newest.rate > 0 ? duration(newest.mean) : "–",
        "5xx errors": `${about(newest.failed)} req/s`,
        Peak: `${about(peak)} req/s`,
      }),
  );
}
