/** The line at the bottom of the window that reports the last delete, and offers to undo it. */

import { codeOf } from '../api/call.js';
import { session, userName } from '../api/user.js';
import { offer } from '../page/aim.js';
import { button, byId, element, messageOf, setText } from '../page/dom.js';
import { keyText } from '../text/key-text.js';
import { count, keysText } from '../text/numbers.js';
import { rewindCommand } from './rewind-command.js';
import { maxUndoKeys, Undo } from './undo.js';

/** @typedef {import('./undo.js').Deletion} Deletion */

const retrying = 'The cluster has not confirmed the change yet. Retrying, which applies it only once.';

// The line names keys, and its Undo would run as the next user.
session.addEventListener('end', () => byId('notices').replaceChildren());

/**
 * Reports the delete of a folder while it runs, and afterward.
 * @param {string} prefix
 * @param {(onUnknown: () => void) => Promise<Omit<Deletion, 'target'> | null>} remove null if it deleted nothing
 * @param {() => void} changed called after the delete, and after an undo
 * @returns {Promise<boolean>} whether the folder was deleted
 */
export async function reportFolderDeletion(prefix, remove, changed) {
  const running = `Deleting the keys under ${keyText({ key: prefix })} …`;
  // The previous line stays until this delete has succeeded.
  const message = addNotice(running);
  message.className = 'is-running';
  try {
    const response = await whileStaying(remove(() => setText(message, `${running} ${retrying}`)));
    if (response === null) return false;
    changed();
    if (message.isConnected) reportDeletion({ target: { prefix }, ...response }, changed);
    return true;
  } finally {
    message.parentElement?.remove();
  }
}

/** Asks for confirmation if the user leaves the page during a write. @template T @param {Promise<T>} write */
function whileStaying(write) {
  const confirmLeaving = (/** @type {Event} */ event) => event.preventDefault();
  addEventListener('beforeunload', confirmLeaving);
  return write.finally(() => removeEventListener('beforeunload', confirmLeaving));
}

/** @param {Deletion} deletion @param {() => void} changed called after an undo */
export function reportDeletion(deletion, changed) {
  const { target, revision, deleted } = deletion;
  const what = 'prefix' in target ? `${keysText(deleted)} under ${keyText({ key: target.prefix })}` : keyText(target);
  const message = showNotice(`Deleted ${what}.`);
  if ('prefix' in target && deleted > maxUndoKeys) {
    message.append(` To restore more than ${keysText(maxUndoKeys)}, run:`, drawRewind(target.prefix, revision));
  } else if (deleted > 0) {
    const undoButton = button('Undo', () => void runUndo(deletion, message, undoButton).then(changed));
    message.after(offer(undoButton));
  }
}

/** @param {import('../text/key-text.js').KeyName} key @param {{ lease: string, deleted: number }} revocation */
export function reportRevocation(key, { lease, deleted }) {
  const others = deleted > 1 ? ` and ${keysText(deleted - 1)} more` : '';
  showNotice(`Revoked lease ${lease}, which deleted ${keyText(key)}${others}.`);
}

/** @param {string} prefix @param {number} revision the revision of the delete */
function drawRewind(prefix, revision) {
  const endpoint = new URL('.', location.origin + location.pathname).href.slice(0, -1);
  return element('code', {}, rewindCommand({ prefix, revision: revision - 1, endpoint, user: userName() }));
}

/** Replaces the previous lines, except those whose write is still running. @param {string} text */
function showNotice(text) {
  for (const previous of byId('notices').querySelectorAll('p:not(:has(.is-running))')) previous.remove();
  return addNotice(text);
}

/** Returns the element with the text. @param {string} text */
function addNotice(text) {
  const message = element('output', { tabindex: '-1' }, text);
  const line = element('p', {}, message);
  line.append(offer(button('×', () => line.remove(), { 'aria-label': 'dismiss' })));
  byId('notices').append(line);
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
  const running = `Restoring ${keysText(deletion.deleted)} …`;
  const undo = new Undo(() => show(`${running} ${retrying}`, 'is-running'));
  show(running, 'is-running');
  undoButton.hidden = true;
  message.focus({ preventScroll: true });
  try {
    await whileStaying(undo.run(deletion));
    show(describeCounts(undo));
  } catch (error) {
    const isCompacted = codeOf(error) === 'compacted';
    const cause = isCompacted
      ? `revision ${count(deletion.revision - 1)} has been compacted, so only a backup has the deleted values`
      : messageOf(error);
    show(`Undo failed: ${cause.replace(/\.$/, '')}. ${describeCounts(undo)}`, 'bad');
    undoButton.hidden = isCompacted;
  }
  message.append(...drawSkipped(undo));
}

function describeCounts(/** @type {Undo} */ { restoredCount, skipped }) {
  const skippedCount = Object.values(skipped).flat().length;
  return `Restored ${keysText(restoredCount)}.${skippedCount === 0 ? '' : ` Skipped ${keysText(skippedCount)}:`}`;
}

function drawSkipped(/** @type {Undo} */ { skipped: { existing, lock, expired } }) {
  const causes = { 'exists again': existing, 'belongs to a lock': lock, 'its lease has ended': expired };
  const lines = Object.entries(causes).flatMap(([cause, keys]) =>
    keys.map((key) => element('li', {}, `${keyText(key)} (${cause})`)),
  );
  return lines.length === 0 ? [] : [element('ul', {}, ...lines)];
}
