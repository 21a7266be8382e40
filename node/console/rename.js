/** Renames a key in one transaction, which keeps its value and its lease. */
import { toBase64 } from './bytes-text.js';
import { keyText, nameOf } from './key-text.js';
import { transact } from './keys-api.js';
import { isLockKey } from './locks.js';

/**
 * @param {import('./key-text.js').KeyName} source
 * @param {import('./keys-api.js').Value} shown the value that the user has seen
 * @param {{ key: string }} target
 */
export async function renameKey(source, { bytes, revision, lease }, target) {
  if (isLockKey(source, lease))
    throw new Error('Not renamed: this key belongs to a lock, and its owner would lose it.');
  if (isLockKey(target, lease))
    throw new Error('Not renamed: a key that is named after its lease would act as a lock.');
  if (keyText(source) === keyText(target)) throw new Error('Not renamed: enter a different name.');
  const { succeeded, results } = await transact({
    if: [
      { ...nameOf(source), mod_revision: revision },
      { ...target, exists: false },
    ],
    then: [{ delete: nameOf(source) }, { put: { ...target, value_base64: toBase64(bytes), ...(lease && { lease }) } }],
    else: [{ get: { ...target, count_only: true } }],
  });
  if (succeeded) return;
  const isTaken = results.some((result) => 'get' in result && result.get.count > 0);
  throw new Error(
    isTaken
      ? `Not renamed: ${keyText(target)} already exists.`
      : 'Not renamed: the key has changed. Close it and open it again.',
  );
}
