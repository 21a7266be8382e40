/** Saves a key under a new name. One transaction deletes the old key, and attaches the new one to the same lease. */

import { Refusal, transact } from '../api/keys-api.js';
import { isLockKey } from '../keys/locks.js';
import { toBase64 } from '../text/bytes-text.js';
import { keyText, nameOf } from '../text/key-text.js';

/**
 * @param {import('../text/key-text.js').KeyName} source
 * @param {import('../api/keys-api.js').Value | null} known the source as the user last saw it, or null if it did not exist
 * @param {import('../text/key-text.js').KeyName} target never overwritten
 * @param {Uint8Array} bytes the target's value
 * @throws {Refusal} `precondition_failed` if the source has changed, like a conditional put
 */
export async function renameKey(source, known, target, bytes) {
  const lease = known?.lease;
  if (isLockKey(source, lease))
    throw new Error('Not renamed: this key belongs to a lock, and its owner would lose it.');
  if (isLockKey(target, lease))
    throw new Error('Not renamed: a key that is named after its lease would act as a lock.');
  const [from, to] = [nameOf(source), nameOf(target)];
  const { succeeded, results } = await transact({
    if: [
      { ...from, mod_revision: known?.revision ?? 0 },
      { ...to, exists: false },
    ],
    then: [{ delete: from }, { put: { ...to, value_base64: toBase64(bytes), ...(lease && { lease }) } }],
    else: [{ get: { ...to, count_only: true } }],
  });
  if (succeeded) return;
  const isTaken = results.some((result) => 'get' in result && result.get.count > 0);
  if (isTaken) throw new Error(`Not saved: ${keyText(target)} already exists. Enter another name.`);
  throw new Refusal({ code: 'precondition_failed', message: 'the key has changed' });
}
