// The overview's check of the limits at which the service starts to reject requests.

import { h } from "./dom.js";
import { bytes, count } from "./format.js";
import { chip, meter, panel } from "./parts.js";

/** @import { Check, Metrics, Series } from "../types.js" */
/** @import { Reading } from "./reading.js" */

/** The threshold of the alerts on limits. */
const nearlyReached = 0.8;

/** A limit is shown only from this usage on. */
const shownFrom = 0.5;

/**
 * Each gauge has a second one for its limit, with `_limit` in its name.
 * @type {{ gauge: string, unit?: string, title: (labels: Series["labels"]) => string }[]}
 */
const gauges = [
  { gauge: "lockservice_store_size", unit: "_bytes", title: () => "Stored data" },
  { gauge: "lockservice_store_principal_size", unit: "_bytes", title: () => "Stored data of one principal" },
  { gauge: "lockservice_idempotency_size", unit: "_bytes", title: () => "Idempotency records" },
  { gauge: "lockservice_idempotency_principal_size", unit: "_bytes", title: () => "Idempotency records of one principal" },
  { gauge: "lockservice_store_names", title: ({ kind }) => `Number of ${kind}` },
  { gauge: "lockservice_store_principal_names", title: ({ kind }) => `Number of ${kind} of one principal` },
  { gauge: "lockservice_waiters", title: (labels) => `Requests waiting for ${labels.for} at this instance` },
];

/**
 * @param {Reading<Metrics | null>} metrics
 * @returns {Check}
 */
export function limits(metrics) {
  return {
    subject: "limits",
    problems: () =>
      metrics.current &&
      usageOf(metrics.current.series)
        .filter(({ share }) => share > nearlyReached)
        .map(({ title, share }) => `${title}: ${percent(share)} of the limit.`),
    render() {
      const shown = usageOf(metrics.current?.series ?? []).filter(({ share }) => share >= shownFrom);
      if (shown.length === 0) return null;
      return panel(
        "Limits",
        h(
          "ol",
          { class: "entries" },
          shown.map(({ title, text, share }) =>
            h(
              "li",
              { key: title },
              h("span", null, title),
              h("span", { class: "dim" }, text),
              share > nearlyReached && chip(percent(share), "bad"),
              meter(1, [share, share > nearlyReached ? "dead" : "used"]),
            ),
          ),
        ),
      );
    },
  };
}

/** @param {number} share */
const percent = (share) => `${Math.floor(100 * share)} %`;

/**
 * The usage of every limit, the highest first.
 * @param {Series[]} series
 */
function usageOf(series) {
  const byName = Map.groupBy(series, ({ name }) => name);
  return gauges
    .flatMap(({ gauge, unit = "", title }) => {
      const limit = byName.get(`${gauge}_limit${unit}`)?.[0].value;
      const format = unit ? bytes : count;
      if (!limit) return [];
      return (byName.get(gauge + unit) ?? []).map(({ labels, value }) => ({
        title: title(labels),
        text: `${format(value)} of ${format(limit)}`,
        share: value / limit,
      }));
    })
    .sort((a, b) => b.share - a.share);
}
