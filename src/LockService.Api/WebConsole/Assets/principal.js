// Shows which principal is in use, and signs out.

import { keyName, read } from "./api.js";
import { byId, h, show } from "./dom.js";
import { button } from "./parts.js";

/** @param {AbortSignal} [signal] */
export async function showPrincipal(signal) {
  // A failure needs no report, because the view's own requests report theirs.
  const reply = await read("../console/principal", null, signal).catch(() => ({}));
  if (signal?.aborted) return;
  const { name, isRestricted } = /** @type {{ name?: string, isRestricted?: boolean }} */ (reply);
  show(
    byId("principal"),
    name && h("p", null, h("span", { class: "dim" }, "Signed in as "), name),
    sessionStorage.getItem(keyName) && button("Sign out", signOut),
  );
  byId("restricted").hidden = !isRestricted;
}

/** The reload also discards the data that was read with the key. */
function signOut() {
  sessionStorage.removeItem(keyName);
  location.reload();
}
