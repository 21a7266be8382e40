/**
 * The editor's writes. Each carries its base, the state that the user has seen, and applies only if the store still has
 * that state. Otherwise, it changes nothing, and returns the present state as a conflict.
 */
import { codeOf } from '../api/call.js';
import { deleteKey, readKey, readLease, readLeaseKeys, revokeLease, transact, writeKey } from '../api/keys-api.js';
import { isLockKey, readRole } from '../keys/locks.js';
import { keyText, nameOf } from '../text/key-text.js';

/** @typedef {import('../text/key-text.js').KeyName} KeyName */
/** @typedef {import('../api/keys-api.js').Value} Value */
/** @typedef {import('../api/call.js').OnUnknown} OnUnknown */

/**
 * @typedef {object} Base
 * @property {Value | null} value the value that the change replaces, or null if the key must not exist
 * @property {string | null} lease the lease that a written key gets
 * @property {KeyName[]} [leaseKeys] all keys that revoking the lease deletes. Only the delete of a lock's key has them.
 * @property {import('../keys/locks.js').Role} [role] what that key is to its lock
 * @property {true} [isReviewed] the user has chosen this base in the conflict panel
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
 * @property {Base} base the present state
 * @property {string | null} endedLease the key's lease, if it has ended and a repeated change would not have one
 */
/**
 * @typedef {{ kind: 'written', value: Value }
 *   | { kind: 'deleted', revision: number, deleted: number }
 *   | { kind: 'revoked', lease: string, deleted: number }
 *   | { kind: 'conflict', conflict: Conflict }} Outcome
 */

/** Whether the change deletes the key of a lock, which revokes its lease. @param {Change} change */
export function isRelease({ kind, key, base }) {
  return kind === 'delete' && isLockKey(key, base.lease);
}

/**
 * Whether the change has an effect on a lease that the user has not chosen: it revokes one, or it makes a restored key
 * expire. Such a change returns a conflict even if the key is unchanged.
 * @param {Change} change
 */
export function needsReview(change) {
  const { value, lease, isReviewed } = change.base;
  return !isReviewed && (isRelease(change) || (change.kind === 'restore' && value === null && lease !== null));
}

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
 * @returns {Promise<Outcome | null>} null if the user must decide
 */
async function write(change, onUnknown) {
  if (needsReview(change)) return null;
  const { key, base } = change;
  const { lease } = base;
  if (change.kind === 'delete') {
    if (lease === null || !isRelease(change))
      return { kind: 'deleted', ...(await deleteKey(key, base.value?.revision ?? 0, onUnknown)) };
    return release(change, lease);
  }
  const { bytes } = change;
  const revision = await (change.kind === 'save' && change.newName !== null
    ? rename(key, base, change.newName, bytes, onUnknown)
    : writeKey(key, bytes, base.value?.revision ?? null, lease, onUnknown));
  return revision === null ? null : { kind: 'written', value: { bytes, revision, lease } };
}

/**
 * Revokes the lease of a lock's key. etcd's clients watch only the lease, and would keep acting as the holder if just
 * the key were gone. A revocation has no condition, so the base is compared here, which leaves a short race.
 * @param {Change} change @param {string} lease
 * @returns {Promise<Outcome>}
 */
async function release(change, lease) {
  const conflict = await readConflict(change);
  const { value, leaseKeys, role } = conflict.base;
  const isAsShown =
    value?.revision === change.base.value?.revision &&
    role === change.base.role &&
    JSON.stringify(leaseKeys) === JSON.stringify(change.base.leaseKeys);
  if (leaseKeys === undefined || !isAsShown) return { kind: 'conflict', conflict };
  await revokeLease(lease);
  return { kind: 'revoked', lease, deleted: leaseKeys.length };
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
  if (value !== null) {
    const { lease } = value;
    const revokes = change.kind === 'delete' && lease !== null && isLockKey(change.key, lease);
    const lock = revokes && { leaseKeys: await readLeaseKeys(lease), role: await readRole(change.key, value) };
    return { change, base: { value, lease, ...lock }, endedLease: null };
  }
  // A key that is created again may keep its lease, if the user chooses that.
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
