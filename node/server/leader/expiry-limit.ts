/**
 * Decides how many leases one `LeaseExpire` entry ends. Writes and linearizable reads wait until the entry has deleted
 * all keys of its leases, and the leader does not know their number in advance. A burst of expiries therefore starts
 * with a few leases, and each entry is sized by the previous one.
 *
 * The measure is keys and not time. On a busy or distant cluster every entry is slow, and smaller ones would only
 * lower the expiry rate.
 */

export const FIRST_EXPIRY_LIMIT = 4;
const MAX_EXPIRY_LIMIT = 100;
const MAX_GROWTH_FACTOR = 5;
/** Deleting this many keys takes tens of milliseconds. */
const TARGET_KEYS_PER_ENTRY = 1000;

/** The maximum number of leases in the next entry, given the leases and keys of the previous one. */
export function nextExpiryLimit(leaseCount: number, keyCount: number): number {
  const factor = Math.min(MAX_GROWTH_FACTOR, TARGET_KEYS_PER_ENTRY / keyCount);
  return Math.max(1, Math.min(MAX_EXPIRY_LIMIT, Math.floor(leaseCount * factor)));
}
