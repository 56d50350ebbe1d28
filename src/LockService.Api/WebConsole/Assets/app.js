// Entry point: routing, navigation and keyboard shortcuts.

import { messageOf } from "./api.js";
import { config } from "./config.js";
import { byId, h, show } from "./dom.js";
import { forgetLists, list } from "./list.js";
import { locks } from "./locks.js";
import { elections, groups } from "./members.js";
import { counters, rateLimits } from "./numbers.js";
import { overview } from "./overview.js";
import { ownersView } from "./owners.js";
import { Page } from "./page.js";
import { empty, heading } from "./parts.js";
import { hasPrincipalChanged, showPrincipal } from "./principal.js";
import { queues } from "./queues.js";
import { resource } from "./resource.js";
import { semaphores } from "./semaphores.js";
import { waitsView } from "./waits.js";

/** @import { Kind, Named, View } from "../types.js" */

/** @type {View} */
const home = { path: "", title: "Overview", shortcut: "o", open: overview };

/**
 * The sections of the menu, with their views.
 * @type {Record<string, View[]>}
 */
const sections = {
  Activity: [
    home,
    { path: "waits", title: "Waits", shortcut: "w", open: waitsView },
    { path: "owners", title: "Owners", shortcut: "p", open: ownersView },
  ],
  Resources: [viewOf(locks, "l"), viewOf(counters, "c"), viewOf(queues, "q"), viewOf(semaphores, "s"), viewOf(elections, "e")],
  Preview: [viewOf(groups, "g"), viewOf(rateLimits, "r"), viewOf(config, "f")],
};

const views = Object.values(sections).flat();

/** The preview features that this instance has disabled. A feature's name is also the path of its view. */
const disabled = new Set(document.querySelector('meta[name="disabled-features"]')?.getAttribute("content")?.split(",").filter(Boolean));

const main = byId("main");
/** @type {Page | null} */
let page = null;
let isAfterG = false;

addEventListener("hashchange", open);
addEventListener("keydown", press);
addEventListener("signin", discardOthersData);
byId("skip").onclick = () => main.focus();
open();

/**
 * @template {Named} Item
 * @template {object} State
 * @param {Kind<Item, State>} kind
 * @param {string} shortcut
 * @returns {View}
 */
function viewOf(kind, shortcut) {
  const { path, title } = kind;
  return { path, title, shortcut, open: (page, name) => (name ? resource(kind, name, page) : list(kind, page)) };
}

/** @param {Event} [event] */
function open(event) {
  const [path] = location.hash.replace(/^#\/?/, "").split("?");
  const [viewPath, ...segments] = path.replace(/\/$/, "").split("/");
  const view = views.find((candidate) => candidate.path === viewPath) ?? home;
  page?.close();
  page = new Page(main);
  showPrincipal(page.signal);
  byId("outcome").togglePopover(false);
  try {
    const name = decodeURIComponent(segments.join("/"));
    document.title = `${name || view.title} · LockService`;
    if (disabled.has(view.path)) {
      page.open(() => [heading(view.title), empty("This feature is disabled by the setting LockService:DisabledFeatures.")]);
    } else {
      page.open(view.open(page, name));
    }
  } catch (e) {
    const problem = e instanceof URIError ? `“${path}” is not percent-encoded correctly. Write % as %25.` : messageOf(e);
    page.open(() => [heading(view.title), h("p", { class: "problem", role: "alert" }, problem)]);
  }

  menu(view.path);
  if (event) {
    scrollTo(0, page.top);
    main.focus({ preventScroll: true });
  }
}

/** Opens the view again after a sign-in as another principal, which may not be allowed to read what the view shows. */
async function discardOthersData() {
  if (!(await hasPrincipalChanged())) return;
  // A list saves its rows when it closes.
  page?.close();
  forgetLists();
  open();
}

/** @param {string} current */
function menu(current) {
  const nav = byId("views");
  if (nav.matches(":popover-open")) nav.hidePopover();
  const shown = Object.entries(sections).map(([label, all]) => {
    const links = all
      .filter(({ path }) => !disabled.has(path))
      .map(({ path, title, shortcut }) =>
        h("a", { href: `#/${path}`, "aria-current": path === current && "page", title: `Press g, then ${shortcut}` }, title),
      );
    return links.length > 0 && h("div", { role: "group", "aria-label": label }, h("small", { "aria-hidden": "true" }, label), links);
  });
  show(nav, [...shown, h("a", { href: "swagger" }, "Swagger UI")]);
}

/**
 * `/` focuses the search field, and `g` followed by a letter opens a view. Typing in a form field is not intercepted.
 * @param {KeyboardEvent} event
 */
function press(event) {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.target instanceof Element && event.target.closest("input, textarea, select, dialog")) return;
  const view = isAfterG && views.find(({ shortcut }) => shortcut === event.key);
  isAfterG = event.key === "g" && !isAfterG;
  if (view) location.hash = `#/${view.path}`;
  else if (event.key === "/") document.getElementById("search")?.focus();
  else return;
  event.preventDefault();
}
