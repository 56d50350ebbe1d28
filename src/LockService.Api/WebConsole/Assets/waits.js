// The wait-for graph of all locks, and its deadlocks.

import { read } from "./api.js";
import { byId, h } from "./dom.js";
import { count, counted, duration, roughly } from "./format.js";
import { layouts, waitersOf } from "./graph.js";
import { empty, heading, link, note, panel, truncated } from "./parts.js";
import { Reading, searchPause } from "./reading.js";
import { Scale, track, waited } from "./times.js";

/** @import { Api, Component, Geometry, GraphLine, GraphNode, Waiter, Waits } from "../types.js" */
/** @import { Page } from "./page.js" */

const maxGraphs = 30;
const maxLongest = 100;
const size = { width: 224, height: 46, gapX: 56, gapY: 10, bend: 34, indent: 26, maxIndent: 104 };

/** The padding and border of `.graph`, and room for its scroll bar. */
const frame = 50;

/**
 * @param {AbortSignal} signal
 * @returns {Promise<Waits>}
 */
export async function readWaits(signal) {
  const reply = await read("waits", null, signal);
  const steps = reply.deadlocks.flatMap((deadlock) => stepsOf(deadlock, reply));
  return { ...reply, readAt: performance.now(), deadlockedLocks: new Set(steps.map((step) => step.lock)) };
}

/** @param {Page} page */
export const watchWaits = (page) => new Reading(page, readWaits, searchPause);

/** @param {Page} page */
export function waitsView(page) {
  const load = (/** @type {AbortSignal} */ signal) =>
    readWaits(signal).then((seen) => ({ ...seen, waiters: waitersOf(seen.items), graphs: layouts(seen.items, seen.deadlocks) }));
  const reading = new Reading(page, load, searchPause);
  addEventListener("resize", () => page.changed(), { signal: page.signal });
  return () => {
    const number = reading.value?.waiters.length ?? 0;
    const total = `${reading.value?.truncated ? "at least " : ""}${counted(number, "waiter")}`;
    return [
      heading("Wait-for graph", number > 0 && h("span", { class: "count" }, total)),
      note(
        "Each box is an owner. An arrow points to the holder that blocks it, or, if dashed, to the waiter that it is queued behind. The root blockers are on the left. ",
        "This page covers only locks, so it misses a deadlock through a semaphore. ",
        "Nor does it report one between owners that wait for a lock that they hold, such as two shared holders that both want it exclusively.",
      ),
      reading.show((seen) => [
        seen.truncated && h("p", { class: "problem" }, "There are too many waits to show them all. Some deadlocks may be missing."),
        seen.deadlocks.map((deadlock) => alarm(deadlock, seen)),
        seen.graphs.slice(0, maxGraphs).map(picture),
        seen.graphs.length > maxGraphs &&
          note(`Only ${maxGraphs} of ${count(seen.graphs.length)} graphs are drawn: deadlocks first, then the largest.`),
        number > 0 ? panel("Longest waits", longest(seen)) : empty("No client is waiting for a lock."),
      ]),
    ];
  };
}

/**
 * The longest waits, each with the client that blocks it.
 * @param {Waits & { waiters: Waiter[] }} seen
 */
function longest(seen) {
  const ageOf = (/** @type {Api["WaitReply"]} */ wait) => wait.waitingMs + performance.now() - seen.readAt;
  const all = seen.waiters.toSorted(([a], [b]) => b.waitingMs - a.waitingMs);
  const firsts = all.slice(0, maxLongest);
  const scale = new Scale(Math.max(0, ...firsts.map(([wait]) => ageOf(wait))));
  return h(
    "ol",
    { class: "lanes", vars: scale.vars },
    firsts.map(([wait, ...others]) =>
      h(
        "li",
        { key: `${wait.position} ${wait.lock}`, class: "waiter" },
        h("span", { class: "who" }, link("locks", wait.lock)),
        track(waited(scale, ageOf(wait))),
        h(
          "span",
          { class: "about" },
          truncated(wait.waiter),
          ` has waited ${duration(ageOf(wait))}; `,
          truncated(wait.blocker),
          roleOf(wait),
          others.length > 0 && `, and ${counted(others.length, "other blocks", "others block")} it too`,
        ),
      ),
    ),
    all.length > maxLongest && h("li", { class: "about" }, `and ${count(all.length - maxLongest)} more`),
  );
}

/** @param {Api["WaitReply"]} wait */
function roleOf({ holds, lockDelay }) {
  if (lockDelay) return " has left the lock in its lock delay";
  return holds ? " holds the lock" : " is ahead in the queue";
}

/**
 * The waits that form a cycle of owners.
 * @param {string[]} deadlock
 * @param {Api["WaitsReply"]} seen
 */
function stepsOf(deadlock, seen) {
  return deadlock.slice(1).flatMap((blocker, i) => {
    const waits = seen.items.filter((wait) => wait.waiter === deadlock[i] && wait.blocker === blocker);
    return waits.find((wait) => wait.holds) ?? waits.slice(0, 1);
  });
}

/**
 * A warning about a possible deadlock, with links to the locks in the cycle.
 * @param {string[]} deadlock
 * @param {Waits} seen
 */
function alarm(deadlock, seen) {
  const steps = stepsOf(deadlock, seen);
  return h(
    "div",
    { class: "problem deadlock" },
    h("strong", null, `Possible deadlock between ${counted(steps.length, "owner")}. `),
    "It is one only if each owner waits in the thread that holds its lock. Threads that share an owner name can form such a cycle while they make progress, so check the processes before you end a lease.",
    h(
      "ul",
      null,
      steps.map((step) =>
        h(
          "li",
          null,
          truncated(step.waiter),
          " is waiting for ",
          link("locks", step.lock),
          step.holds ? ", held by " : ", queued behind ",
          truncated(step.blocker),
        ),
      ),
    ),
  );
}

