/** Deletes a folder after a confirmation. A key that the question did not count is never deleted. */
import { deletePrefix, readRange } from '../api/keys-api.js';
import { askInDialog } from '../page/confirmation.js';
import { keyText } from '../text/key-text.js';
import { count, keysText } from '../text/numbers.js';
import { reportFolderDeletion } from './delete-notice.js';
import { isLockKey } from './locks.js';
import { maxUndoKeys } from './undo.js';

/** @param {string} prefix @param {() => void} changed called after the delete, and after an undo */
export async function deleteFolder(prefix, changed) {
  for (let preface = ''; ; preface = 'Nothing was deleted, because the folder has new keys.\n\n') {
    const shown = await readRange({ prefix, keys_only: 'true', limit: String(maxUndoKeys) });
    if (!(await askInDialog(preface + questionOf(prefix, shown)))) return;
    if (await reportFolderDeletion(prefix, (onUnknown) => deletePrefix(prefix, shown.revision, onUnknown), changed))
      return;
  }
}

/** @param {string} prefix @param {import('../../../client/api/keys.ts').ApiRangeResponse} shown */
function questionOf(prefix, { count: keyCount, items, more }) {
  const paragraphs = [`Delete ${keysText(keyCount)} under ${keyText({ key: prefix })}, including all subfolders?`];
  const locks = items.filter((item) => isLockKey(item, item.lease)).length;
  if (keyCount > maxUndoKeys)
    paragraphs.push(`Above ${keysText(maxUndoKeys)}, there is no Undo. Only quorate rewind can restore them.`);
  else if (locks > 0)
    paragraphs.push(`Undo skips keys that are named after their lease, such as locks: ${count(locks)} in this folder.`);
  if (more || locks > 0)
    paragraphs.push('If a lock is among them, its holder may not notice that it has lost the lock.');
  return paragraphs.join('\n\n');
}
