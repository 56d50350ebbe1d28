// Polls /metrics, if the user may read it.

import { keyName } from "./api.js";
import { whenAvailable } from "./connection.js";

/** @import { Metrics, Series } from "../types.js" */
/** @import { Page } from "./page.js" */

const pause = 2000;
const maxSamples = 100;

/** Matches the series that the console uses. A label can contain braces, as in the route `/v1/locks/{name}`. */
const seriesLine =
  /^(http_server_request_duration_seconds_(?:count|sum)|lockservice_(?:store|idempotency|waiters)\w*)(?:\{(.*)\})? (\S+)/gm;

/** @param {Page} page */
export function watchMetrics(page) {
  /** @type {Metrics} */
  const metrics = { series: undefined, writes: [] };
  page.poll(pause, async () => {
    if (metrics.series === null) return;
    await whenAvailable();
    const series = await scrape();
    if (series === undefined) return;
    metrics.series = series;
    if (series) metrics.writes = [...metrics.writes.slice(-maxSamples), writesOf(series)];
  });
  return metrics;
}

/**
 * Resolves with undefined after a transient failure, and with null if the user cannot read the metrics.
 * @returns {Promise<Series[] | null | undefined>}
 */
async function scrape() {
  const key = sessionStorage.getItem(keyName);
  const response = await fetch(new URL("../metrics", import.meta.url), { headers: key ? { Authorization: `Bearer ${key}` } : {} }).catch(
    () => null,
  );

  // After a 401 the other requests of the page prompt for a key.
  if (!response || response.status === 401 || response.status === 429 || response.status >= 500) return undefined;
  if (!response.ok) return null;
  return [...(await response.text()).matchAll(seriesLine)].map(([, name, labels = "", value]) => ({
    name,
    labels: Object.fromEntries([...labels.matchAll(/(\w+)="([^"]*)"/g)].map(([, label, text]) => [label, text])),
    value: Number(value),
  }));
}

/**
 * The totals of all requests but reads. That leaves out the console's own polling, probes and scrapes.
 * @param {Series[]} series
 */
function writesOf(series) {
  const totals = { at: performance.now(), count: 0, failed: 0, seconds: 0 };
  for (const { name, labels, value } of series) {
    if (!name.startsWith("http_") || ["GET", "HEAD", "OPTIONS"].includes(labels.http_request_method)) continue;
    const isCount = name.endsWith("_count");
    totals[isCount ? "count" : "seconds"] += value;
    if (isCount && labels.http_response_status_code?.startsWith("5")) totals.failed += value;
  }

  return totals;
}
