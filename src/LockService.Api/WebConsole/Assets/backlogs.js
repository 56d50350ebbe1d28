// The overview's list of the queues with the oldest messages, with stalls, or with dead letters.

import { h } from "./dom.js";
import { count, counted, roughly } from "./format.js";
import { chip, empty, link, note, omissions, panel } from "./parts.js";

/** @import { Api, FirstPage, ListReply } from "../types.js" */

const maxShown = 4;

/**
 * Each measure has an alert that does not name its queue, so the worst queues by each measure are shown.
 * @type {("oldestAgeMs" | "stalledMs" | "deadLettered")[]}
 */
const measures = ["oldestAgeMs", "stalledMs", "deadLettered"];

/** @param {FirstPage<Api["QueueReply"]>} queues */
export const backlogs = (queues) => panel("Oldest backlogs", queues.show(describe));

/** @param {Required<ListReply<Api["QueueReply"]>>} queues */
function describe(queues) {
  const { items } = queues;
  const rankings = measures.map((measure) =>
    items.filter((queue) => queue[measure]).sort((a, b) => Number(b[measure]) - Number(a[measure])),
  );
  const all = [...new Set(rankings.flat())];
  const shown = all.filter((queue) => rankings.some((ranking) => ranking.slice(0, maxShown).includes(queue)));
  const gaps = omissions(queues, "queue");
  return [
    all.length > 0
      ? h("ol", { class: "entries" }, shown.map(row))
      : empty(`No queue ${gaps ? "that was read " : ""}has due messages or dead letters.`),
    all.length > shown.length && note(h("a", { href: "#/queues" }, counted(all.length - shown.length, "more queue"))),
    gaps,
  ];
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
