// Polled data. Every view gets its data from a `Reading`, and displays it below the reading's `caveat`, so that data that is old, partial
// or denied never looks current, complete or empty.

import { isProblem, messageOf, ProblemError, UnavailableError } from "./api.js";
import { whenVisible } from "./connection.js";
import { h } from "./dom.js";
import { moment } from "./format.js";
import { button, loading } from "./parts.js";
import { linkedController } from "./signals.js";

/** @import { Child, Load, Pause } from "../types.js" */
/** @import { Page } from "./page.js" */

/** Data that is older than this many milliseconds says when it was read. */
export const maxAge = 20_000;

/**
 * The pause after reading whole lists: a minute for 1,000 resources.
 * @param {number} resources
 */
export const scanPause = (resources) => Math.max(5000, 60 * resources);

/**
 * The pause after a read for which the service scans an unknown amount of data: 30 times as long as the read took.
 * @type {Pause<unknown>}
 */
export const searchPause = (_, elapsed) => Math.min(Math.max(3000, 30 * elapsed), 30_000);

/** @template T */
export class Reading {
  /**
   * The result of the last successful read, or a part of the first result.
   * @type {T | undefined}
   */
  value;

  /**
   * Why the last read failed; null if it succeeded.
   * @type {unknown}
   */
  error = null;

  /** When the read of `value` began; 0 until a read is complete. */
  #readAt = 0;
  #dueAt = 0;
  /** The last pause, if it is long enough that the page always shows the age of the value; otherwise 0. */
  #longPause = 0;
  #isStopped = false;
  #wake = () => {};

  /** @type {AbortController | null} */
  #attempt = null;

  /**
   * Reads now, and then repeatedly while the page is open and the tab is visible.
   * @param {Page} page
   * @param {Load<T>} load
   * @param {Pause<T>} pause
   * @param {Reading<T>} [earlier] A reading of the same data on a closed page, to continue from.
   */
  constructor(page, load, pause, earlier) {
    if (earlier?.isComplete && !earlier.error) [this.value, this.#readAt, this.#dueAt] = [earlier.value, earlier.#readAt, earlier.#dueAt];
    this.#poll(page, load, pause);
  }

  get isComplete() {
    return this.#readAt > 0;
  }

  get isIdle() {
    return !this.#attempt && !this.error;
  }

  /** The value, if a verdict can rest on it. Undefined while loading, and null if the value is old or the last read failed. */
  get current() {
    return this.error || this.#isOld ? null : this.value;
  }

  get #isOld() {
    return this.isComplete && Date.now() - this.#readAt > maxAge + this.#longPause;
  }

  /** Reads again as soon as the read in flight, if any, has ended. */
  refresh() {
    this.#dueAt = 0;
    this.#wake();
  }

  stop() {
    this.#isStopped = true;
    this.#attempt?.abort();
  }

  /**
   * Renders the value below its caveat. Without a value there is only the caveat, so `render` cannot take a failure for an empty result.
   * @param {(value: T) => Child} render
   * @param {boolean} [isDated]
   */
  show(render, isDated) {
    return [this.caveat(isDated), this.value !== undefined && render(this.value)];
  }

  /**
   * Says why the value is missing, incomplete or old, if it is.
   * @param {boolean} isDated Whether to say the value's age in any case, because a line that comes and goes would move the rows below it.
   */
  caveat(isDated = this.#longPause > 0) {
    let age = this.value === undefined ? "" : "Incomplete: not everything has been read.";
    if (this.isComplete) age = `State as of ${moment(new Date(this.#readAt))}.`;
    const again = button("Refresh", () => this.refresh(), { disabled: this.#attempt !== null });
    // Without its key, a caveat that comes or goes would make the reconciler move the content, which resets its focus and scroll position.
    if (this.error) {
      const tone = isProblem(this.error, 403) ? "denied" : "";
      return h("p", { class: `caveat stale problem ${tone}`, role: "alert", key: "caveat" }, messageOf(this.error), ` ${age} `, again);
    }

    if (this.value === undefined) return loading();
    if (this.isComplete && !isDated && !this.#isOld) return null;
    return h("p", { class: `caveat about ${isDated ? "" : "stale"}`, key: "caveat" }, age, " ", again);
  }

  /**
   * @param {Page} page
   * @param {Load<T>} load
   * @param {Pause<T>} pause
   */
  async #poll(page, load, pause) {
    while (!page.signal.aborted && !this.#isStopped) {
      const left = this.#dueAt - performance.now();
      if (left <= 0) {
        await this.#read(page, load, pause);
      } else {
        await new Promise((resolve) => {
          this.#wake = () => resolve(null);
          setTimeout(resolve, Math.min(left, 60_000));
        });
      }

      await whenVisible();
    }
  }

  /**
   * @param {Page} page
   * @param {Load<T>} load
   * @param {Pause<T>} pause
   */
  async #read(page, load, pause) {
    const [readAt, begun] = [Date.now(), performance.now()];
    const attempt = (this.#attempt = linkedController(page.signal));
    let wait = typeof pause === "number" ? pause : 5000;
    this.#dueAt = Infinity;
    page.changed();

    // Only the first read shows its parts. In a later one, rows would vanish and reappear while the user reads them.
    const progress = (/** @type {T} */ part) => {
      if (!this.isComplete) this.value = part;
      page.changed();
    };
    try {
      const value = await load(attempt.signal, this.value, progress);
      [this.value, this.error, this.#readAt] = [value, null, readAt];
      if (typeof pause !== "number") wait = pause(value, performance.now() - begun);
      this.#longPause = wait > maxAge * 0.75 ? wait : 0;
    } catch (e) {
      if (!attempt.signal.aborted) this.error = e;
      if (!attempt.signal.aborted && !(e instanceof ProblemError || e instanceof UnavailableError)) console.error(e);
      // Repeating a forbidden request would fire the alert on rejected requests.
      if (isProblem(e, 403)) wait = Infinity;
    }

    this.#dueAt = Math.min(this.#dueAt, performance.now() + wait);
    this.#attempt = null;
    attempt.abort();
    page.changed();
  }
}
