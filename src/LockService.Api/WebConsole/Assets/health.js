// The overview's check of the instance and of each ZooKeeper server.

import { isProblem, request, UnavailableError } from "./api.js";
import { h } from "./dom.js";
import { chip, empty, loading, panel, truncated } from "./parts.js";

/** @import { Api, Check, Tone } from "../types.js" */
/** @import { Page } from "./page.js" */

/**
 * The states of a server that serves no requests, each with its description.
 * @type {Record<string, string>}
 */
const faults = { unreachable: "is unreachable", "no-quorum": "is running, but is not part of a quorum" };

/**
 * @param {Page} page
 * @returns {Check}
 */
export function health(page) {
  /** @type {Api["StatusReply"] | "unreachable" | "forbidden" | undefined} */
  let status;
  page.poll(5000, async () => {
    if (status === "forbidden") return;
    try {
      // Not `read`, which pauses until the instance is ready again. The status matters most while it is not.
      status = /** @type {Api["StatusReply"]} */ ((await request("GET", "status", { signal: page.signal })).body);
    } catch (e) {
      if (e instanceof UnavailableError) status = "unreachable";
      else if (isProblem(e, 403)) status = "forbidden";
      else throw e;
    }
  });

  return {
    subject: "health",
    problems() {
      if (status === "unreachable") return ["The service is unreachable."];
      return status === "forbidden" ? null : status && problemsOf(status);
    },
    render() {
      if (status === "unreachable") return panel("Health", h("p", { class: "figure bad" }, "Unreachable"));
      if (status === "forbidden") return panel("Health", empty("You need the permission “read service/*” to see the status."));
      return panel("Health", status ? describe(status) : loading());
    },
  };
}

/** @param {Api["StatusReply"]} status */
const problemsOf = ({ ready, draining, diskFull, zooKeeper }) => [
  ...(ready ? [] : [draining ? "This instance is shutting down." : "This instance is not ready, because it cannot write to its store."]),
  ...(diskFull ? ["The disk is full, so new data is rejected."] : []),
  ...zooKeeper.ensemble
    .filter(({ state }) => state in faults)
    .map(({ address, state }) => `The ZooKeeper server ${address} ${faults[state]}.`),
];

/** @param {Api["StatusReply"]} status */
function troubleOf({ ready, draining, diskFull }) {
  if (draining) return "Shutting down";
  if (!ready) return "Not ready";
  return diskFull ? "Disk full" : null;
}

/**
 * @param {string} state
 * @returns {Tone}
 */
function toneOf(state) {
  if (state in faults) return "bad";
  return state === "unknown" ? "" : "good";
}

/** @param {Api["StatusReply"]} status */
function describe(status) {
  const trouble = troubleOf(status);
  const { ensemble } = status.zooKeeper;
  return [
    h("p", { class: `figure ${trouble ? "bad" : "good"}` }, trouble ?? "Ready"),
    ensemble.length > 0 &&
      h(
        "ul",
        { class: "entries", "aria-label": "ZooKeeper servers" },
        ensemble.map(({ address, state }) =>
          h("li", { key: address }, h("span", { class: "name" }, truncated(address)), chip(state.replace("-", " "), toneOf(state))),
        ),
      ),
    h(
      "p",
      { class: "about" },
      `As seen by this instance (${status.instanceId}, version ${status.version})${ensemble.length > 0 ? "" : ", which uses the embedded store"}.`,
    ),
  ];
}
