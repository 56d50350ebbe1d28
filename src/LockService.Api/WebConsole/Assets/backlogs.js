// The overview's check of queues: stalls, the oldest messages, and dead letters.

import { h } from "./dom.js";
import { count, counted, roughly } from "./format.js";
import { chip, empty, link, loading, panel } from "./parts.js";

/** @import { Api, Check, Child, FirstPage } from "../types.js" */

const maxShown = 4;

/** @param {Api["QueueReply"]} queue */
const severityOf = (queue) => (queue.stalledMs ? 2 : 0) + (queue.deadLettered > 0 ? 1 : 0);

/**
 * @param {FirstPage<Api["QueueReply"]>} queues
 * @returns {Check}
 */
export function backlogs(queues) {
  const worst = () =>
    (queues.items ?? [])
      .filter((queue) => queue.oldestAgeMs != null || queue.deadLettered > 0)
      .sort((a, b) => severityOf(b) - severityOf(a) || (b.oldestAgeMs ?? 0) - (a.oldestAgeMs ?? 0));

  return {
    subject: "queues",
    problems: () => queues.items && worst().slice(0, maxShown).flatMap(problemsOf),
    render() {
      if (queues.items === undefined) return panel("Queue backlogs", loading());
      if (queues.items === null) return panel("Queue backlogs", empty("You are not permitted to read queues."));
      const all = worst();
      return panel(
        "Queue backlogs",
        all.length === 0
          ? empty("No queue has due messages or dead letters.")
          : h("ol", { class: "entries" }, all.slice(0, maxShown).map(row)),
        all.length > maxShown && h("p", { class: "about" }, h("a", { href: "#/queues" }, counted(all.length - maxShown, "more queue"))),
        queues.isPartial && h("p", { class: "about" }, `Only the first ${count(queues.items.length)} queues are checked.`),
      );
    },
  };
}

/** @param {Api["QueueReply"]} queue */
function problemsOf(queue) {
  /** @type {Child[]} */
  const problems = [];
  if (queue.stalledMs)
    problems.push([
      "The queue ",
      link("queues", queue.name),
      ` is stalled: no message has been acknowledged for ${roughly(queue.stalledMs)}.`,
    ]);
  if (queue.deadLettered > 0)
    problems.push(["The queue ", link("queues", queue.name), ` has ${counted(queue.deadLettered, "dead letter")}.`]);
  return problems;
}

/** @param {Api["QueueReply"]} queue */
const row = (queue) =>
  h(
    "li",
    { key: queue.name },
    link("queues", queue.name),
    queue.deadLettered > 0 && chip(counted(queue.deadLettered, "dead letter"), "bad"),
    queue.oldestAgeMs != null && chip(`oldest ${roughly(queue.oldestAgeMs)}`, queue.stalledMs ? "bad" : "waits"),
    h(
      "span",
      { class: "about" },
      `${count(queue.ready)} ready, ${count(queue.leased)} leased, ${count(queue.delayed)} delayed${queue.paused ? ", paused" : ""}`,
    ),
  );
