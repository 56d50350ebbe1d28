// The lifetime of an open view: rendering, polling, error display and cancellation.

import { isProblem, messageOf, ProblemError } from "./api.js";
import { whenVisible } from "./connection.js";
import { byId, h, show } from "./dom.js";

/** @import { Child } from "../types.js" */

const root = byId("main");

export class Page {
  #closed = new AbortController();
  /** @type {(() => Child) | null} */
  #render = null;
  #frame = 0;

  /**
   * Errors by the task that failed.
   * @type {Map<unknown, unknown>}
   */
  #problems = new Map();

  /** The scroll position to restore when the view opens. */
  top = 0;

  /**
   * @param {string} title
   * @param {URLSearchParams} query
   */
  constructor(title, query) {
    this.query = query;
    document.title = title ? `${title} · LockService` : "LockService";
  }

  /** Aborted when the view is closed. */
  get signal() {
    return this.#closed.signal;
  }

  /**
   * Renders now, and again after every call to `changed`.
   * @param {() => Child} render
   */
  open(render) {
    this.#render = render;
    this.#draw();
  }

  close() {
    this.#closed.abort();
    cancelAnimationFrame(this.#frame);
  }

  changed() {
    if (this.#frame || this.signal.aborted) return;
    this.#frame = requestAnimationFrame(() => this.#draw());
  }

  /**
   * Runs a task now and then at an interval, pausing while the tab is hidden. A 403 ends the polling, which would otherwise fire the
   * alert on rejected requests.
   * @param {number} interval
   * @param {() => unknown} work
   */
  async poll(interval, work) {
    while ((await this.run(work)) && !isProblem(this.#problems.get(work), 403)) {
      await new Promise((resolve) => setTimeout(resolve, interval));
      await whenVisible();
    }
  }

  /**
   * Runs a task, and displays its error until the same task succeeds. Resolves with false if the view has been closed.
   * @param {() => unknown} work
   * @param {unknown} name
   */
  async run(work, name = work) {
    try {
      await work();
      this.#problems.delete(name);
    } catch (e) {
      if (this.signal.aborted) return false;
      this.#problems.set(name, e);
      if (!(e instanceof ProblemError)) console.error(e);
    }

    this.changed();
    return !this.signal.aborted;
  }

  #draw() {
    this.#frame = 0;
    if (this.signal.aborted) return;
    show(
      root,
      [...new Set([...this.#problems.values()].map(messageOf))].map((problem) => h("p", { class: "problem", role: "alert" }, problem)),
      this.#render?.(),
    );
  }
}
