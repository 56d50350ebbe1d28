// Shows which principal is in use, and signs out.

import { keyName, read } from "./api.js";
import { byId, h, show } from "./dom.js";
import { button } from "./parts.js";

/**
 * The name of the last principal that was read.
 * @type {string | undefined}
 */
let known;

/**
 * Shows the principal of a key that was just entered, and resolves with whether the page may have data of another principal. A token that
 * only replaces an expired one keeps the page, and with it the text that the user has typed into a dialog.
 */
export async function hasPrincipalChanged() {
  const before = known;
  const name = await showPrincipal();
  return before !== undefined && name !== before;
}

/**
 * Resolves with the principal's name, if it has one and the read succeeds.
 * @param {AbortSignal} [signal]
 */
export async function showPrincipal(signal) {
  // A failure needs no report, because the view's own requests report theirs.
  const reply = await read("../console/principal", null, signal).catch(() => ({}));
  const { name, isRestricted } = /** @type {{ name?: string, isRestricted?: boolean }} */ (reply);
  if (signal?.aborted) return name;
  known = name ?? known;
  show(
    byId("principal"),
    name && h("p", null, h("span", { class: "dim" }, "Signed in as "), name),
    sessionStorage.getItem(keyName) && button("Sign out", signOut),
  );
  byId("restricted").hidden = !isRestricted;
  return name;
}

/** The reload also discards the data that was read with the key. */
function signOut() {
  sessionStorage.removeItem(keyName);
  location.reload();
}
