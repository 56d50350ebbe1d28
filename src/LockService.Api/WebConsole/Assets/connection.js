// Tracks whether the service is reachable. During an outage, reads and streams wait here while a single probe polls /readyz with backoff.

import { byId, h, show } from "./dom.js";
import { button } from "./parts.js";
import { timeoutSignal } from "./signals.js";

/** @import { Child } from "../types.js" */

const maxPause = 15_000;

let back = Promise.resolve();
let lost = false;

/** Resolves immediately while the service is reachable, and otherwise when it is back. */
export const whenAvailable = () => back;

/** Resolves when the tab is visible. */
export async function whenVisible() {
  while (document.hidden) await new Promise((resolve) => document.addEventListener("visibilitychange", resolve, { once: true }));
}

/**
 * Starts probing after a request could not reach the service.
 * @param {string} why
 */
export function reportUnavailable(why) {
  if (lost) return;
  lost = true;
  back = wait(why).then(() => {
    lost = false;
    showNotice();
  });
}

/** @param {string} why */
async function wait(why) {
  for (let pause = 1000; ; pause = Math.min(pause * 2, maxPause)) {
    await countDown(why, pause);
    try {
      const response = await fetch(new URL("../readyz", import.meta.url), { cache: "no-store", signal: timeoutSignal(5000) });
      if (response.status < 500) return;
      why = (await response.json().catch(() => ({}))).detail ?? `The service returned ${response.status}.`;
    } catch {
      why = "The service is unreachable.";
    }
  }
}

/**
 * Shows a countdown to the next probe, and resolves when it ends or the user clicks the button.
 * @param {string} why
 * @param {number} pause
 * @returns {Promise<void>}
 */
function countDown(why, pause) {
  return new Promise((resolve) => {
    const end = performance.now() + pause;
    const timer = setInterval(tick, 250);
    tick();

    function tick() {
      const left = end - performance.now();
      if (left <= 0) go();
      else showNotice(why, `Retrying in ${Math.ceil(left / 1000)} s.`, button("Retry now", go));
    }

    function go() {
      clearInterval(timer);
      showNotice(why, "Retrying…");
      resolve();
    }
  });
}

/**
 * @param {string} [why]
 * @param {Child[]} more
 */
function showNotice(why, ...more) {
  show(byId("notice"), why && h("div", { class: "notice" }, h("strong", null, why), " The data below may be out of date. ", more));
}
