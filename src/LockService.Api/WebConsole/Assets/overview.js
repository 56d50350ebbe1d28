// The start page: totals, health, traffic, deadlocks and the longest waits.

import { isProblem, read } from "./api.js";
import { h } from "./dom.js";
import { count, duration } from "./format.js";
import { chip, empty, facts, heading, loading, panel } from "./parts.js";
import { traffic } from "./traffic.js";
import { alarm, longest, watchWaits } from "./waits.js";

/** @import { Api, ListReply } from "../types.js" */
/** @import { Page } from "./page.js" */

/** @param {Page} page */
export function overview(page) {
  const waits = watchWaits(page);
  const rates = traffic(page);
  const totals = [total("locks", "Locks", page), total("counters", "Counters", page), total("queues", "Queues", page)];
  /** @type {Api["StatusReply"] | null | undefined} */
  let status;
  page.poll(5000, async () => {
    status = await read("status", null, page.signal);
  });

  return () => [
    heading("Overview", status && h("span", { class: "count" }, `version ${status.version}`)),
    waits.deadlocks.map((deadlock) => alarm(deadlock, waits)),
    h(
      "div",
      { class: "totals" },
      totals.map((render) => render()),
    ),
    h("div", { class: "pair" }, status ? health(status) : loading(), rates()),
    h(
      "div",
      { class: "pair" },
      waits.waits &&
        panel(
          "Longest waits",
          waits.waits.length === 0 ? empty("No client is waiting.") : longest(waits, 8),
          h("p", { class: "about" }, h("a", { href: "#/waits" }, "Show the wait-for graph")),
        ),
    ),
  ];
}

/**
 * The number of resources of one kind. The API has no count, so this reads one page, and reads a long page less often: a full one once a minute.
 * @param {string} path
 * @param {string} title
 * @param {Page} page
 */
function total(path, title, page) {
  const limit = 1000;
  let text = "–";
  let dueAt = 0;
  page.poll(5000, async () => {
    if (performance.now() < dueAt) return;
    try {
      const { items, next } = /** @type {ListReply<unknown>} */ (await read(path, { limit }, page.signal));
      text = `${count(items.length)}${next ? "+" : ""}`;
      dueAt = performance.now() + (60_000 * items.length) / limit;
    } catch (e) {
      // The user may be permitted to read only some kinds.
      if (!isProblem(e, 403)) throw e;
      dueAt = Infinity;
    }
  });

  return () => h("a", { class: "panel", href: `#/${path}` }, h("h2", null, title), h("p", { class: "figure" }, text));
}

/** @param {Api["StatusReply"]} status */
function troubleOf({ draining, zooKeeper, diskFull }) {
  if (draining) return "Shutting down";
  if (zooKeeper.state !== "connected") return `ZooKeeper: ${zooKeeper.state}`;
  return diskFull ? "Disk full" : null;
}

/** @param {Api["StatusReply"]} status */
function health(status) {
  const { instanceId, zooKeeper } = status;
  const trouble = troubleOf(status);
  const isEmbedded = zooKeeper.server === "embedded";
  return panel(
    "Health",
    h("p", { class: `figure ${trouble ? "bad" : "good"}` }, trouble ?? "Ready"),
    facts({
      Instance: instanceId,
      Store: isEmbedded ? "Embedded" : "Apache ZooKeeper",
      Ensemble: isEmbedded ? null : zooKeeper.ensemble.map((server) => chip(server, server === zooKeeper.server ? "good" : "")),
      Session: isEmbedded ? null : (zooKeeper.sessionId ?? "none"),
      "Session timeout": isEmbedded || !zooKeeper.sessionTimeoutMs ? null : duration(zooKeeper.sessionTimeoutMs),
    }),
  );
}
