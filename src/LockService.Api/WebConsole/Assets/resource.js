// The detail view of one resource: its state and live events.

import { etagOf, orNull, pathOf, readResponse } from "./api.js";
import { actionButtons } from "./change.js";
import { h } from "./dom.js";
import { moment } from "./format.js";
import { chip, empty, heading, log, note, panel, previewChip, truncated } from "./parts.js";
import { Reading } from "./reading.js";
import { follow } from "./stream.js";

/** @import { EventData, Kind, Loaded, Named, Subject, Tone } from "../types.js" */
/** @import { Page } from "./page.js" */

const maxEvents = 100;

/** Polling intervals. Resources with an event stream are polled too, because no event reports that a waiter has left. */
const pauses = { followed: 10_000, others: 2000, shortest: 500 };

/**
 * @template {Named} Item
 * @template {object} State
 * @param {Kind<Item, State>} kind
 * @param {string} name
 * @param {Page} page
 */
export function resource(kind, name, page) {
  const path = pathOf(kind.path, name);
  /** @type {{ type: string, who: string, at: Date, times: number, id: symbol }[]} */
  const events = [];
  let live = "";
  let hasResynced = false;
  let isDue = false;
  const waits = kind.watch?.(page);
  const reading = new Reading(page, read, pauseAfter);
  /** @type {Subject<Loaded<State>>} */
  const subject = {
    noun: kind.singular,
    page,
    read,
    render: kind.show,
    status: (state) => kind.status(state, waits?.current),
    changed: () => reading.refresh(),
  };
  const more = kind.more?.(name, subject);
  if (kind.events) follow(kind.events(name), page.signal, onEvent, onState);

  return () => [
    heading(
      [
        h("a", { href: `#/${kind.path}` }, kind.title),
        h("span", { class: "of", "aria-hidden": "true" }, "/"),
        h("span", { class: "title" }, truncated(name)),
      ],
      kind.isPreview && previewChip(),
      reading.current && subject.status(reading.current).map((label) => chip(...label)),
      h(
        "div",
        { class: "actions", key: "actions" },
        reading.value && actionButtons(subject, reading.value, (state) => kind.actions(state, name)),
      ),
    ),
    reading.show((state) => (state ? [kind.show(state), more?.(state)] : empty(`The ${kind.singular} “${name}” does not exist.`))),
    kind.events && panel("Events", note(liveness()), eventLog()),
  ];

  /** @param {AbortSignal} signal */
  async function read(signal) {
    /** @type {{ body: unknown, headers: Headers } | null} */
    const response = await (kind.load ? orNull(kind.load(name, signal)) : orNull(readResponse(path, { signal })));
    return response && { .../** @type {State} */ (response.body), etag: etagOf(response.headers), readAt: performance.now() };
  }

  /**
   * Not every kind has an event for a renewal, so the state is read again before the countdown of any lease runs out.
   * @param {Loaded<State> | null} state
   */
  function pauseAfter(state) {
    const leases = (state && kind.leases?.(state)) ?? [];
    const halves = leases.map(({ remainingMs }) => (remainingMs ?? Infinity) / 2);
    return Math.max(pauses.shortest, Math.min(kind.events ? pauses.followed : pauses.others, ...halves));
  }

  /**
   * An event triggers a reload of the state. Events that arrive together share one reload. The state in a `resync` event is not
   * used, because it comes without its ETag.
   * @param {string} type
   * @param {EventData} data
   */
  async function onEvent(type, data) {
    if (data.key && data.key !== name) {
      // The stream of a configuration key includes all keys with the same prefix.
      return;
    }

    if (type !== "resync") record(type, data);
    else if (hasResynced) record("events may be missing", {});
    hasResynced = true;
    page.changed();
    if (isDue) return;
    isDue = true;
    await new Promise((resolve) => setTimeout(resolve, 250));
    isDue = false;
    reading.refresh();
  }

  /**
   * Adds an event to the log. Consecutive identical events, such as renewals, are merged and counted.
   * @param {string} type
   * @param {EventData} data
   */
  function record(type, data) {
    const who = data.owner ?? data.candidate ?? data.member ?? data.modifiedBy ?? data.messageId ?? "";
    const same = events[0]?.type === type && events[0].who === who ? events.shift() : null;
    events.unshift({ type, who, at: new Date(), times: (same?.times ?? 0) + 1, id: same?.id ?? Symbol(type) });
    events.length = Math.min(events.length, maxEvents);
  }

  /** @param {string} now */
  function onState(now) {
    live = now;
    page.changed();
  }

  function liveness() {
    if (live === "live")
      return [
        h("span", { class: "live", "aria-hidden": "true" }),
        `Live events since this page was opened, up to the latest ${maxEvents}.`,
      ];
    return live === "disconnected" ? "Disconnected. Reconnecting…" : live || "Connecting…";
  }

  function eventLog() {
    return events.length === 0
      ? live === "live" && empty("No events yet.")
      : log(
          "Events",
          events.map((event) =>
            h(
              "li",
              { key: event.id },
              h("time", null, moment(event.at)),
              chip(event.type, tones[event.type]),
              h("span", { class: "who" }, truncated(event.who)),
              event.times > 1 && h("span", { class: "dim" }, `×${event.times}`),
            ),
          ),
        );
  }
}

/** @type {Partial<Record<string, Tone>>} */
const tones = {
  acquired: "good",
  elected: "good",
  joined: "good",
  set: "good",
  expired: "bad",
  broken: "bad",
  revoked: "bad",
  lost: "bad",
  removed: "bad",
  "dead-lettered": "bad",
};
