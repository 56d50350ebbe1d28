// The rate and errors of write requests, at the instances that the console's polls reach.

import { h } from "./dom.js";
import { about, counted } from "./format.js";
import { facts, panel } from "./parts.js";

/** @import { Metrics } from "../types.js" */
/** @import { Reading } from "./reading.js" */

/** @param {Reading<Metrics | null>} metrics */
export function traffic(metrics) {
  if (!metrics.value) return null;
  const samples = metrics.value.writes;
  const newest = samples.at(-1);
  const peak = Math.max(0, ...samples.map((sample) => sample.rate));
  return panel(
    newest ? `Write requests at ${counted(newest.instances, "instance")}` : "Write requests",
    metrics.caveat(),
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
        "5xx errors": `${about(newest.failed)} req/s`,
        Peak: `${about(peak)} req/s`,
      }),
  );
}
