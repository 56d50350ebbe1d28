// The messages of a queue, with their bodies and delivery history.

import { messageOf, pathOf, read } from "./api.js";
import { change, reason } from "./change.js";
import { h, show } from "./dom.js";
import { counted, line, moment } from "./format.js";
import { stringifyJson } from "./json.js";
import { chip, empty, facts, loading, log, panel, tabs, truncated } from "./parts.js";

/** @import { Api, Change, Child, Label } from "../types.js" */
/** @import { Page } from "./page.js" */

/** @type {Record<string, string>} */
const states = { ready: "Ready", leased: "Leased", delayed: "Delayed", dead: "Dead-lettered" };
/** @type {Record<Api["DeliveryEnd"], Label>} */
const ends = {
  leased: ["leased", "good"],
  failed: ["failed", "bad"],
  released: ["released", ""],
  rejected: ["rejected", "bad"],
  expired: ["lease expired", "bad"],
};

/**
 * The panel that lists the first messages in the selected state.
 * @param {string} name
 * @param {Page} page
 * @returns {(queue: Api["QueueReply"]) => Child}
 */
export function messages(name, page) {
  let state = "";
  /** @type {Api["QueueMessageReply"][] | null} */
  let items = null;
  page.poll(3000, load);

  return (queue) => {
    if (!state) choose(firstStateOf(queue));
    return panel(
      "Messages",
      h(
        "div",
        { class: "heading" },
        tabs(states, state, choose),
        h(
          "div",
          { class: "actions" },
          items &&
            items.length > 0 &&
            state !== "leased" &&
            h("button", { type: "button", class: "danger quiet", onclick: purge }, `Purge ${states[state].toLowerCase()} messages…`),
        ),
      ),
      content(),
    );
  };

  function content() {
    if (!items) return loading();
    if (items.length === 0) return empty("No messages.");
    return log(
      "Messages",
      items.map((item) =>
        h(
          "li",
          { key: item.messageId },
          h("time", null, moment(item.enqueuedAt)),
          h(
            "button",
            { type: "button", class: "plain", onclick: () => open(name, item.messageId, () => page.run(load)) },
            h("code", null, line(item.body)),
          ),
          h("span", { class: "dim" }, `priority ${item.priority}, ${counted(item.deliveryCount, "delivery", "deliveries")}`),
          why(item),
        ),
      ),
    );
  }

  /** @param {string} selected */
  function choose(selected) {
    state = selected;
    items = null;
    page.run(load);
  }

  async function purge() {
    const which = states[state].toLowerCase();
    const done = await change({
      title: `Purge all ${which} messages of “${name}”?`,
      text: "This cannot be undone. Leased messages are not affected.",
      fields: [reason],
      button: "Purge messages",
      danger: true,
      run: (query, send) => send("POST", `${pathOf("queues", name)}/purge`, { query, body: { state } }),
    });
    if (done) page.run(load);
  }

  async function load() {
    const requested = state;
    if (!requested) return;
    const list = /** @type {Api["QueueMessagesReply"] | null} */ (
      await read(`${pathOf("queues", name)}/messages`, { state, limit: 50 }, page.signal)
    );
    if (requested === state) items = list?.items ?? [];
  }
}

/**
 * The tab to open: the first that has messages.
 * @param {Api["QueueReply"]} queue
 */
const firstStateOf = ({ deadLettered, ready, delayed, leased }) =>
  Object.entries({ dead: deadLettered, ready, delayed, leased }).find(([, size]) => size > 0)?.[0] ?? "ready";

/**
 * The most recent nack reason. Only the beginning and the end of a stack trace fit into the list.
 * @param {Api["QueueMessageReply"]} message
 */
const why = (message) => {
  const last = message.deliveries.findLast((delivery) => delivery.reason);
  return last && h("q", null, last.reason?.replace(/^(.{60}).{4,}(.{60})$/su, "$1 … $2"));
};

/**
 * Shows one message in a drawer, which app.js closes with the view.
 * @param {string} queue
 * @param {string} id
 * @param {() => void} changed
 */
async function open(queue, id, changed) {
  const path = pathOf("queues", queue, "messages", id);
  const content = h("div", { class: "content" });
  /** @type {HTMLDialogElement} */
  const drawer = h("dialog", { class: "drawer", "aria-labelledby": "message-title", onclose: () => drawer.remove() }, content);
  document.body.append(drawer);
  drawer.showModal();
  await load(path);

  /** @param {string} from */
  async function load(from) {
    let message = null;
    try {
      message = /** @type {Api["QueueMessageReply"] | null} */ (await read(from));
    } catch (e) {
      show(content, h("p", { class: "problem", role: "alert" }, messageOf(e)), close());
      return;
    }

    show(
      content,
      h("h2", { id: "message-title" }, "Message"),
      message ? describe(message) : empty("The message no longer exists. It was acknowledged or deleted, or it expired."),
      h("div", { class: "buttons" }, message && actions(message), close()),
    );
  }

  /** @param {Api["QueueMessageReply"]} message */
  function describe(message) {
    return [
      facts({
        State: states[message.state],
        Priority: message.priority,
        Group: message.groupId,
        "Counted deliveries": message.deliveryCount,
        Enqueued: moment(message.enqueuedAt),
        Available: message.availableAt && moment(message.availableAt),
        ID: message.messageId,
      }),
      h("pre", { tabindex: "0", "aria-label": "Body" }, stringifyJson(message.body, 2)),
      h("h3", null, "Latest deliveries"),
      message.deliveries.length === 0
        ? empty("Not delivered yet.")
        : log(
            "Deliveries",
            message.deliveries
              .toReversed()
              .map((delivery) =>
                h(
                  "li",
                  null,
                  h("time", null, moment(delivery.at)),
                  h("span", { class: "who" }, truncated(delivery.owner ?? "")),
                  chip(...ends[delivery.ended]),
                  delivery.reason && h("q", null, delivery.reason),
                ),
              ),
          ),
    ];
  }

  /**
   * @param {Api["QueueMessageReply"]} message
   * @returns {Child}
   */
  function actions(message) {
    const isLeased = message.state === "leased";
    return [
      h(
        "button",
        {
          type: "button",
          class: "danger quiet",
          onclick: () =>
            confirm({
              title: "Delete this message?",
              text: isLeased
                ? "A consumer is processing this message. The consumer will notice the deletion only when it acknowledges the message or extends the lease."
                : "This cannot be undone.",
              fields: [reason],
              button: "Delete message",
              danger: true,
              run: (query, send) => send("DELETE", path, { query: { ...query, force: isLeased || null } }),
            }),
        },
        "Delete…",
      ),
      !isLeased &&
        message.state !== "ready" &&
        h(
          "button",
          {
            type: "button",
            class: "main",
            onclick: () =>
              confirm({
                title: "Deliver this message now?",
                text:
                  message.state === "dead"
                    ? "Its delivery count is reset. Fix the cause of the failures first."
                    : "Its remaining delay is dropped.",
                fields: [reason],
                button: "Deliver message",
                run: (query, send) => send("PATCH", path, { query, body: { delayMs: 0 } }),
              }),
          },
          "Deliver now…",
        ),
    ];
  }

  /** @param {Change} what */
  async function confirm(what) {
    if (await change(what)) {
      changed();
      await load(path);
    }
  }

  function close() {
    return h("button", { type: "button", onclick: () => drawer.close() }, "Close");
  }
}
