import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { PendingReads } from './pending-reads.ts';

const RETRY_AFTER_MS = 100;
const noLeader = (): RequestError => new RequestError('no_leader', 'none');
const notApplied = (): RequestError => new RequestError('not_ready', 'behind');

/** Resolves to 'ready', or to the error code of a rejected read. */
const outcomeOf = (read: Promise<void>): Promise<string> =>
  read.then(
    () => 'ready',
    (error: RequestError) => error.code,
  );

async function isWaiting(outcome: Promise<string>): Promise<boolean> {
  return (await Promise.race([outcome, Promise.resolve('waiting')])) === 'waiting';
}

test('all reads of an iteration share one round and complete when its index is applied', async () => {
  const reads = new PendingReads(RETRY_AFTER_MS);
  const first = outcomeOf(reads.wait(1000, true));
  const second = outcomeOf(reads.wait(1000, true));
  const id = reads.startRound(0);
  assert.equal(reads.startRound(0), 0);
  reads.confirmed(id, 5, 4);
  assert.equal(await isWaiting(first), true);
  reads.completeThrough(5);
  assert.deepEqual(await Promise.all([first, second]), ['ready', 'ready']);
});

test('a read does not join a round that was already requested', async () => {
  const reads = new PendingReads(RETRY_AFTER_MS);
  void reads.wait(1000, true);
  const id = reads.startRound(0);
  const late = outcomeOf(reads.wait(1000, true));
  reads.confirmed(id, 5, 5);
  assert.equal(await isWaiting(late), true);
  assert.notEqual(reads.startRound(0), 0);
});

test('a dropped round is retried under a new ID', async () => {
  const reads = new PendingReads(RETRY_AFTER_MS);
  const read = outcomeOf(reads.wait(10_000, true));
  const first = reads.startRound(0);
  reads.dropped(first);
  const second = reads.startRound(0);
  reads.confirmed(first, 1, 1);
  assert.equal(reads.count, 1);
  reads.confirmed(second, 1, 1);
  assert.equal(await read, 'ready');
});

test('an unanswered round is requested again, and a late confirmation completes only its own reads', async () => {
  const reads = new PendingReads(RETRY_AFTER_MS);
  const read = outcomeOf(reads.wait(10_000, true));
  const id = reads.startRound(0);
  void reads.wait(10_000, true);
  assert.deepEqual(reads.retryOverdue(RETRY_AFTER_MS), []);
  reads.expire(RETRY_AFTER_MS + 1, noLeader, notApplied);
  assert.deepEqual(reads.retryOverdue(RETRY_AFTER_MS + 1), [id]);
  assert.deepEqual(reads.retryOverdue(RETRY_AFTER_MS + 2), []);
  reads.startRound(RETRY_AFTER_MS + 2);
  reads.confirmed(id, 1, 1);
  assert.equal(reads.count, 1);
  assert.equal(await read, 'ready');
});

test('a read is rejected at its deadline in every stage', async () => {
  const reads = new PendingReads(RETRY_AFTER_MS);
  const unapplied = outcomeOf(reads.wait(50, true));
  reads.confirmed(reads.startRound(0), 9, 1);
  const asked = outcomeOf(reads.wait(50, true));
  reads.startRound(0);
  const arrived = outcomeOf(reads.wait(50, true));
  reads.expire(50, noLeader, notApplied);
  assert.deepEqual(await Promise.all([unapplied, asked, arrived]), ['not_ready', 'no_leader', 'no_leader']);
  assert.equal(reads.count, 0);
});

test('only reads that must not be forwarded are rejected on a follower', async () => {
  const reads = new PendingReads(RETRY_AFTER_MS);
  const insists = outcomeOf(reads.wait(1000, false));
  void reads.wait(1000, true);
  reads.rejectUnforwardable(() => new RequestError('not_leader', 'elsewhere'));
  assert.equal(await insists, 'not_leader');
  assert.equal(reads.count, 1);
});

test('a grace period covers a slow apply, but not a missing quorum', async () => {
  const reads = new PendingReads(RETRY_AFTER_MS);
  const confirmed = outcomeOf(reads.wait(50, true, 1000));
  reads.confirmed(reads.startRound(0), 7, 6);
  const unconfirmed = outcomeOf(reads.wait(50, true, 1000));
  reads.expire(60, noLeader, notApplied);
  assert.equal(await unconfirmed, 'no_leader');
  assert.ok(await isWaiting(confirmed));
  reads.expire(1050, noLeader, notApplied);
  assert.equal(await confirmed, 'not_ready');
});
