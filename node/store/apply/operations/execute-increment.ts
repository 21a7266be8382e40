/**
 * Validates and executes increments. Their failures are stored under idempotency keys, so rewording one requires a new
 * data format (batch/idempotency.ts).
 */

import { countAfter, MAX_COUNTER_BYTES, parseCounter } from '../../commands/counter.ts';
import { failed } from '../../commands/errors.ts';
import type { Failed, Increment, IncrementResult } from '../../commands/types.ts';
import type { Version } from '../../engine/layout/row-values.ts';
import type { ReadSet } from '../batch/read-set.ts';
import type { WriteBatch } from '../batch/write-batch.ts';

const MAX_QUOTED_KEY_BYTES = 200;

export function executeIncrement(
  batch: WriteBatch,
  increment: Increment,
): IncrementResult | Failed | Promise<IncrementResult | Failed> {
  const refusal = refuseIncrement(batch, increment);
  if (refusal instanceof Promise) return refusal.then((settled) => settled ?? runIncrement(batch, increment));
  return refusal ?? runIncrement(batch, increment);
}

/** Loads the counter if necessary. No earlier operation of a valid transaction can write its key. */
export function refuseIncrement(readSet: ReadSet, increment: Increment): Failed | null | Promise<Failed | null> {
  const { key, by } = increment;
  const version = readSet.version(key);
  if (version?.value === null && version.valueBytes <= MAX_COUNTER_BYTES)
    return readSet.loadValues([key]).then(() => refuseIncrement(readSet, increment));
  const count = countOf(version);
  if (count === null) {
    return failed(
      'not_a_counter',
      `cannot increment the key ${quoted(key)}, because its value is not a decimal integer within ±(2^53 - 1): ` +
        'put a value such as 0, without white space or leading zeros, or delete the key',
    );
  }
  if (Number.isSafeInteger(countAfter(count, increment).value)) return null;
  return failed(
    'counter_overflow',
    `cannot add ${by} to the key ${quoted(key)}, which is ${count}, because the result would be beyond ±(2^53 - 1): ` +
      'reset the counter',
  );
}

/** Call only if `refuseIncrement` has accepted the increment. */
export function runIncrement(batch: WriteBatch, increment: Increment): IncrementResult {
  const { key, expiry } = increment;
  const previous = batch.version(key);
  const { value, isLimited } = countAfter(countOf(previous)!, increment);
  let lease = previous?.lease ?? 0n;
  // A counter that is stuck at its maximum must expire too. A missing key stays missing.
  const startsToExpire = expiry !== null && lease === 0n && (previous !== null || !isLimited);
  if (startsToExpire) {
    const { id, ttlSeconds } = expiry;
    if (batch.leases.get(id) === null)
      batch.leases.set({ id, ttlSeconds, remainingSeconds: ttlSeconds, epoch: batch.entryIndex });
    lease = id;
  }
  if (startsToExpire || !isLimited) batch.put(key, Buffer.from(String(value), 'latin1'), lease);
  return { kind: 'Increment', revision: batch.readRevision, value, isLimited, lease };
}

/** Null if the value is not a counter. A value that is still not loaded is too long to be one. */
function countOf(version: Version | null): number | null {
  if (version === null) return 0;
  return version.value === null ? null : parseCounter(version.value);
}

function quoted(key: Buffer): string {
  return JSON.stringify(key.toString('utf8', 0, MAX_QUOTED_KEY_BYTES));
}
