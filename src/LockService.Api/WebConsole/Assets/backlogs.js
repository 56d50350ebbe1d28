// The overview's list of the queues with the oldest messages, with stalls, or with dead letters.

import { h } from "./dom.js";
import { count, counted, roughly } from "./format.js";
import { chip, empty, link, loading, panel } from "./parts.js";

/** @import { Api, FirstPage } from "../types.js" */

const maxShown = 4;

const title = "Oldest backlogs";

/**
 * Each measure has an alert that does not name its queue, so the worst queues by each measure are shown.
 * @type {("oldestAgeMs" | "stalledMs" | "deadLettered")[]}
 */
const measures = ["oldestAgeMs", "stalledMs", "deadLettered"];

/** @param {FirstPage<Api["QueueReply"]>} queues */
export function backlogs({ items, isPartial }) {
  if (items === undefined) return panel(title, loading());
  if (items === null) return panel(title, empty("You are not permitted to read queues."));
  const rankings = measures.map((measure) =>
    items.filter((queue) => queue[measure]).sort((a, b) => Number(b[measure]) - Number(a[measure])),
  );
  const all = [...new Set(rankings.flat())];
  const shown = all.filter((queue) => rankings.some((ranking) => ranking.slice(0, maxShown).includes(queue)));
  return panel(
    title,
    all.length === 0 ? empty("No queue has due messages or dead letters.") : h("ol", { class: "entries" }, shown.map(row)),
    all.length > shown.length && h("p", { class: "about" }, h("a", { href: "#/queues" }, counted(all.length - shown.length, "more queue"))),
    isPartial && h("p", { class: "about" }, `Only the first ${count(items.length)} queues are included.`),
  );
}

/** @param {Api["QueueReply"]} queue */
const row = (queue) =>
  h(
    "li",
    { key: queue.name },
    link("queues", queue.name),
    queue.deadLettered > 0 && chip(counted(queue.deadLettered, "dead letter"), "bad"),
    queue.stalledMs != null && chip(`no ack for ${roughly(queue.stalledMs)}`, "waits"),
    queue.oldestAgeMs != null && chip(`oldest ${roughly(queue.oldestAgeMs)}`, "waits"),
    h(
      "span",
      { class: "about" },
      `${count(queue.ready)} ready, ${count(queue.leased)} leased, ${count(queue.delayed)} delayed${queue.paused ? ", paused" : ""}`,
    ),
  );
