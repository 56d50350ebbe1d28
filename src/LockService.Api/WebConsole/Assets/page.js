// The lifetime of an open view or drawer: rendering and cancellation.

import { show } from "./dom.js";
import { addressOf } from "./parts.js";
import { linkedController } from "./signals.js";

/** @import { Child } from "../types.js" */

export class Page {
  #closed;
  /** @type {(() => Child) | null} */
  #render = null;
  #frame = 0;

  /** The scroll position to restore when the view opens. */
  top = 0;

  /**
   * @param {Element} root
   * @param {Page} [parent] Closing the parent closes this page too.
   */
  constructor(root, parent) {
    this.root = root;
    this.#closed = linkedController(parent?.signal);
    // A field that was patched instead would keep what the user typed in the previous view.
    root.replaceChildren();
  }

  /** Aborted when the page is closed. */
  get signal() {
    return this.#closed.signal;
  }

  /** The parameters in the view's address. */
  get query() {
    return new URLSearchParams(location.hash.replace(/^[^?]*/, ""));
  }

  /** @param {Record<string, string>} values Stored in the address, so that it can be shared. */
  setQuery(values) {
    history.replaceState(null, "", addressOf(location.hash.replace(/^#\/?|\?.*/g, ""), values));
  }

  /**
   * Renders now, every second, and after every call to `changed`.
   * @param {() => Child} render
   */
  open(render) {
    const timer = setInterval(() => (this.signal.aborted ? clearInterval(timer) : this.changed()), 1000);
    this.#render = render;
    this.#draw();
  }

  close() {
    this.#closed.abort();
  }

  changed() {
    this.#frame ||= requestAnimationFrame(() => this.#draw());
  }

  #draw() {
    this.#frame = 0;
    if (!this.signal.aborted) show(this.root, this.#render?.());
  }
}
