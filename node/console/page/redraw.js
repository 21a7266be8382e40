/**
 * Updates a live part of the page in place. Unchanged nodes stay, and with them the focus, the selection and the scroll
 * position. A part under a pressed pointer is updated after the click, so that the click hits what the user aimed at.
 */

/** @type {Node | null} */
let pressed = null;
/** @type {Map<Element, Node[]>} */
const postponed = new Map();

/** Call this once, at startup. */
export function trackPresses() {
  addEventListener('pointerdown', ({ target }) => {
    pressed = target instanceof Node ? target : null;
  });
  const release = () => {
    const released = pressed;
    // The click event follows pointerup.
    setTimeout(() => {
      if (pressed === released) pressed = null;
      for (const [target, children] of [...postponed]) redraw(target, children);
    });
  };
  for (const type of ['pointerup', 'pointercancel', 'contextmenu', 'blur']) addEventListener(type, release);
}

/**
 * An old node stands in for the new one with the same `data-key`, or without one, at the same position. It keeps its
 * listeners, so an element with listeners needs a `data-key` that determines what they do.
 * @param {Element} target @param {Node[]} children
 */
export function redraw(target, children) {
  postponed.delete(target);
  if (target.contains(pressed)) postponed.set(target, children);
  else updateChildren(target, children);
}

/** @param {Element} target @param {Node[]} children */
function updateChildren(target, children) {
  const unused = new Map([...target.childNodes].map((node, at) => [identityOf(node, at), node]));
  const nodes = children.map((child, at) => {
    const old = unused.get(identityOf(child, at));
    unused.delete(identityOf(child, at));
    return old === undefined ? child : update(old, child);
  });
  const kept = new Set(nodes);
  for (const node of [...target.childNodes]) if (!kept.has(node)) node.remove();
  /** @type {Node | null} */
  let next = target.firstChild;
  for (const node of nodes) {
    // Moving a node drops its focus and selection, so the other nodes move around it.
    if (node === next || isInUse(node)) next = node.nextSibling;
    else target.insertBefore(node, next);
  }
}

/** @param {Node} old @param {Node} wanted */
function update(old, wanted) {
  if (old instanceof Element && wanted instanceof Element) {
    for (const name of old.getAttributeNames()) if (!wanted.hasAttribute(name)) old.removeAttribute(name);
    for (const { name, value } of wanted.attributes)
      if (old.getAttribute(name) !== value) old.setAttribute(name, value);
    updateChildren(old, [...wanted.childNodes]);
  } else if (old.nodeValue !== wanted.nodeValue) old.nodeValue = wanted.nodeValue;
  return old;
}

/** @param {Node} node @param {number} position */
function identityOf(node, position) {
  const key = node instanceof Element ? node.getAttribute('data-key') : null;
  return `${node.nodeName} ${key === null ? position : `=${key}`}`;
}

/** At most one of several siblings is in use, so they can always be put in order. @param {Node} node */
function isInUse(node) {
  const selection = getSelection();
  return node.contains(selection?.isCollapsed === false ? selection.anchorNode : document.activeElement);
}
