// The messages of a queue, and the groups that dead letters block.

import { pages, pathOf } from "./api.js";
import { changeButton } from "./change.js";
import { h } from "./dom.js";
import { counted, duration, line, moment } from "./format.js";
import { openMessage, states } from "./message.js";
import { button, chip, empty, log, note, panel, searchField, tabs, truncated } from "./parts.js";
import { purge, sizesOf } from "./purge.js";
import { Reading, searchPause } from "./reading.js";

/** @import { Api, Child, EventAt, Loaded, Subject } from "../types.js" */

const pageSize = 50;

/** The service reports at most this many blocked groups. */
const maxBlockedGroups = 10;

/**
 * The panels that list the blocked groups, and the messages in the selected state and group.
 * @param {string} name
 * @param {Subject<Loaded<Api["QueueReply"]>>} subject
 * @returns {(queue: Api["QueueReply"]) => Child}
 */
export function messages(name, subject) {
  const { page } = subject;
  let state = page.query.get("state") ?? "";
  let groupId = page.query.get("group") ?? "";
  /**
   * The cursor of each page after the first, up to the displayed page.
   * @type {string[]}
   */
  let cursors = [];
  /** Whether the list shows what is left after the group was cancelled. */
  let isCancelled = false;
  /** @type {Reading<Api["QueueMessagesReply"]> | undefined} */
  let reading;
  const both = { ...subject, changed: () => [subject.changed(), reading?.refresh()] };

  return (queue) => {
    // The service lists all states together only for a group.
    /** @type {Record<string, string>} */
    const choices = groupId ? { all: "All", ...states } : states;
    // The panel opens on the first state that has messages.
    if (!Object.hasOwn(choices, state)) state = Object.entries(sizesOf(queue)).find(([, size]) => size > 0)?.[0] ?? "ready";
    const query = { state, groupId, after: cursors.at(-1) };
    reading ??= new Reading(page, (signal) => readMessages(name, query, signal), groupId ? searchPause : 3000);
    const kind = state === "all" ? "messages" : `${states[state].toLowerCase()} messages`;
    const canPurge = state !== "leased" && state !== "all" && (cursors.length > 0 || Boolean(reading.value?.items.length));
    const none = `No ${cursors.length > 0 ? "further " : ""}${kind}${groupId && ` in the group “${groupId}”`}.`;
    return [
      queue.blockedGroups && blockedGroups(queue.blockedGroups),
      panel(
        "Messages",
        h(
          "form",
          { class: "tools", key: `group ${groupId}`, onsubmit: search },
          h("input", searchField("Group", groupId)),
          h("button", null, "Show group"),
          groupId && button("All groups", () => showGroup("")),
        ),
        h(
          "div",
          { class: "heading", key: "states" },
          tabs(choices, state, choose),
          h(
            "div",
            { class: "actions" },
            canPurge && changeButton(`Purge ${kind}…`, both, (current, signal) => purge(current, query.state, query.groupId, signal), true),
            groupId &&
              changeButton("Cancel group…", both, (current, signal) => purge(current, "all", query.groupId, signal, showRest), true),
          ),
        ),
        reading.show(({ items }) => (items.length > 0 ? [isCancelled && leftovers(items), log("Messages", items.map(row))] : empty(none))),
        pager(reading.value?.next),
      ),
    ];
  };

  /** A purge keeps a leased message and later arrivals, so the list still shows them. */
  function showRest() {
    showGroup(groupId, "all");
    isCancelled = true;
  }

  /** @param {Api["BlockedGroupReply"][]} groups */
  function blockedGroups(groups) {
    return panel(
      "Blocked groups",
      note(
        "The later messages of each group wait until you redrive or delete its dead letter. Select a group to see or cancel its messages.",
      ),
      log(
        "Blocked groups",
        groups.map(({ groupId, messageId }) =>
          h(
            "li",
            { key: groupId, class: "blocked" },
            groupButton(groupId, "dead"),
            h("span", { class: "dim" }, "is blocked by message"),
            opener(messageId, h("code", null, messageId)),
          ),
        ),
      ),
      groups.length >= maxBlockedGroups && note("There may be more. Their dead letters are marked below."),
    );
  }

  /**
   * Two lines, however long the message is. The first begins with the reason of the latest failure.
   * @param {Api["QueueMessageReply"]} message
   */
  function row({
    messageId,
    state: own,
    body,
    deliveries,
    enqueuedAt,
    groupId,
    blocksGroup,
    blockedBy,
    priority,
    deliveryCount,
    owner,
    heldMs,
    revoked,
    availableAt,
  }) {
    const why = deliveries.findLast((delivery) => delivery.reason)?.reason;
    const text = line(body).trim().slice(0, 300);
    return h(
      "li",
      { key: messageId, class: "message" },
      h(
        "div",
        null,
        h("time", null, moment(enqueuedAt)),
        state === "all" && chip(states[own].toLowerCase()),
        why && h("q", { title: why }, why.replace(/^(.{60}).{4,}(.{60})$/su, "$1 … $2")),
        blocksGroup && chip("blocks its group", "bad"),
        blockedBy && chip("waits behind a dead letter", "waits"),
        revoked && chip("revoked", "bad"),
        heldMs != null && h("span", { class: "who" }, "held by ", truncated(owner ?? ""), ` for ${duration(heldMs)}`),
        availableAt && h("span", { class: "due" }, `due at ${moment(availableAt)}`),
        h("span", { class: "dim" }, `priority ${priority}, ${counted(deliveryCount, "delivery", "deliveries")}`),
      ),
      h(
        "div",
        null,
        groupId && groupButton(groupId, state),
        opener(messageId, text ? h("code", null, text) : h("span", { class: "dim" }, "Blank body")),
      ),
    );
  }

  /**
   * @param {string} id
   * @param {Child} text
   */
  function opener(id, text) {
    return button(text, () => openMessage(name, id, page, both.changed, showGroup), { class: "plain opener" });
  }

  /**
   * @param {string} id
   * @param {string} chosen
   */
  function groupButton(id, chosen) {
    return button(truncated(id), () => showGroup(id, chosen), { class: "plain group", title: "Show only this group" });
  }

  /** @param {EventAt<HTMLFormElement>} event */
  function search(event) {
    event.preventDefault();
    showGroup(event.currentTarget.querySelector("input")?.value.trim() ?? "");
  }

  /** @param {string} id */
  function showGroup(id, chosen = state) {
    groupId = id;
    choose(chosen);
    // The list is below the blocked groups, and can be out of view.
    page.root.querySelector(".panel:has(.tools)")?.scrollIntoView({ block: "nearest" });
  }

  /** @param {string | null} [next] */
  function pager(next) {
    if (cursors.length === 0 && !next) return null;
    return h(
      "div",
      { class: "buttons" },
      h("span", { class: "dim" }, `Page ${cursors.length + 1}`),
      button("Previous page", () => choose(state, cursors.slice(0, -1)), { disabled: cursors.length === 0 }),
      button("Next page", () => next && choose(state, [...cursors, next]), { disabled: !next }),
    );
  }

  /**
   * @param {string} chosen
   * @param {string[]} path
   */
  function choose(chosen, path = []) {
    reading?.stop();
    [state, cursors, reading, isCancelled] = [chosen, path, undefined, false];
    page.setQuery({ state, group: groupId });
    page.changed();
  }
}

/** @param {Api["QueueMessageReply"][]} items */
const leftovers = (items) =>
  h(
    "p",
    { class: "problem", role: "alert", key: "leftovers" },
    "These messages of the group are left, because they were leased, or arrived or changed later. They will run unless you delete them",
    items.some((message) => message.state === "dead") ? ", except for dead letters and the messages that those block." : ".",
  );

/**
 * The next page that has messages, or the empty end of the list.
 * @param {string} name
 * @param {{ state: string, groupId: string, after?: string }} query
 * @param {AbortSignal} signal
 */
async function readMessages(name, query, signal) {
  for await (const page of pages(`${pathOf("queues", name)}/messages`, { ...query, limit: pageSize }, signal)) {
    if (page.items.length > 0) return /** @type {Api["QueueMessagesReply"]} */ (page);
  }

  return { items: [], next: null };
}
