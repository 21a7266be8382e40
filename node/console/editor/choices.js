/** Decides what a conflict tells the user, and how the user may resolve it. Contains no rendering. */
import { isLockKey } from '../keys/locks.js';

/** @typedef {import('./change.js').Conflict} Conflict */
/** @typedef {{ label: string, base: import('./change.js').Base }} Choice repeats the change on this base */

/** Why the change was not applied, as a phrase. @param {Conflict} conflict */
export function causeOf({ change, base, endedLease }) {
  if (base.value === null) {
    if (change.kind === 'delete' && isLockKey(change.key, change.base.lease)) return 'this lock was already released';
    return endedLease === null ? 'the key has been deleted' : `lease ${endedLease} has ended`;
  }
  if (change.base.value === null) return 'a key with this name exists';
  if (base.leaseKeys === undefined || base.value.revision !== change.base.value.revision) return 'the key has changed';
  return change.base.leaseKeys === undefined ? 'confirm that its lease ends too' : "the lease's keys have changed";
}

/** The key's present state, with a change of its lease. @param {Conflict} conflict */
export function stateOf({ change, base: { value, lease }, endedLease }) {
  if (value === null)
    return `This key no longer exists${endedLease === null ? '' : `, and its lease ${endedLease} has ended`}.`;
  const state = `The key has a value from revision ${value.revision}.`;
  if (lease === change.base.lease) return state;
  return `${state} ${lease === null ? 'It is now permanent.' : `It now expires with lease ${lease}.`}`;
}

/**
 * A label names the lease whenever it is not the one that the user meant to write. A permanent key stays permanent,
 * unless the user picks the lease.
 * @param {Conflict} conflict @returns {Choice[]}
 */
export function choicesOf({ change, base }) {
  if (change.kind === 'delete') {
    if (base.value === null) return [];
    return [{ label: base.leaseKeys === undefined ? 'delete anyway' : 'revoke the lease', base }];
  }
  const verb = base.value === null ? 'create' : 'overwrite';
  const what = change.kind === 'restore' ? `revision ${change.revision}` : 'my value';
  const renames = change.kind === 'save' && change.newName !== null && base.value !== null;
  const action = `${verb} with ${what}${renames ? ' and rename' : ''}`;
  const meant = change.base.lease;
  if (base.lease === meant) return [{ label: action, base }];
  const label = `${base.value === null ? verb : action} as a permanent key`;
  // A permanent key would block its lock forever.
  const permanent = isLockKey(change.key, base.lease ?? meant) ? [] : [{ label, base: { ...base, lease: null } }];
  if (base.lease === null) return permanent;
  return [...(meant === null ? permanent : []), { label: `${action}, expiring with lease ${base.lease}`, base }];
}

/** @param {Conflict} conflict @returns {import('./difference.js').Comparison | null} */
export function comparisonOf({ change, base: { value } }) {
  if (value === null) return null;
  if (change.kind !== 'delete') {
    const meant = change.kind === 'restore' ? `revision ${change.revision}` : 'my value';
    return { title: `stored (-) → ${meant} (+)`, older: value.bytes, newer: change.bytes };
  }
  const seen = change.base.value;
  if (seen === null || seen.revision === value.revision) return null;
  return { title: 'the value that you saw (-) → stored (+)', older: seen.bytes, newer: value.bytes };
}
