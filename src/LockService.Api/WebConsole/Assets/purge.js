// The dialog that purges the messages of a queue, or of one group.

import { asOf, pages, pathOf } from "./api.js";
import { tally } from "./change.js";
import { reason } from "./fields.js";
import { counted } from "./format.js";
import { states } from "./message.js";

/** @import { Api, Change } from "../types.js" */

/** A group is counted by listing its messages with their bodies, so the count of one state stops here. */
const maxCounted = 2000;

/**
 * The number of messages in each state.
 * @param {Api["QueueReply"]} queue
 * @returns {Record<string, number>}
 */
export const sizesOf = ({ deadLettered, ready, delayed, leased }) => ({ dead: deadLettered, ready, delayed, leased });

/**
 * @param {Api["QueueReply"]} queue
 * @param {string} state A state, or `all`, which cancels a group.
 * @param {string} groupId Empty for all groups.
 * @param {AbortSignal} signal
 * @param {() => void} [onPurged]
 * @returns {Promise<Change<unknown> | false>}
 */
export async function purge(queue, state, groupId, signal, onPurged) {
  const path = pathOf("queues", queue.name);
  const purged = state === "all" ? ["dead", "ready", "delayed"] : [state];
  const sizes = await Promise.all(purged.map(sizeOf));
  const size = sizes.reduce((sum, part) => sum + part);
  if (size === 0) return false;
  const isCounted = !groupId || Math.max(...sizes) < maxCounted;
  const noun = state === "all" ? "message" : `${states[state].toLowerCase()} message`;
  const unblocks = state === "dead" && queue.settings.onDeadLetter === "stop";
  return {
    title: `Purge ${isCounted ? "" : "at least "}${counted(size, noun)} of ${groupId && `the group “${groupId}” in `}“${queue.name}”?`,
    text: [
      state === "all" &&
        `That is ${purged.map((part, i) => `${sizes[i]} ${states[part].toLowerCase()}`).join(", ")}. A leased message stays, and is retried if it fails. `,
      "This cannot be undone. Messages that arrive or change after this dialog opened are kept.",
      unblocks && " A group that one of these dead letters blocks continues with its next message.",
    ],
    fields: [reason],
    button: "Purge messages",
    danger: true,
    run: async (query, send) => {
      const { body } = groupId
        ? await send("POST", `${path}/purge-group`, { query, body: { groupId, state, ...asOf(queue) } })
        : await send("POST", `${path}/purge`, { query, body: { state, ...asOf(queue) } });
      const { purged, leased = 0 } = /** @type {Api["PurgeReply"] & Partial<Api["PurgeGroupReply"]>} */ (body);
      onPurged?.();
      const report = tally("Purged", purged, isCounted ? size : purged);
      return state === "all" && leased > 0 ? `${report} The group still has ${counted(leased, "leased message")}.` : report;
    },
  };

  /** @param {string} state */
  async function sizeOf(state) {
    if (!groupId || sizesOf(queue)[state] === 0) return sizesOf(queue)[state];
    let size = 0;
    for await (const { items } of pages(`${path}/messages`, { state, groupId, limit: 100 }, signal)) {
      size += items.length;
      if (size >= maxCounted) break;
    }

    return size;
  }
}
