/**
 * The editor's entry in the browser's history. An open editor has exactly one entry, directly after that of its list.
 * Back therefore closes the editor, and a closed editor leaves nothing for Back to reopen.
 */
import { hashOf, openKeyOf, placeOf } from '../page/location.js';

/** @typedef {import('../text/key-text.js').KeyName} KeyName */

const editorState = 'editor';
/** `history.back()` has no event if the browser has dropped the previous entry. */
const longestTraversalMs = 2000;

/** @type {Promise<unknown>} */
let traversal = Promise.resolve();

/** @param {KeyName | null} key null for a new key */
export function enterEditorEntry(key) {
  const place = placeOf(location.hash);
  if (history.state === editorState) return history.replaceState(editorState, '', hashOf(place, key));
  // A link to a key arrives without an entry for its list.
  history.replaceState(null, '', hashOf(place));
  history.pushState(editorState, '', hashOf(place, key));
}

export function leaveEditorEntry() {
  if (history.state !== editorState) return;
  // Going back is asynchronous, and the URL must not name the key in the meantime.
  history.replaceState(null, '', hashOf(placeOf(location.hash)));
  traversal = new Promise((resolve) => {
    addEventListener('popstate', resolve, { once: true });
    setTimeout(resolve, longestTraversalMs);
  });
  history.back();
}

/** Waits until the browser has left the previous editor's entry. It would otherwise leave the next one instead. */
export function waitForTraversal() {
  return traversal;
}

export function isAtEditorEntry(/** @type {KeyName | null} */ key) {
  return history.state === editorState && hashOf({}, key) === hashOf({}, openKeyOf(location.hash));
}
