/** The line at the bottom of the window that reports the last delete, and offers to undo it. */

import { Refusal } from '../api/keys-api.js';
import { userName } from '../api/user.js';
import { button, byId, element, messageOf, setText } from '../page/dom.js';
import { keyText } from '../text/key-text.js';
import { count, keysText } from '../text/numbers.js';
import { rewindCommand } from './rewind-command.js';
import { maxUndoKeys, Undo } from './undo.js';

/** @typedef {import('./undo.js').Deletion} Deletion */

/** @param {Deletion} deletion @param {() => void} changed called after an undo */
export function reportDeletion(deletion, changed) {
  const { target, revision, deleted } = deletion;
  const what = 'prefix' in target ? `${keysText(deleted)} under ${keyText({ key: target.prefix })}` : keyText(target);
  const message = showNotice(`Deleted ${what}.`);
  if ('prefix' in target && deleted > maxUndoKeys) {
    message.append(` To restore more than ${keysText(maxUndoKeys)}, run:`, drawRewind(target.prefix, revision));
  } else if (deleted > 0) {
    const undoButton = button('Undo', () => void runUndo(deletion, message, undoButton).then(changed));
    message.after(undoButton);
  }
}

export function reportLockRelease(/** @type {import('../text/key-text.js').KeyName} */ key) {
  showNotice(`Released the lock key ${keyText(key)}, and revoked its lease.`);
}

/** @param {string} prefix @param {number} revision the revision of the delete */
function drawRewind(prefix, revision) {
  const endpoint = new URL('.', location.origin + location.pathname).href.slice(0, -1);
  return element('code', {}, rewindCommand({ prefix, revision: revision - 1, endpoint, user: userName() }));
}

/** Replaces the previous line, unless its undo is still running. Returns the element with the text. */
function showNotice(/** @type {string} */ text) {
  const notices = byId('notices');
  for (const previous of notices.querySelectorAll('p:not(:has(.is-running))')) previous.remove();
  const message = element('output', { tabindex: '-1' }, text);
  const line = element('p', {}, message);
  line.append(button('×', () => line.remove(), { 'aria-label': 'dismiss' }));
  notices.append(line);
  // The focused row is gone. From here, Tab reaches Undo, and a held Enter key does not press it.
  message.focus({ preventScroll: true });
  return message;
}

/** @param {Deletion} deletion @param {HTMLElement} message @param {HTMLElement} undoButton */
async function runUndo(deletion, message, undoButton) {
  const show = (/** @type {string} */ text, kind = '') => {
    setText(message, text);
    message.className = kind;
  };
  const confirmLeaving = (/** @type {Event} */ event) => event.preventDefault();
  const undo = new Undo();
  show(`Restoring ${keysText(deletion.deleted)} …`, 'is-running');
  undoButton.hidden = true;
  message.focus({ preventScroll: true });
  addEventListener('beforeunload', confirmLeaving);
  try {
    await undo.run(deletion);
    show(describeCounts(undo.counts));
  } catch (error) {
    const isCompacted = error instanceof Refusal && error.code === 'compacted';
    const cause = isCompacted
      ? `revision ${count(deletion.revision - 1)} has been compacted, so only a backup has the deleted values`
      : messageOf(error);
    show(`Undo failed: ${cause}. ${describeCounts(undo.counts)}`, 'bad');
    undoButton.hidden = isCompacted;
  } finally {
    removeEventListener('beforeunload', confirmLeaving);
  }
}

function describeCounts(/** @type {import('./undo.js').Counts} */ { restored, existing, locks, expired }) {
  const skipped = [];
  if (existing > 0) skipped.push(`${keysText(existing)} that ${existing === 1 ? 'exists' : 'exist'} again`);
  if (locks > 0) skipped.push(`${count(locks)} lock ${locks === 1 ? 'key' : 'keys'}`);
  if (expired > 0) skipped.push(`${keysText(expired)} whose lease has ended`);
  return `Restored ${keysText(restored)}.${skipped.length === 0 ? '' : ` Skipped ${skipped.join(', ')}.`}`;
}
