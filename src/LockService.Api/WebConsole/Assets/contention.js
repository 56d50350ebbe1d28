// The overview's check of stuck holders, deadlocks and waits. Elections are left out, because a standby is meant to wait for days.

import { pathOf, read } from "./api.js";
import { h } from "./dom.js";
import { counted, duration, roughly, since } from "./format.js";
import { chip, empty, link, loading, panel, truncated } from "./parts.js";
import { watchWaits } from "./waits.js";

/** @import { Api, Check, FirstPage } from "../types.js" */
/** @import { Page } from "./page.js" */

const maxShown = 4;

/** @typedef {{ kind: string, state: Api["LockReply"] | Api["SemaphoreReply"] }} Contended */

/**
 * @param {Page} page
 * @param {FirstPage<Api["SemaphoreReply"]>} semaphores
 * @returns {Check}
 */
export function contention(page, semaphores) {
  /** @type {Api["LockReply"][] | undefined} */
  let locks;

  // The wait-for graph does not say for how long a lock has been held, so the locks with the longest waits are read too.
  const seen = watchWaits(page, async (waits) => {
    const names = new Set(waits.toSorted((a, b) => b.waitingMs - a.waitingMs).map((wait) => wait.lock));
    const states = await Promise.all([...names].slice(0, maxShown).map((name) => read(pathOf("locks", name), null, page.signal)));
    locks = /** @type {Api["LockReply"][]} */ (states.filter(Boolean));
  });

  /** @returns {Contended[]} */
  const longest = () =>
    [
      ...(locks ?? []).map((state) => ({ kind: "locks", state })),
      ...(semaphores.items ?? []).map((state) => ({ kind: "semaphores", state })),
    ]
      .filter(({ state }) => state.waiters.length > 0)
      .sort((a, b) => waitOf(b) - waitOf(a))
      .slice(0, maxShown);

  return {
    subject: "waits",
    problems() {
      if (seen.waits === null) return null;
      if (!locks || semaphores.items === undefined) return undefined;
      return [
        ...(seen.deadlocks.length > 0
          ? [
              [
                h("a", { href: "#/waits" }, counted(seen.deadlocks.length, "possible deadlock")),
                ", involving ",
                truncated(seen.deadlocks[0][0]),
                " and ",
                truncated(seen.deadlocks[0][1]),
                ".",
              ],
            ]
          : []),
        ...seen.stuck.slice(0, maxShown).map(describeStuck),
      ];
    },
    render() {
      if (!locks) return panel("Longest waits", loading());
      const entries = longest();
      return panel(
        "Longest waits",
        entries.length === 0 ? empty("No client is waiting for a lock or a semaphore.") : h("ol", { class: "entries" }, entries.map(row)),
      );
    },
  };
}

/** @param {Api["StuckHolderReply"]} stuck */
const describeStuck = ({ kind, name, owner, blockingMs }) => [
  kind === "once" ? ["The once value ", truncated(name)] : [`The ${kind.slice(0, -1)} `, link(kind, name)],
  " is stuck: ",
  truncated(owner),
  ` has kept other clients out for ${roughly(blockingMs)}.`,
];

/** @param {Contended} entry */
const waitOf = ({ state }) => Math.max(...state.waiters.map((waiter) => waiter.waitingMs));

/** @param {Contended} entry */
function row(entry) {
  const { kind, state } = entry;
  const [holder, ...others] = state.holders;
  return h(
    "li",
    { key: `${kind} ${state.name}` },
    link(kind, state.name),
    chip(`waiting ${roughly(waitOf(entry))}`, "waits"),
    h(
      "span",
      { class: "about" },
      holder ? ["Held by ", truncated(holder.owner), ` for ${duration(since(holder.acquiredAt))}`] : "No holder",
      others.length > 0 && `, and by ${counted(others.length, "other")}`,
      `; ${counted(state.queueLength, "waiter")}`,
    ),
  );
}
