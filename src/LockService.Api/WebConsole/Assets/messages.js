// The messages of a queue, and the groups that dead letters block.

import { pages, pathOf } from "./api.js";
import { changeButton, tally } from "./change.js";
import { h } from "./dom.js";
import { reason } from "./fields.js";
import { counted, duration, line, moment } from "./format.js";
import { openMessage, states } from "./message.js";
import { button, chip, empty, log, note, panel, tabs, truncated } from "./parts.js";
import { Reading } from "./reading.js";

/** @import { Api, Change, Child, Loaded, Subject } from "../types.js" */

const pageSize = 50;

/** The service reports at most this many blocked groups. */
const maxBlockedGroups = 10;

/**
 * The panels that list the blocked groups, and the messages in the selected state.
 * @param {string} name
 * @param {Subject<Loaded<Api["QueueReply"]>>} subject
 * @returns {(queue: Api["QueueReply"]) => Child}
 */
export function messages(name, subject) {
  const { page } = subject;
  let state = page.query.get("state") ?? "";
  /**
   * The cursor of each page after the first, up to the displayed page.
   * @type {string[]}
   */
  let cursors = [];
  /** @type {Reading<Api["QueueMessagesReply"]> | undefined} */
  let reading;
  const both = { ...subject, changed: () => [subject.changed(), reading?.refresh()] };

  return (queue) => {
    if (!Object.hasOwn(states, state)) state = Object.entries(sizesOf(queue)).find(([, size]) => size > 0)?.[0] ?? "ready";
    reading ??= new Reading(page, (signal) => readMessages(name, { state, after: cursors.at(-1) }, signal), 3000);
    const selected = state;
    const canPurge = state !== "leased" && (sizesOf(queue)[state] > 0 || Boolean(reading.value?.items.length));
    return [
      queue.blockedGroups && blockedGroups(queue.blockedGroups),
      panel(
        "Messages",
        h(
          "div",
          { class: "heading" },
          tabs(states, state, choose),
          h(
            "div",
            { class: "actions" },
            canPurge && changeButton(`Purge ${states[state].toLowerCase()} messages…`, both, (current) => purge(current, selected), true),
          ),
        ),
        reading.show(({ items }) =>
          items.length > 0 ? log("Messages", items.map(row)) : empty(cursors.length > 0 ? "No further messages." : "No messages."),
        ),
        pager(reading.value?.next),
      ),
    ];
  };

  /** @param {Api["BlockedGroupReply"][]} groups */
  function blockedGroups(groups) {
    return panel(
      "Blocked groups",
      note("The later messages of each group wait until you redrive or delete its dead letter."),
      log(
        "Blocked groups",
        groups.map(({ groupId, messageId }) =>
          h(
            "li",
            { key: groupId, class: "blocked" },
            h("span", { class: "who" }, truncated(groupId)),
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
  function row({ messageId, body, deliveries, enqueuedAt, blocksGroup, priority, deliveryCount, owner, heldMs }) {
    const why = deliveries.findLast((delivery) => delivery.reason)?.reason;
    const text = line(body).trim().slice(0, 300);
    return h(
      "li",
      { key: messageId, class: "message" },
      h(
        "div",
        null,
        h("time", null, moment(enqueuedAt)),
        why && h("q", { title: why }, why.replace(/^(.{60}).{4,}(.{60})$/su, "$1 … $2")),
        blocksGroup && chip("blocks its group", "bad"),
        heldMs != null && h("span", { class: "who" }, "held by ", truncated(owner ?? ""), ` for ${duration(heldMs)}`),
        h("span", { class: "dim" }, `priority ${priority}, ${counted(deliveryCount, "delivery", "deliveries")}`),
      ),
      opener(messageId, text ? h("code", null, text) : h("span", { class: "dim" }, "Blank body")),
    );
  }

  /**
   * @param {string} id
   * @param {Child} text
   */
  function opener(id, text) {
    return button(text, () => openMessage(name, id, page, both.changed), { class: "plain" });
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
    [state, cursors, reading] = [chosen, path, undefined];
    page.setQuery({ state });
    page.changed();
  }
}

/**
 * The next page that has messages, or the empty end of the list.
 * @param {string} name
 * @param {{ state: string, after?: string }} query
 * @param {AbortSignal} signal
 */
async function readMessages(name, query, signal) {
  for await (const page of pages(`${pathOf("queues", name)}/messages`, { ...query, limit: pageSize }, signal)) {
    if (page.items.length > 0) return /** @type {Api["QueueMessagesReply"]} */ (page);
  }

  return { items: [], next: null };
}

/**
 * @param {Api["QueueReply"]} queue
 * @param {string} state
 * @returns {Change<unknown> | false}
 */
function purge(queue, state) {
  const size = sizesOf(queue)[state];
  return (
    size > 0 && {
      title: `Purge ${counted(size, `${states[state].toLowerCase()} message`)} of “${queue.name}”?`,
      text: [
        "This cannot be undone. Messages that arrive or change after this dialog opened are kept.",
        state === "dead" &&
          queue.settings.onDeadLetter === "stop" &&
          " Groups that these dead letters block continue with their next message.",
      ],
      fields: [reason],
      button: "Purge messages",
      danger: true,
      run: async (query, send) => {
        const { body } = await send("POST", `${pathOf("queues", queue.name)}/purge`, { query, body: { state, asOf: queue.asOf } });
        return tally("Purged", /** @type {Api["PurgeReply"]} */ (body).purged, size);
      },
    }
  );
}

/**
 * The number of messages in each state. The panel opens on the first of these states that has messages.
 * @param {Api["QueueReply"]} queue
 * @returns {Record<string, number>}
 */
const sizesOf = ({ deadLettered, ready, delayed, leased }) => ({ dead: deadLettered, ready, delayed, leased });
