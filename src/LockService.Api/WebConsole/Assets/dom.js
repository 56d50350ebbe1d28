// A minimal DOM builder and reconciler.
//
// A view builds its complete element tree on every render. `show` patches only the differences into the document, which preserves focus,
// selection and scroll position. Strings always become text nodes, so data from clients is never parsed as HTML.

/** @import { Child, ElementOf, Properties } from "../types.js" */

const svgTags = new Set(["svg", "g", "path", "rect", "line", "text", "title", "marker", "defs"]);

/**
 * Creates an element. Function properties are event handlers (`onclick`), `key` identifies a row in a list, `vars` sets CSS custom
 * properties, and all others are attributes. Properties that are false or null are omitted.
 * @template {string} Tag
 * @param {Tag} tag
 * @param {Properties<ElementOf<Tag>> | null} [properties]
 * @param {Child[]} children
 */
export function h(tag, properties, ...children) {
  const element = svgTags.has(tag) ? document.createElementNS("http://www.w3.org/2000/svg", tag) : document.createElement(tag);
  for (const [name, value] of Object.entries(properties ?? {})) {
    if (value === false || value == null) continue;
    if (name === "key") element.key = value;
    else if (name === "vars") Object.entries(value).forEach(([variable, text]) => element.style.setProperty(variable, text));
    else if (typeof value === "function") listen(element, name, value);
    else element.setAttribute(name, value === true ? "" : String(value));
  }

  // The content of a text area is sent back to the service, so it must stay as it is.
  element.append(...nodes(children, tag === "textarea" ? String : printable));
  return /** @type {ElementOf<Tag>} */ (element);
}

/**
 * An element of index.html.
 * @param {string} id
 */
export function byId(id) {
  const element = document.getElementById(id);
  if (!element) throw new Error(`The page has no element with the id “${id}”.`);
  return element;
}

/**
 * The values of the form in an element, by name. If one is invalid, the browser says so and the result is null. Spaces around a line of
 * text are removed first, so the form needs the attribute `novalidate`.
 * @param {Element} parent
 */
export function valuesOf(parent) {
  const form = parent.querySelector("form");
  for (const input of parent.querySelectorAll("input")) {
    if (["text", "password"].includes(input.type)) input.value = input.value.trim();
  }

  return form?.reportValidity() ? Object.fromEntries([...new FormData(form)].map(([name, value]) => [name, String(value)])) : null;
}

/**
 * Patches the children of an element to match the given nodes.
 * @param {Element} parent
 * @param {Child[]} wanted
 */
export function show(parent, ...wanted) {
  const next = nodes(wanted);
  const kept = new Set(next.map((node) => node.key).filter((key) => key !== undefined));
  for (const child of [...parent.childNodes]) {
    if (child.key !== undefined && !kept.has(child.key)) child.remove();
  }

  const known = Map.groupBy(parent.childNodes, (child) => child.key);

  let cursor = parent.firstChild;
  for (const node of next) {
    const old = node.key === undefined ? cursor : known.get(node.key)?.shift();
    if (!old || old.key !== node.key || old.nodeName !== node.nodeName) {
      parent.insertBefore(node, cursor);
      continue;
    }

    if (old === cursor) cursor = cursor.nextSibling;
    else parent.insertBefore(old, cursor);
    change(old, node);
  }

  while (cursor) {
    const rest = cursor;
    cursor = cursor.nextSibling;
    rest.remove();
  }
}

/**
 * @param {Node} node
 * @returns {node is HTMLElement | SVGElement}
 */
const isElement = (node) => node instanceof Element;

/**
 * @param {Node} old
 * @param {Node} node
 */
function change(old, node) {
  if (!isElement(old) || !isElement(node)) {
    if (old.nodeValue !== node.nodeValue) old.nodeValue = node.nodeValue;
    return;
  }

  for (const { name } of [...old.attributes]) {
    // `open` is state that the user controls.
    if (!node.hasAttribute(name) && name !== "open" && name !== "style") old.removeAttribute(name);
  }

  for (const { name, value } of node.attributes) {
    if (name !== "style" && old.getAttribute(name) !== value) old.setAttribute(name, value);
  }

  // The Content Security Policy forbids the style attribute, but allows the style property.
  if (old.style.cssText !== node.style.cssText) old.style.cssText = node.style.cssText;
  for (const name of new Set([...Object.keys(old.listeners ?? {}), ...Object.keys(node.listeners ?? {})]))
    listen(old, name, node.listeners?.[name] ?? null);
  show(old, ...node.childNodes);
}

/**
 * @param {Element} element
 * @param {string} name
 * @param {Function | null} listener
 */
function listen(element, name, listener) {
  Reflect.set(element, name, listener);
  element.listeners = { ...element.listeners, [name]: listener };
}

/**
 * Escapes the bidirectional controls, such as U+202E, with which one client's text could reverse the text next to it.
 * @param {unknown} value
 */
const printable = (value) =>
  String(value).replace(/\p{Bidi_Control}/gu, (mark) => `\\u${mark.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}`);

/**
 * @param {Child[]} children
 * @returns {Node[]}
 */
const nodes = (children, toText = printable) =>
  children.flatMap((child) => {
    if (child == null || child === false) return [];
    if (Array.isArray(child)) return nodes(child, toText);
    return child instanceof Node ? child : document.createTextNode(toText(child));
  });
