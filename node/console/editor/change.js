/** The editor's writes. Each applies only if the key is still in the state that the user has seen. */
import { codeOf } from '../api/call.js';
import { deleteKey, readKey, readLease, revokeLease, transact, writeKey } from '../api/keys-api.js';
import { isLockKey } from '../keys/locks.js';
import { keyText, nameOf } from '../text/key-text.js';

/** @typedef {import('../text/key-text.js').KeyName} KeyName */
/** @typedef {import('../api/keys-api.js').Value} Value */
/** @typedef {import('../api/call.js').OnUnknown} OnUnknown */

/**
 * @typedef {object} Base
 * @property {Value | null} value the value that the change replaces, or null if the key must not exist
 * @property {string | null} lease the lease that a written key gets
 */
/**
 * @typedef {{ key: KeyName, base: Base } & (
 *   | { kind: 'save', bytes: Uint8Array<ArrayBuffer>, newName: KeyName | null }
 *   | { kind: 'restore', bytes: Uint8Array<ArrayBuffer>, revision: number }
 *   | { kind: 'delete' }
 * )} Change
 */
/**
 * @typedef {object} Conflict
 * @property {Change} change what the user meant to write
 * @property {Base} base the key's present state. Repeating the change on it overrides the conflict.
 * @property {string | null} endedLease the key's lease, if it has ended and a repeated change would not have one
 */
/**
 * @typedef {{ kind: 'written', value: Value }
 *   | { kind: 'deleted', revision: number, deleted: number }
 *   | { kind: 'revoked', lease: string }
 *   | { kind: 'conflict', conflict: Conflict }} Outcome
 */

/** @param {Change} change @param {OnUnknown} onUnknown @returns {Promise<Outcome>} */
export async function applyChange(change, onUnknown) {
  const outcome = await write(change, onUnknown).catch((error) => {
    if (codeOf(error) === 'precondition_failed' || codeOf(error) === 'lease_not_found') return null;
    throw error;
  });
  return outcome ?? { kind: 'conflict', conflict: await readConflict(change) };
}

/**
 * @param {Change} change
 * @param {OnUnknown} onUnknown
 * @returns {Promise<Outcome | null>} null if the key has changed
 */
async function write(change, onUnknown) {
  const { key, base } = change;
  const { lease } = base;
  if (change.kind === 'delete') {
    if (lease === null || !isLockKey(key, lease))
      return { kind: 'deleted', ...(await deleteKey(key, base.value?.revision ?? 0, onUnknown)) };
    // etcd's clients watch only the lease, and would keep acting as the holder if just the key were gone.
    await revokeLease(lease, onUnknown);
    return { kind: 'revoked', lease };
  }
  const { bytes } = change;
  const revision = await (change.kind === 'save' && change.newName !== null
    ? rename(key, base, change.newName, bytes, onUnknown)
    : writeKey(key, bytes, base.value?.revision ?? null, lease, onUnknown));
  return revision === null ? null : { kind: 'written', value: { bytes, revision, lease } };
}

/**
 * Deletes the source and creates the target in one transaction.
 * @param {KeyName} source @param {Base} base @param {KeyName} target never overwritten
 * @param {Uint8Array} bytes @param {OnUnknown} onUnknown
 * @returns {Promise<number | null>} the revision, or null if the source has changed
 */
async function rename(source, { value, lease }, target, bytes, onUnknown) {
  if (isLockKey(source, lease)) throw new Error('this key belongs to a lock, and its owner would lose it in a rename');
  if (isLockKey(target, lease)) throw new Error('a key that is named after its lease would act as a lock');
  const [from, to] = [nameOf(source), nameOf(target)];
  const txn = {
    if: [
      { ...from, mod_revision: value?.revision ?? 0 },
      { ...to, exists: false },
    ],
    then: [{ delete: from }, { put: { ...to, value_base64: bytes.toBase64(), ...(lease && { lease }) } }],
    else: [{ get: { ...to, count_only: true } }],
  };
  const { succeeded, results, revision } = await transact(txn, { onUnknown });
  if (succeeded) return revision;
  const isTaken = results.some((result) => 'get' in result && result.get.count > 0);
  if (isTaken) throw new Error(`${keyText(target)} already exists; enter another name`);
  return null;
}

/** @param {Change} change @returns {Promise<Conflict>} */
async function readConflict(change) {
  const value = await readKey(change.key);
  if (value !== null) return { change, base: { value, lease: value.lease }, endedLease: null };
  // A key that is created again keeps its lease, unless the user agrees to a permanent key.
  const { lease } = change.base;
  const endedLease = lease !== null && (await hasEnded(lease)) ? lease : null;
  return { change, base: { value, lease: endedLease === null ? lease : null }, endedLease };
}

/** @param {string} lease */
function hasEnded(lease) {
  return readLease(lease, null).then(
    () => false,
    (error) => codeOf(error) === 'lease_not_found',
  );
}
