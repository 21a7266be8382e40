/**
 * Stateless validation of commands. It runs before a command is proposed and again when it is applied, where every
 * member must reach the same result.
 */

import { NEWEST_FORMAT } from '../../formats/data-formats.ts';
import { MAX_PREFIX_BYTES } from '../cluster/prefix-quotas.ts';
import { findDuplicateWrite } from '../commands/duplicate-writes.ts';
import { failed } from '../commands/errors.ts';
import { DEFAULT_TXN_OPERATIONS, MAX_TXN_DEPTH, txnSize } from '../commands/txn-size.ts';
import type { Command, Compare, Failed, Increment, Put, Range, Replay, SetLimit, Txn } from '../commands/types.ts';
import type { Keys, LeaseId } from '../keys/types.ts';

export const MAX_LEASE_TTL_SECONDS = 9_000_000_000;
const MAX_LEASE_ID = 2n ** 63n - 1n;

/** Leaves half of the exact integers for later writes, restores and failovers. */
const MAX_RAISED_REVISION = 2 ** 52;

/**
 * Returns the reason why the command is invalid, or null if it is valid.
 *
 * @param format the cluster's format when the command is applied. Before that, the cluster can still adopt a newer one.
 */
export function validate(
  command: Command,
  maxTxnOperations: number = DEFAULT_TXN_OPERATIONS,
  format: number = NEWEST_FORMAT,
): Failed | null {
  switch (command.kind) {
    case 'Txn':
      return validateTxn(command, maxTxnOperations, format);
    case 'Put':
      return validatePut(command);
    case 'Increment':
      return validateIncrement(command);
    case 'DeleteRange':
      return validateKeys(command);
    case 'Range':
      return validateRange(command);
    case 'Compact':
      return isCount(command.revision) ? null : invalid('a revision must be a non-negative integer');
    case 'RaiseRevision':
      return isCount(command.revision) && command.revision <= MAX_RAISED_REVISION
        ? null
        : invalid(`the revision can be raised to at most ${MAX_RAISED_REVISION}`);
    case 'LeaseGrant':
      return validateGrant(command.id, command.ttlSeconds);
    case 'LeaseRevoke':
      return isLeaseId(command.id) ? null : invalid('a lease ID must be from 1 to 2^63 - 1');
    case 'RaiseFormat':
      return isCount(command.format) ? null : invalid('a format must be a non-negative integer');
    case 'NoteTime':
      return isCount(command.timeMs) && isCount(command.wallMs) ? null : invalid('times must be non-negative integers');
    case 'Replay':
      return validateReplay(command);
    case 'Follow':
      return command.revision === null || isCount(command.revision)
        ? null
        : invalid('a revision must be a non-negative integer');
    case 'SetLimit':
      return validateQuota(command);
    case 'LeaseExpire':
    case 'LeaseCheckpoint':
    case 'ChangeMembership':
    case 'ChangeAuth':
    case 'MarkCorrupt':
    case 'MarkOverQuota':
    case 'Replicate':
      return null;
  }
}

function validateTxn(txn: Txn, maxOperations: number, format: number): Failed | null {
  const invalidPart = validateTxnParts(txn, 0);
  if (invalidPart !== null) return invalidPart;
  if (txnSize(txn) > maxOperations)
    return invalid(`a transaction may have at most ${maxOperations} operations, including nested ones`);
  const duplicate = findDuplicateWrite(txn, format);
  return duplicate === null
    ? null
    : failed(
        'duplicate_key',
        `a transaction writes the key ${JSON.stringify(duplicate.toString())} twice in one branch`,
      );
}

function validateTxnParts(txn: Txn, depth: number): Failed | null {
  if (depth > MAX_TXN_DEPTH) return invalid(`transactions may be nested at most ${MAX_TXN_DEPTH} levels deep`);
  for (const compare of txn.compares) {
    const invalidCompare = validateCompare(compare);
    if (invalidCompare !== null) return invalidCompare;
  }
  for (const branch of [txn.success, txn.failure]) {
    for (const operation of branch) {
      const invalidOperation = operation.kind === 'Txn' ? validateTxnParts(operation, depth + 1) : validate(operation);
      if (invalidOperation !== null) return invalidOperation;
    }
  }
  return null;
}