/**
 * Draws a component in columns if they fit, and otherwise as an indented list.
 * @param {Component} component
 */
function picture(component) {
  const main = getComputedStyle(byId("main"));
  const available = byId("main").clientWidth - parseFloat(main.paddingLeft) - parseFloat(main.paddingRight) - frame;
  const columns = inColumns(component);
  const layout = columns.width <= available ? columns : asList(component, available);
  const { width, height } = layout;
  const label = `${counted(component.size, "owner")}${component.hasDeadlock ? ", some of them possibly deadlocked" : ""}`;
  return h(
    "div",
    { class: "graph", tabindex: "0", role: "group", "aria-label": label, key: component.nodes[0].owner },
    h(
      "div",
      { class: "canvas", vars: { "--width": `${width}px`, "--height": `${height}px`, "--box": `${layout.boxWidth}px` } },
      h(
        "svg",
        { width, height, "aria-hidden": "true" },
        h(
          "marker",
          { id: "arrow", viewBox: "0 0 6 6", refX: 5, refY: 3, markerWidth: 6, markerHeight: 6, orient: "auto" },
          h("path", { d: "M0 0L6 3L0 6z" }),
        ),
        component.lines.map((line) =>
          h("path", { d: layout.route(line), class: `line ${line.isDeadlocked ? "deadlocked" : ""} ${line.holds ? "" : "queued"}` }),
        ),
      ),
      component.nodes.map((node) => box(node, layout)),
    ),
  );
}

/**
 * Places each waiter in a column to the right of its blockers. Edges that point backwards, as in a deadlock, are routed below the boxes.
 * @param {Component} component
 * @returns {Geometry}
 */
function inColumns(component) {
  /** @param {GraphNode} node */
  const left = (node) => node.column * (size.width + size.gapX);
  /** @param {GraphNode} node */
  const middle = (node) => node.row * (size.height + size.gapY) + size.height / 2;
  return {
    left,
    middle,
    boxWidth: size.width,
    width: component.columns * (size.width + size.gapX) - size.gapX,
    height: component.rows * (size.height + size.gapY) + (component.hasDeadlock ? size.bend : 0),
    route({ from, to }) {
      const [x1, y1, x2, y2] = [left(from), middle(from), left(to) + size.width, middle(to)];
      if (x1 > x2) return `M${x1} ${y1}C${x1 - size.gapX / 2} ${y1} ${x2 + size.gapX / 2} ${y2} ${x2 + 3} ${y2}`;
      const [start, end, below] = [x1 + size.width / 2, x2 - size.width / 2, Math.max(y1, y2) + size.height / 2 + size.bend];
      return `M${start} ${y1 + size.height / 2}C${start} ${below} ${end} ${below} ${end} ${y2 + size.height / 2 + 3}`;
    },
  };
}

/**
 * Places each waiter below its blocker, indented. Edges to several blockers, and those that close a cycle, run to the right of the boxes.
 * @param {Component} component
 * @param {number} available
 * @returns {Geometry}
 */
function asList(component, available) {
  const indent = Math.min(size.indent, size.maxIndent / Math.max(1, component.columns - 1));
  const blockers = Map.groupBy(component.lines, (line) => line.from);
  /** @param {Pick<GraphLine, "from" | "to">} line */
  const isBranch = ({ from, to }) => from.column > to.column && blockers.get(from)?.length === 1;
  const margins = indent * (component.columns - 1) + (component.lines.every(isBranch) ? 0 : size.indent);
  const boxWidth = Math.min(available - margins, 2 * size.width);
  const rows = new Map(component.nodes.map((node, row) => [node, row]));
  /** @param {GraphNode} node */
  const left = (node) => node.column * indent;
  /** @param {GraphNode} node */
  const middle = (node) => (rows.get(node) ?? 0) * (size.height + size.gapY) + size.height / 2;
  const width = boxWidth + margins;
  return {
    left,
    middle,
    boxWidth,
    width,
    height: component.nodes.length * (size.height + size.gapY) - size.gapY,
    route({ from, to }) {
      const [y1, y2] = [middle(from), middle(to)];
      if (isBranch({ from, to })) return `M${left(from)} ${y1}H${left(to) + indent / 2}V${y2 + size.height / 2 + 3}`;
      return `M${left(from) + boxWidth} ${y1}H${width}V${y2}H${left(to) + boxWidth + 3}`;
    },
  };
}

/**
 * @param {GraphNode} node
 * @param {Geometry} geometry
 */
function box(node, { left, middle }) {
  const wait = node.waits.find((edge) => edge.holds) ?? node.waits[0];
  const lock = wait?.lock ?? node.blocks[0].lock;
  const role = node.blocks[0]?.lockDelay ? "lock delay on" : "holds";
  const text = node.others ? `${count(node.others)} more owners` : node.owner;
  return h(
    "a",
    {
      key: node.owner,
      href: `#/locks/${encodeURIComponent(lock)}`,
      class: `box ${node.isDeadlocked ? "deadlocked" : wait ? "" : "first"}`,
      title: text,
      vars: { "--left": `${left(node)}px`, "--top": `${middle(node) - size.height / 2}px` },
    },
    h("strong", null, truncated(text)),
    h("span", { class: "detail" }, wait ? `waiting ${roughly(wait.waitingMs)} for` : role, truncated(lock)),
  );
}
