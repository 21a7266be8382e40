/** Decides what a conflict tells the user, and how the user may resolve it. Contains no rendering. */
import { isLockKey } from '../keys/locks.js';
import { isRelease, needsReview } from './change.js';

/** @typedef {import('./change.js').Conflict} Conflict */
/** @typedef {{ label: string, base: import('./change.js').Base }} Choice repeats the change on this base */

/** @type {Record<import('../keys/locks.js').Role, { question: string, state: string }>} */
const releases = {
  holder: { question: 'Release this lock?', state: 'This key holds the lock.' },
  waiter: { question: 'Release this place in the queue?', state: 'This key waits for the lock, and does not hold it.' },
  registration: { question: 'Release this registration?', state: 'This key registers an endpoint.' },
  unknown: { question: 'Release this lock?', state: 'The console cannot tell whether this key holds the lock.' },
};

/** The question to ask if nothing has failed, and the change only needs a review. @param {Conflict} conflict */
export function questionOf({ change, base, endedLease }) {
  if (!needsReview(change) || endedLease !== null || base.value?.revision !== change.base.value?.revision) return null;
  return base.role === undefined
    ? `This value had lease ${base.lease}. Should it expire again?`
    : releases[base.role].question;
}

/** Why the change was not applied, as a phrase. @param {Conflict} conflict */
export function causeOf({ change, base, endedLease }) {
  if (base.value === null) {
    if (isRelease(change)) return 'this lock was already released';
    return endedLease === null ? 'the key has been deleted' : `lease ${endedLease} has ended`;
  }
  if (change.base.value === null) return 'a key with this name exists';
  if (base.role === undefined || base.value.revision !== change.base.value.revision)
    return `the key has changed, and is now at revision ${base.value.revision}`;
  return base.role === change.base.role ? "the lease's keys have changed" : "the lock's queue has changed";
}

/** The key's present state, with a change of its lease. @param {Conflict} conflict */
export function stateOf({ change, base: { value, lease, role }, endedLease }) {
  if (role !== undefined) return releases[role].state;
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
    return [{ label: base.role === undefined ? 'delete anyway' : 'release', base }];
  }
  const verb = base.value === null ? 'create' : 'overwrite';
  const what = change.kind === 'restore' ? `revision ${change.revision}` : 'my value';
  const renames = change.kind === 'save' && change.newName !== null && base.value !== null;
  const action = `${verb} with ${what}${renames ? ' and rename' : ''}`;
  const meant = change.base.lease;
  // No plain label hides a lease that a deleted key would regain, or that the user chose before a refusal.
  const isUndecided =
    needsReview(change) || (base.lease !== null && (base.value === null || change.base.isReviewed === true));
  if (base.lease === meant && !isUndecided) return [{ label: action, base }];
  const label = `${base.value === null ? verb : action} as a permanent key`;
  // A permanent key would block its lock forever.
  const permanent = isLockKey(change.key, base.lease ?? meant) ? [] : [{ label, base: { ...base, lease: null } }];
  if (base.lease === null) return permanent;
  return [
    ...(meant === null || isUndecided ? permanent : []),
    { label: `${action}, expiring with lease ${base.lease}`, base },
  ];
}

/**
 * @param {Conflict} conflict @param {Uint8Array | null} origin the value that the user started from
 * @returns {import('./difference.js').Comparison | null}
 */
export function comparisonOf({ change, base: { value } }, origin) {
  if (value === null) return null;
  if (change.kind !== 'delete') {
    const meant = change.kind === 'restore' ? `revision ${change.revision}` : 'my value';
    return { title: `stored (-) → ${meant} (+)`, older: value.bytes, newer: change.bytes, origin };
  }
  const seen = change.base.value;
  if (seen === null || seen.revision === value.revision) return null;
  return { title: 'the value that you saw (-) → stored (+)', older: seen.bytes, newer: value.bytes };
}