function validatePut(put: Put): Failed | null {
  if (put.key.length === 0) return noKey();
  const { lease } = put;
  return lease === 0n || lease === 'Keep' || isLeaseId(lease) ? null : invalid('a lease ID must be from 1 to 2^63 - 1');
}

function validateIncrement({ key, by, max, expiry }: Increment): Failed | null {
  if (key.length === 0) return noKey();
  if (!Number.isSafeInteger(by) || !Number.isSafeInteger(max ?? 0))
    return invalid('an increment and its maximum must be integers within ±(2^53 - 1)');
  return expiry && validateGrant(expiry.id, expiry.ttlSeconds);
}

function validateRange(range: Range): Failed | null {
  const counts = [range.revision, range.minModRevision, range.minCreateRevision];
  if (!counts.every(isCount)) return invalid('revisions must be non-negative integers');
  const limits = [range.limit, range.maxModRevision, range.maxCreateRevision];
  if (!limits.every((limit) => limit === null || (isCount(limit) && limit > 0))) {
    return invalid('the limit and upper bounds must be positive integers');
  }
  return validateKeys(range);
}

function validateCompare(compare: Compare): Failed | null {
  if (compare.target !== 'Value' && compare.target !== 'Lease' && !isCount(compare.number)) {
    return invalid('a comparison requires a non-negative integer');
  }
  if (compare.target === 'Lease' && compare.lease < 0n) return invalid('a comparison requires a non-negative lease ID');
  return validateKeys(compare);
}

function validateReplay({ previous, revision, compactedRevision, events, leases, endedLeases }: Replay): Failed | null {
  if (![previous, revision, compactedRevision].every(isCount) || previous > revision) {
    return invalid('replayed revisions must be increasing integers');
  }
  for (const { item } of events) {
    if (item.key.length === 0) return noKey();
    if (item.createRevision > revision)
      return invalid("a key's create revision cannot be later than its modification revision");
  }
  for (const { id, ttlSeconds } of leases) {
    const invalidLease = validateGrant(id, ttlSeconds);
    if (invalidLease !== null) return invalidLease;
  }
  return endedLeases.every(isLeaseId) ? null : invalid('a lease ID must be from 1 to 2^63 - 1');
}

function validateGrant(id: LeaseId, ttlSeconds: number): Failed | null {
  if (!isLeaseId(id)) return invalid('a lease ID must be from 1 to 2^63 - 1');
  if (isCount(ttlSeconds) && ttlSeconds >= 1 && ttlSeconds <= MAX_LEASE_TTL_SECONDS) return null;
  return invalid(`a lease TTL must be from 1 to ${MAX_LEASE_TTL_SECONDS} seconds`);
}

function validateQuota({ prefix, keys, bytes, writesPerSecond }: SetLimit): Failed | null {
  if (prefix.length === 0 || prefix.length > MAX_PREFIX_BYTES)
    return invalid(`the prefix of a quota must have 1 to ${MAX_PREFIX_BYTES} bytes`);
  const limits = [keys, bytes, writesPerSecond];
  return limits.every((limit) => limit === null || (isCount(limit) && limit > 0))
    ? null
    : invalid('limits must be positive integers');
}

function validateKeys(keys: Keys): Failed | null {
  if (keys.key.length === 0) return noKey();
  return keys.rangeEnd?.length === 0
    ? invalid('the range end must not be empty: use a single zero byte for a range without an end')
    : null;
}

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}

function isLeaseId(id: LeaseId): boolean {
  return id > 0n && id <= MAX_LEASE_ID;
}

function noKey(): Failed {
  return invalid('a key must have at least one byte');
}

function invalid(message: string): Failed {
  return failed('invalid_request', message);
}
