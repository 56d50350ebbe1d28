// All owners, and the resources that one owner holds or waits for.

import { read } from "./api.js";
import { h, valuesOf } from "./dom.js";
import { count, counted, duration, since } from "./format.js";
import { chip, empty, heading, link, loading, log, panel, truncated } from "./parts.js";

/** @import { Api, EventAt, ListReply } from "../types.js" */
/** @import { Page } from "./page.js" */

const pageSize = 1000;
const maxRows = 500;

/** The list of all owners reads only this many pages of each kind, to limit the load on a large store. A search reads them all. */
const maxPagesWithoutSearch = 5;

/** @typedef {{ kind: string, name: string, owner: string, role: string }} Entry */

/**
 * @typedef {object} Items
 * @property {Api["ListedLockReply"]} locks
 * @property {Api["SemaphoreReply"]} semaphores
 * @property {Api["ElectionReply"]} elections
 * @property {Api["GroupReply"]} groups
 */

/**
 * By kind, a function that returns `[owner, role]` for each client of a resource.
 * @type {{ [Path in keyof Items]: (item: Items[Path]) => string[][] }}
 */
const clientsOf = {
  locks: ({ holders }) => holders.map((holder) => [holder.owner, `held for ${duration(since(holder.acquiredAt))}`]),
  semaphores: ({ holders }) => holders.map((holder) => [holder.owner, `holds ${counted(holder.permits, "permit")}`]),
  elections: ({ leader, candidates }) => [
    ...(leader ? [[leader.candidate, "leader"]] : []),
    ...candidates.map((candidate) => [candidate, "candidate"]),
  ],
  groups: ({ members }) => members.map((member) => [member.member, "member"]),
};

/** @param {Page} page */
export function ownersView(page) {
  const text = page.query.get("text") ?? "";
  /** @type {Entry[]} */
  const entries = [];
  /** @type {Entry[] | [string, Entry[]][]} */
  let rows = [];
  let isLoading = true;
  let isPartial = false;
  page.run(scan).then(() => {
    isLoading = false;
    page.changed();
  });

  return () => [
    heading(
      "Owners",
      h("span", { class: "count", role: "status" }, isLoading ? "Loading…" : `${count(rows.length)}${isPartial ? "+" : ""}`),
    ),
    h(
      "p",
      { class: "about" },
      "The clients that hold or wait for a resource. Select an owner, or search for part of a name, to see its resources.",
    ),
    h(
      "form",
      { class: "tools", key: `search ${text}`, onsubmit: submit },
      h("input", {
        type: "search",
        id: "search",
        name: "text",
        "aria-label": "Owner",
        placeholder: "Owner",
        value: text,
        spellcheck: "false",
        autocapitalize: "off",
        autocomplete: "off",
      }),
      h("button", { class: "main" }, "Search"),
    ),
    panel(
      text ? "Resources" : "All owners",
      content(),
      (isPartial || rows.length > maxRows) && h("p", { class: "about" }, "This list is incomplete. Search to narrow it down."),
    ),
  ];

  function content() {
    if (rows.length > 0)
      return log(
        "Results",
        rows.slice(0, maxRows).map((row) => (Array.isArray(row) ? ownerRow(row) : resourceRow(row))),
      );
    if (isLoading) return loading();
    return empty(text ? `No owner matches “${text}”.` : "No client holds or waits for a resource.");
  }

  /** @param {EventAt<HTMLFormElement>} event */
  function submit(event) {
    event.preventDefault();
    location.hash = addressOf(valuesOf(event.currentTarget).text.trim());
  }

  async function scan() {
    const waits = (await read("waits", null, page.signal))?.items ?? [];
    add(
      waits
        .filter((wait) => wait.holds)
        .map((wait) => ({ kind: "locks", name: wait.lock, owner: wait.waiter, role: `waiting for ${duration(wait.waitingMs)}` })),
    );
    for (const kind of /** @type {(keyof Items)[]} */ (Object.keys(clientsOf))) await scanKind(kind);
  }

  /**
   * @template {keyof Items} Path
   * @param {Path} kind
   */
  async function scanKind(kind) {
    let after = "";
    for (let pages = 0; text || pages < maxPagesWithoutSearch; pages++) {
      const list = /** @type {ListReply<Items[Path]> | null} */ (await read(kind, { after, limit: pageSize }, page.signal));
      add((list?.items ?? []).flatMap((item) => clientsOf[kind](item).map(([owner, role]) => ({ kind, name: item.name, owner, role }))));
      if (!list?.next) return;
      after = list.next;
    }

    isPartial = true;
  }

  /** @param {Entry[]} found */
  function add(found) {
    found.filter((entry) => entry.owner.toLowerCase().includes(text.toLowerCase())).forEach((entry) => entries.push(entry));
    rows = text ? entries : [...Map.groupBy(entries, (entry) => entry.owner)].sort(([a], [b]) => (a < b ? -1 : 1));
    page.changed();
  }
}

/** @param {string} text */
const addressOf = (text) => `#/owners${text ? `?${new URLSearchParams({ text })}` : ""}`;

/** @param {Entry} entry */
const resourceRow = ({ kind, name, owner, role }) =>
  h("li", null, chip(kind), link(kind, name), h("span", { class: "who" }, truncated(owner)), h("span", { class: "dim" }, role));

/** @param {[string, Entry[]]} group */
const ownerRow = ([owner, entries]) =>
  h(
    "li",
    null,
    h("a", { href: addressOf(owner), class: "name" }, truncated(owner)),
    h(
      "span",
      { class: "dim" },
      [...Map.groupBy(entries, (entry) => entry.kind)].map(([kind, all]) => counted(all.length, kind.slice(0, -1))).join(", "),
    ),
  );
