// Polls /metrics, if the user may read it.

import { keyName, requestTimeout, UnavailableError } from "./api.js";
import { whenAvailable } from "./connection.js";
import { Reading } from "./reading.js";
import { timeoutSignal } from "./signals.js";

/** @import { Load, Metrics, Series } from "../types.js" */
/** @import { Page } from "./page.js" */

const pause = 2000;
const maxSamples = 100;

/** For how many milliseconds an instance's last rate counts while the polls reach other instances. */
const rateLifetime = 30_000;

/**
 * The key that last got a 401. Sending it again and again would fire the alert on rejected requests.
 * @type {string | null | undefined}
 */
let rejectedKey;

/** @typedef {{ at: number, count: number, failed: number, rates?: { all: number, failed: number } }} Totals */

/** Matches the series that the console uses. A label can contain braces, as in the route `/v1/locks/{name}`. */
const seriesLine =
  /^(target_info|http_server_request_duration_seconds_count|lockservice_(?:store|idempotency|waiters)\w*)(?:\{(.*)\})? (\S+)/gm;

/**
 * The value is null if the user cannot read the metrics.
 * @param {Page} page
 * @returns {Reading<Metrics | null>}
 */
export function watchMetrics(page) {
  /** @type {Map<string | undefined, Totals>} */
  const instances = new Map();
  /** @type {Load<Metrics | null>} */
  const load = async (signal, earlier) => {
    await whenAvailable();
    const series = await scrape(signal);
    return series && { series, writes: (earlier?.writes ?? []).concat(measure(instances, series) ?? []).slice(-maxSamples) };
  };
  return new Reading(page, load, (metrics) => (metrics ? pause : Infinity));
}

/**
 * @param {AbortSignal} signal
 * @returns {Promise<Series[] | null>}
 */
async function scrape(signal) {
  const key = sessionStorage.getItem(keyName);
  const failure = new UnavailableError("The metrics could not be read.");
  if (key === rejectedKey) throw failure;
  const response = await fetch(new URL("../metrics", import.meta.url), {
    signal: timeoutSignal(requestTimeout, signal),
    headers: key ? { Authorization: `Bearer ${key}` } : {},
  }).catch(() => null);

  // After a 401 the other requests of the page prompt for a key.
  if (response?.status === 401) rejectedKey = key;
  if (!response || response.status === 401 || response.status === 429 || response.status >= 500) throw failure;
  if (!response.ok) return null;
  return [...(await response.text()).matchAll(seriesLine)].map(([, name, labels = "", value]) => ({
    name,
    labels: Object.fromEntries([...labels.matchAll(/(\w+)="([^"]*)"/g)].map(([, label, text]) => [label, text])),
    value: Number(value),
  }));
}

/**
 * Records a scrape, and returns the sum of the instances' latest rates; null for an instance's first scrape. Behind a load balancer each
 * poll can reach another instance, and only the totals of the same process can be subtracted.
 * @param {Map<string | undefined, Totals>} instances The latest totals of each process.
 * @param {Series[]} series
 */
function measure(instances, series) {
  const id = series.find(({ name }) => name === "target_info")?.labels.service_instance_id;
  const last = instances.get(id);
  /** @type {Totals} */
  const now = writesOf(series);
  instances.set(id, now);
  if (!last || now.count < last.count) {
    // A new process may have replaced another one, whose traffic must not count twice.
    instances.forEach((totals) => delete totals.rates);
    return null;
  }

  const seconds = (now.at - last.at) / 1000;
  now.rates = { all: (now.count - last.count) / seconds, failed: (now.failed - last.failed) / seconds };
  const current = [...instances.values()].filter(({ at }) => now.at - at < rateLifetime).flatMap(({ rates }) => rates ?? []);
  return {
    instances: current.length,
    rate: current.reduce((sum, { all }) => sum + all, 0),
    failed: current.reduce((sum, { failed }) => sum + failed, 0),
  };
}

/**
 * The totals of all requests but reads. That leaves out the console's own polling, probes and scrapes.
 * @param {Series[]} series
 */
function writesOf(series) {
  const totals = { at: performance.now(), count: 0, failed: 0 };
  for (const { name, labels, value } of series) {
    if (!name.startsWith("http_") || ["GET", "HEAD", "OPTIONS"].includes(labels.http_request_method)) continue;
    totals.count += value;
    if (labels.http_response_status_code?.startsWith("5")) totals.failed += value;
  }

  return totals;
}
