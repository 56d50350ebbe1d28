// The start page. It gives a verdict only on the service. About applications it shows facts, because it cannot know how long a job
// should take.

import { isProblem, readPage } from "./api.js";
import { backlogs } from "./backlogs.js";
import { contention } from "./contention.js";
import { h } from "./dom.js";
import { count, counted } from "./format.js";
import { health } from "./health.js";
import { limits } from "./limits.js";
import { watchMetrics } from "./metrics.js";
import { heading } from "./parts.js";
import { traffic } from "./traffic.js";

/** @import { Api, Check, FirstPage, ListReply } from "../types.js" */
/** @import { Page } from "./page.js" */

const pageSize = 1000;

/** @param {Page} page */
export function overview(page) {
  const metrics = watchMetrics(page);
  const queues = /** @type {FirstPage<Api["QueueReply"]>} */ (firstPage("queues", page));
  const semaphores = /** @type {FirstPage<Api["SemaphoreReply"]>} */ (firstPage("semaphores", page));
  const totals = { Locks: firstPage("locks", page), Counters: firstPage("counters", page), Queues: queues };
  const status = health(page);
  const usage = limits(metrics);
  const waits = contention(page, semaphores);

  return () => [
    heading("Overview"),
    verdict([status, usage]),
    h("div", { class: "pair even" }, backlogs(queues), waits(), status.render(), traffic(metrics), usage.render()),
    h(
      "div",
      { class: "totals" },
      Object.entries(totals).map(([title, first]) => total(title, first)),
    ),
  ];
}

/** @param {Check[]} checks */
function verdict(checks) {
  const problems = checks.flatMap((check) => check.problems() ?? []);
  const unchecked = checks.filter((check) => check.problems() === null).map((check) => check.subject);
  const note = unchecked.length > 0 && h("p", { class: "about" }, `Not checked: ${unchecked.join(", ")}.`);
  if (problems.length > 0) {
    return h(
      "section",
      { class: "verdict bad" },
      h("h2", null, `The service has ${counted(problems.length, "problem")}`),
      h(
        "ul",
        null,
        problems.map((problem) => h("li", null, problem)),
      ),
      note,
    );
  }

  if (checks.some((check) => check.problems() === undefined)) return h("section", { class: "verdict" }, h("h2", null, "Checking…"));
  if (unchecked.includes("health")) return h("section", { class: "verdict" }, h("h2", null, "The service's health is unknown"), note);
  return h("section", { class: "verdict good" }, h("h2", null, "The service is healthy"), note);
}

/**
 * Polls the first page of a list. A long page is read less often: a full one once a minute.
 * @param {string} path
 * @param {Page} page
 */
function firstPage(path, page) {
  /** @type {FirstPage<unknown>} */
  const first = { path, items: undefined, isPartial: false };
  let dueAt = 0;
  page.poll(5000, async () => {
    if (performance.now() < dueAt) return;
    try {
      const { items, next } = /** @type {ListReply<unknown>} */ (await readPage(path, { limit: pageSize }, page.signal));
      first.items = items;
      first.isPartial = Boolean(next);
      dueAt = performance.now() + (60_000 * items.length) / pageSize;
    } catch (e) {
      // The user may be permitted to read only some kinds.
      if (!isProblem(e, 403)) throw e;
      first.items = null;
      dueAt = Infinity;
    }
  });
  return first;
}

/**
 * The number of resources of one kind. The API has no count, so it stops at the size of a page.
 * @param {string} title
 * @param {FirstPage<unknown>} first
 */
const total = (title, { path, items, isPartial }) =>
  h(
    "a",
    { class: "panel", href: `#/${path}` },
    h("h2", null, title),
    h("p", { class: "figure" }, items ? `${count(items.length)}${isPartial ? "+" : ""}` : "–"),
  );
