// The overview's list of long waits and deadlocks. Elections are left out, because a standby is meant to wait for days.

import { pathOf, read } from "./api.js";
import { h } from "./dom.js";
import { counted, duration, roughly, since } from "./format.js";
import { chip, empty, link, omissions, panel, truncated } from "./parts.js";
import { Reading, searchPause } from "./reading.js";
import { holderCountOf } from "./timeline.js";
import { readWaits } from "./waits.js";

/** @import { Api, Child, FirstPage } from "../types.js" */
/** @import { Page } from "./page.js" */

const maxShown = 4;

/** @typedef {{ kind: string, name: string, blockedMs: number, detail: Child }} Contended */

/**
 * @param {Page} page
 * @param {FirstPage<Api["SemaphoreReply"]>} semaphores
 */
export function contention(page, semaphores) {
  const waits = new Reading(page, load, searchPause);

  return () => {
    const { locks = [], blocking = [], deadlocks = [] } = waits.value ?? {};
    const gaps = semaphores.value && omissions(semaphores.value, "semaphore");
    const covered = [waits.value && "a lock", semaphores.value && !gaps && "a semaphore"].filter(Boolean);

    // Clients that give up leave no waiter behind, so a resource can be in either list, or in both.
    const found = [...waitedFor("locks", locks), ...waitedFor("semaphores", semaphores.value?.items ?? []), ...blocking.map(blockedBy)];
    const entries = [...Map.groupBy(found, keyOf).values()]
      .map((same) => ({ ...same[0], blockedMs: Math.max(...same.map((entry) => entry.blockedMs)) }))
      .sort((a, b) => b.blockedMs - a.blockedMs)
      .slice(0, maxShown);
    return panel(
      "Longest waits",
      waits.caveat(),
      waits.isComplete || waits.error ? semaphores.caveat() : null,
      deadlocks.length > 0 && describeDeadlocks(deadlocks),
      entries.length > 0 && h("ol", { class: "entries" }, entries.map(row)),
      entries.length === 0 && covered.length > 0 && empty(`No client is waiting for ${covered.join(" or ")}.`),
      gaps,
    );
  };
}

/**
 * The wait-for graph does not say for how long a lock has been held, so the locks with the longest waits are read too.
 * @param {AbortSignal} signal
 */
async function load(signal) {
  const seen = await readWaits(signal);
  const names = new Set(seen.items.toSorted((a, b) => b.waitingMs - a.waitingMs).map((wait) => wait.lock));
  const locks = await Promise.all([...names].slice(0, maxShown).map((name) => read(pathOf("locks", name), null, signal)));
  return { ...seen, locks: /** @type {Api["LockReply"][]} */ (locks) };
}

/** @param {string[][]} deadlocks */
const describeDeadlocks = (deadlocks) =>
  h(
    "p",
    null,
    h("a", { href: "#/waits" }, chip(counted(deadlocks.length, "possible deadlock"), "bad")),
    " involving ",
    truncated(deadlocks[0][0]),
    " and ",
    truncated(deadlocks[0][1]),
  );

/**
 * @param {string} kind
 * @param {(Api["LockReply"] | Api["SemaphoreReply"])[]} states
 * @returns {Contended[]}
 */
const waitedFor = (kind, states) =>
  states
    .filter(({ waiters }) => waiters.length > 0)
    .map((state) => {
      const [holder] = state.holders;
      return {
        kind,
        name: state.name,
        blockedMs: Math.max(...state.waiters.map((waiter) => waiter.waitingMs)),
        detail: [
          holder && ["Held by ", truncated(holder.owner), ` for ${duration(since(holder.acquiredAt))}`],
          !holder && (state.delays ? "In its lock delay" : "No holder"),
          state.holders.length > 1 && `, and by ${counted(holderCountOf(state) - 1, "other")}`,
          `; ${counted(state.queueLength, "waiter")}`,
        ],
      };
    });

/**
 * @param {Api["BlockingHolderReply"]} holder
 * @returns {Contended}
 */
const blockedBy = ({ kind, name, owner, blockingMs }) => ({ kind, name, blockedMs: blockingMs, detail: ["Held by ", truncated(owner)] });

/** @param {Contended} entry */
const keyOf = ({ kind, name }) => `${kind} ${name}`;

/** @param {Contended} entry */
const row = (entry) =>
  h(
    "li",
    { key: keyOf(entry) },
    entry.kind === "once" ? h("span", null, "The once value ", truncated(entry.name)) : link(entry.kind, entry.name),
    chip(`blocked ${roughly(entry.blockedMs)}`, "waits"),
    h("span", { class: "about" }, entry.detail),
  );
