// The fields of a dialog.

import { h } from "./dom.js";

/** @import { Field } from "../types.js" */

/** The reason, which is recorded in the audit log. */
export const reason = { name: "reason", label: "Reason", hint: "Recorded in the audit log.", required: true, maxlength: 200 };

/**
 * A checkbox with which the user gives up a safeguard.
 * @param {string} label
 */
export const force = (label) => ({ name: "force", label, type: "checkbox", value: "true" });

/**
 * Choices are radio buttons, because a closed `select` would hide names and preselect a victim.
 * @param {Field} options
 */
export function field({ name, label, hint, rows, options, value, ...attributes }) {
  if (options) {
    const choices = options.map(([option, text, note]) =>
      h(
        "label",
        null,
        h("input", { type: "radio", name, value: option, checked: option === value, required: true }),
        h("span", null, text, " ", h("small", null, note)),
      ),
    );
    return h("fieldset", { class: "field" }, h("legend", null, label), h("div", { class: "choices" }, choices));
  }

  const common = { id: `field-${name}`, name, autocomplete: "off", spellcheck: "false", ...attributes };
  const input = rows ? h("textarea", { rows, ...common }, value) : h("input", { value, ...common });
  return h("div", { class: "field" }, h("label", { for: common.id }, label), input, hint && h("small", null, hint));
}
