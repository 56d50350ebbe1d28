// The list view of one kind of resource. It is virtualized: only rows near the viewport are rendered and refreshed.

import { h } from "./dom.js";
import { count, counted, moment } from "./format.js";
import { addressOf, chip, empty, heading, link, note, previewChip, searchField, tabs, truncated } from "./parts.js";
import { maxAge, Reading, scanPause } from "./reading.js";
import { readRange, readSorted } from "./rows.js";
import { axis, Scale } from "./times.js";

/** @import { Kind, Named, Row, Rows } from "../types.js" */
/** @import { Page } from "./page.js" */

/** Rows rendered beyond each edge of the viewport, for smooth scrolling and keyboard navigation. */
const overscan = 15;

/**
 * The last state of each kind's list, restored when the user navigates back.
 * @type {Map<string, { address: string, reading: unknown, top: number }>}
 */
const lists = new Map();

export const forgetLists = () => lists.clear();

/**
 * @template {Named} Item
 * @template {object} State
 * @param {Kind<Item, State>} kind
 * @param {Page} page
 */
export function list(kind, page) {
  const filter = { prefix: page.query.get("prefix") ?? "", order: page.query.get("order") ?? "", level: page.query.get("level") ?? "" };
  const scale = new Scale(86_400_000, 3_600_000);
  const waits = kind.watch?.(page);
  const saved = lists.get(kind.path)?.address === addressOf("", filter) ? lists.get(kind.path) : undefined;
  let reading = start(/** @type {Reading<Rows<Item>> | undefined} */ (saved?.reading));
  /**
   * The results of the previous search that also match the new prefix. They stay visible until the new results arrive.
   * @type {Rows<Item> | undefined}
   */
  let previous;
  page.top = saved?.top ?? 0;
  if (saved && !isSorted()) reading.refresh();
  page.signal.addEventListener("abort", () => lists.set(kind.path, { address: addressOf("", filter), reading, top: scrollY }));
  addEventListener("scroll", () => page.changed(), { passive: true, signal: page.signal });
  addEventListener("resize", () => page.changed(), { signal: page.signal });

  return () => [
    heading(
      kind.title,
      h("span", { class: "count", role: "status" }, total()),
      kind.isPreview && previewChip(),
      h("div", { class: "actions" }, kind.create?.(page)),
    ),
    note(kind.about),
    h(
      "div",
      { class: "tools", key: "tools" },
      h("input", {
        ...searchField("Name prefix", filter.prefix),
        oninput: (event) => search({ prefix: event.currentTarget.value.trim() }),
        onkeydown: toRows,
      }),
      h(
        "select",
        { "aria-label": "Sort order", onchange: (event) => search({ order: event.currentTarget.value }) },
        ["", ...Object.keys(kind.orders)].map((order) =>
          h("option", { value: order, selected: order === filter.order }, order || "Sort by name"),
        ),
      ),
      tabs({ "": "All names", one: "By folder" }, filter.level, (level) => search({ level })),
    ),
    filter.level && parents(),
    previous?.all.length && !reading.value && !reading.error ? table(previous) : reading.show(content, isSorted()),
  ];

  function isSorted() {
    return Object.hasOwn(kind.orders, filter.order);
  }

  /**
   * @param {Reading<Rows<Item>>} [earlier]
   * @returns {Reading<Rows<Item>>}
   */
  function start(earlier) {
    const query = { prefix: filter.prefix, delimiter: filter.level && "/" };
    if (!isSorted()) return new Reading(page, (signal, rows) => readRange(kind.path, query, shown(), signal, rows), 5000, earlier);
    return new Reading(
      page,
      (signal, _, progress) => readSorted(kind.path, query, kind.orders[filter.order], signal, progress),
      (rows) => scanPause(rows.seen),
      earlier,
    );
  }

  /** @param {Partial<typeof filter>} change */
  function search(change) {
    page.setQuery(Object.assign(filter, change));
    const rows = reading.value ?? previous;
    previous = rows && { ...rows, all: rows.all.filter((row) => row.name.startsWith(filter.prefix)) };
    reading.stop();
    reading = start();
  }

  /** Links to the top level, and to each folder on the way to this one. */
  function parents() {
    const folders = [...filter.prefix.matchAll(/[^/]*\//g)].map((match) =>
      folder(filter.prefix.slice(0, match.index) + match[0], match[0]),
    );
    return h("p", { class: "parents", role: "navigation", "aria-label": "Folders" }, folder("", "Top level"), folders);
  }

  /**
   * @param {string} prefix
   * @param {string} text
   */
  function folder(prefix, text) {
    return h("a", { href: addressOf(kind.path, { ...filter, prefix }), class: "name" }, truncated(text));
  }

  /** @param {Rows<Item>} rows */
  function content(rows) {
    // Only the rows near the viewport are refreshed, so scrolling can reveal old rows or the end of the loaded ones.
    const [first, last] = shown();
    const needsRead = rows.all.slice(first, last).some(isOld) || (rows.next !== null && last >= rows.all.length);
    if (needsRead && reading.isIdle) reading.refresh();
    if (rows.all.length === 0) return empty(filter.prefix ? `No name starts with “${filter.prefix}”.` : kind.none);
    return [waits?.current === null && note("Possible deadlocks are not marked, because the waits could not be read."), table(rows)];
  }

  /** @param {Row<Item>} row */
  function isOld(row) {
    return !isSorted() && performance.now() - row.readAt > maxAge;
  }

  function total() {
    if (!reading.value || !reading.isComplete) return reading.error ? "" : "Loading…";
    const { all, next, seen } = reading.value;
    if (seen > all.length) return `top ${count(all.length)} of ${count(seen)}`;
    const folders = all.filter((row) => row.isFolder).length;
    const names = `${count(all.length - folders)}${next === null ? "" : "+"}`;
    const oldest = all.reduce((time, row) => Math.min(time, row.readAt), Infinity);
    return [
      folders > 0 ? `${names} here, ${counted(folders, "folder")}${next === null ? "" : " so far"}` : names,
      all.some(isOld) && ` as of ${moment(new Date(Date.now() - performance.now() + oldest))}`,
    ];
  }

  /** @param {Rows<Item>} rows */
  function table({ all, next }) {
    const [first, last] = shown();
    return h(
      "div",
      {
        class: `table ${kind.path}`,
        key: "table",
        role: "table",
        "aria-label": kind.title,
        "aria-rowcount": next === null ? all.length + 1 : -1,
        vars: kind.hasTimes ? scale.vars : undefined,
      },
      h(
        "div",
        { class: "head", role: "row" },
        ["Name", ...kind.head].map((text) => h("span", { role: "columnheader" }, headOf(text, scale))),
      ),
      h(
        "div",
        { class: "rows", role: "rowgroup", vars: { "--above": first, "--below": Math.max(0, all.length - last) }, onkeydown: move },
        all.slice(first, last).map((row, i) =>
          h(
            "div",
            {
              key: row.name,
              class: `row ${isOld(row) ? "old" : ""}`,
              role: "row",
              "aria-rowindex": first + i + 2,
              onclick: openRow,
              onauxclick: openRow,
            },
            h("span", { role: "cell" }, row.isFolder ? folder(row.name, row.name) : link(kind.path, row.name)),
            cellsOf(row),
          ),
        ),
      ),
    );
  }

  /** @param {Row<Item>} row */
  function cellsOf({ item, error }) {
    if (!item) return h("span", { role: "cell", class: "other" }, error ? [chip("unreadable", "bad"), " ", error] : "Folder");
    return [
      kind.row(item, scale, waits?.current).map((cell) => h("span", { role: "cell" }, cell)),
      h("span", { role: "cell", class: "summary" }, kind.summary(item, waits?.current)),
    ];
  }
}

/**
 * The header of the timeline column is its axis.
 * @param {string} text
 * @param {Scale} scale
 */
const headOf = (text, scale) => (text === "Time" ? [h("span", { class: "hidden" }, text), axis(scale)] : text);

/**
 * The index range `[first, last)` of the rows near the viewport.
 * @returns {[number, number]}
 */
function shown() {
  const body = document.querySelector(".table .rows");
  if (!body) return [0, 60];
  const height = parseFloat(getComputedStyle(body).getPropertyValue("--row"));
  const first = Math.max(0, Math.floor(-body.getBoundingClientRect().top / height) - overscan);
  return [first, first + Math.ceil(innerHeight / height) + 2 * overscan];
}

/**
 * The link covers its row, except for a holder's name that has a tooltip. This makes a click on that name act like one on the link, unless
 * the user has selected text.
 * @param {MouseEvent} event
 */
function openRow({ target, button, ctrlKey, metaKey }) {
  if (!(target instanceof Element) || target.closest("a")) return;
  const anchor = target.closest(".row")?.querySelector("a");
  if (!anchor) return;
  const wantsNewTab = button === 1 || (button === 0 && (ctrlKey || metaKey));
  if (wantsNewTab) window.open(anchor.href, "_blank", "noopener");
  else if (button === 0 && getSelection()?.isCollapsed) anchor.click();
}

/** @param {KeyboardEvent} event */
function toRows(event) {
  if (event.key === "ArrowDown") focus(document.querySelector(".row .name"));
}

/**
 * The arrow keys move between rows, and from the first row back to the search field.
 * @param {KeyboardEvent} event
 */
function move(event) {
  const row = event.target instanceof Element ? event.target.closest(".row") : null;
  const next = { ArrowDown: row?.nextElementSibling, ArrowUp: row?.previousElementSibling ?? document.getElementById("search") }[event.key];
  if (!next) return;
  event.preventDefault();
  focus(next.querySelector(".name") ?? next);
}

/** @param {Element | null} element */
function focus(element) {
  if (element instanceof HTMLElement) element.focus();
}
