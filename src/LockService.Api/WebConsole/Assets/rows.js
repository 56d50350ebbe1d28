// The loaded rows of a list. The API returns resources and folders together, sorted by name and in pages, so both are rows.

import { pages, readPage } from "./api.js";

/** @import { ListReply, Named, Query, Row, Rows } from "../types.js" */

const pageSize = 200;

/** The number of rows kept when a list is sorted by something other than name. */
const maxSorted = 500;

/**
 * Names are sorted by their bytes in UTF-8, but JavaScript compares UTF-16 units, which puts emoji before the characters from U+E000 on.
 * @param {string} name
 */
const rankOf = (name) => name.replace(/[\uE000-\uFFFF]/g, "\uD7FF$&");

/**
 * @template {Named} Item
 * @param {ListReply<Item>} page
 * @returns {Row<Item>[]}
 */
function rowsOf({ items, prefixes, unreadable }) {
  const readAt = performance.now();
  return [
    ...items.map((item) => ({ name: "name" in item ? item.name : item.key, readAt, item: { ...item, readAt } })),
    ...(prefixes ?? []).map((name) => ({ name, readAt, isFolder: true })),
    ...(unreadable ?? []).map(({ name, error }) => ({ name, readAt, error })),
  ].sort((a, b) => (rankOf(a.name) < rankOf(b.name) ? -1 : 1));
}

/**
 * Reads the rows from index `first` up to `last` again, or the next page if `last` has reached the end of the loaded rows.
 * @template {Named} Item
 * @param {string} path
 * @param {Query} query
 * @param {[first: number, last: number]} range
 * @param {AbortSignal} signal
 * @param {Rows<Item>} rows
 * @returns {Promise<Rows<Item>>}
 */
export async function readRange(path, query, [first, last], signal, { all, next } = { all: [], next: "", seen: 0 }) {
  const isMore = next !== null && last >= all.length;
  const before = isMore ? all : all.slice(0, first);
  const after = isMore ? next : (before.at(-1)?.name ?? "");
  const limit = isMore ? pageSize : Math.min(last - before.length, 1000);
  const page = /** @type {ListReply<Item>} */ (await readPage(path, { ...query, after, limit }, signal));
  const end = page.next;
  const behind = end === null ? [] : all.filter((row) => rankOf(row.name) > rankOf(end));
  const rows = [...before, ...rowsOf(page).filter((row) => rankOf(row.name) > rankOf(after)), ...behind];
  return { all: rows, next: behind.length > 0 ? next : end, seen: rows.length };
}

/**
 * Scans the whole list, and keeps the rows with the highest values. Folders have no value, and come last.
 * @template {Named} Item
 * @param {string} path
 * @param {Query} query
 * @param {(item: Item) => number} valueOf
 * @param {AbortSignal} signal
 * @param {(rows: Rows<Item>) => void} progress
 */
export async function readSorted(path, query, valueOf, signal, progress) {
  const rank = (/** @type {Row<Item>} */ { item, isFolder }) => (item ? valueOf(item) : Number.MAX_VALUE * (isFolder ? -1 : 1));
  /** @type {Rows<Item>} */
  let rows = { all: [], next: null, seen: 0 };
  for await (const page of pages(path, { ...query, limit: 1000 }, signal)) {
    const found = rowsOf(/** @type {ListReply<Item>} */ (page));
    rows = {
      all: [...rows.all, ...found].sort((a, b) => rank(b) - rank(a)).slice(0, maxSorted),
      next: null,
      seen: rows.seen + found.length,
    };
    if (rows.seen > 0) progress(rows);
  }

  return rows;
}
