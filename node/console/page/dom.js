/** Builds elements from text, never from markup, so that stored data cannot inject HTML. */
import { isReordered, splitAtRuns } from '../text/direction.js';
import { visible } from '../text/visible-text.js';

export function byId(/** @type {string} */ id) {
  const element = document.getElementById(id);
  if (element === null) throw new Error(`the page has no element '${id}'`);
  return element;
}

export function element(
  /** @type {string} */ name,
  /** @type {Record<string, string>} */ attributes = {},
  /** @type {(Node | string)[]} */ ...children
) {
  return fill(document.createElement(name), attributes, children);
}

export function button(/** @type {string} */ text, /** @type {() => void} */ click, attributes = {}) {
  const made = element('button', { type: 'button', ...attributes }, text);
  made.addEventListener('click', click);
  return made;
}

export function svgElement(
  /** @type {string} */ name,
  /** @type {Record<string, string | number>} */ attributes = {},
  /** @type {(Node | string)[]} */ ...children
) {
  return fill(document.createElementNS('http://www.w3.org/2000/svg', name), attributes, children);
}

/** Sets the text only if it changed, to avoid needless layout. */
export function setText(/** @type {Element} */ target, /** @type {string} */ text) {
  const shown = visible(text);
  if (target.textContent !== shown) target.replaceChildren(nodeOf(shown, target));
}

/**
 * A field cannot isolate right-to-left words. If they would displace its text, it shows every character from left to
 * right, and this returns true.
 */
export function keepStoredOrder(/** @type {HTMLInputElement | HTMLTextAreaElement} */ field) {
  return field.classList.toggle('in-stored-order', isReordered(field.value));
}

export function setClass(/** @type {Element} */ target, /** @type {string} */ names) {
  if (target.getAttribute('class') !== names) target.setAttribute('class', names);
}

export function messageOf(/** @type {unknown} */ error) {
  return error instanceof Error ? error.message : String(error);
}

/**
 * @template {Element} E
 * @param {E} made @param {Record<string, string | number>} attributes @param {(Node | string)[]} children
 */
function fill(made, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, String(value));
  made.append(...children.map((child) => (typeof child === 'string' ? nodeOf(visible(child), made) : child)));
  return made;
}

/** @param {string} text @param {Element} parent @returns {Node | string} */
function nodeOf(text, parent) {
  const parts = splitAtRuns(text);
  if (parts.length === 1 || parent instanceof SVGElement) return text;
  const line = document.createElement('span');
  for (const [at, part] of parts.entries())
    line.append(at % 2 === 0 ? part : Object.assign(document.createElement('bdi'), { textContent: part }));
  return line;
}
