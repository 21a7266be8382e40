import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findDoubtful, summarizeNamed } from './named-backups.ts';
import { RecordUnreadable } from './record.ts';

const day = (number: number): string => new Date(Date.UTC(2026, 0, number)).toISOString();
const recordsOf = (cluster_id: string, ...days: number[]) =>
  days.map((number) => ({ cluster_id, taken_at: day(number) }));

test('the cluster with the newest backup comes first, and a successor does not overlap', () => {
  assert.deepEqual(summarizeNamed([...recordsOf('a', 2, 1), ...recordsOf('b', 3, 4)]), {
    clusters: [
      { cluster_id: 'b', from: day(3), until: day(4) },
      { cluster_id: 'a', from: day(1), until: day(2) },
    ],
    overlap: false,
  });
  assert.deepEqual(summarizeNamed([]), { clusters: [], overlap: false });
});

test('two clusters overlap if one has a backup between those of the other', () => {
  assert.ok(summarizeNamed([...recordsOf('a', 1, 3), ...recordsOf('b', 2, 4)]).overlap);
  assert.ok(summarizeNamed([...recordsOf('a', 1, 9), ...recordsOf('b', 2), ...recordsOf('c', 10)]).overlap);
});

test('the report of many clusters fits a termination message, and still notices an overlap of unlisted ones', () => {
  const many = Array.from({ length: 500 }, (_, index) => recordsOf(String(index).padStart(16, '0'), 10 + index));
  const summary = summarizeNamed([...many.flat(), ...recordsOf('a', 1, 3), ...recordsOf('b', 2)]);
  assert.ok(summary.overlap && JSON.stringify(summary).length < 4096);
});

/** A cluster ID's directory. `readable` maps the day of each record to the RaftCluster that it names. */
const stored = (readable: Record<number, string | null>, ...unreadableDays: number[]) => ({
  records: Object.entries(readable).map(([number, name]) => ({
    taken_at: day(Number(number)),
    ...(name !== null && { raft_cluster: name }),
  })),
  unreadable: unreadableDays.map((number) => ({
    id: `day ${number}`,
    revision: number,
    takenAt: new Date(day(number)),
    error: new RecordUnreadable('unreadable'),
  })),
});
const doubtsOf = (...clusters: ReturnType<typeof stored>[]) => findDoubtful(clusters, 'own').map(({ id }) => id);

test('an unreadable record counts if the name has no readable backup, or only older ones', () => {
  assert.deepEqual(doubtsOf(stored({}, 1, 2)), ['day 2', 'day 1']);
  assert.deepEqual(doubtsOf(stored({ 2: 'own' }, 1, 3)), ['day 3']);
  assert.deepEqual(doubtsOf(stored({ 2: 'own' }), stored({}, 3)), ['day 3']);
  assert.deepEqual(doubtsOf(stored({ 2: 'own' }, 2)), ['day 2']);
  assert.deepEqual(doubtsOf(stored({ 5: null }, 1)), ['day 1']);
});

test('a lifecycle rule that archives older records causes no doubt, also in a shared prefix', () => {
  assert.deepEqual(doubtsOf(stored({}, 1), stored({ 3: 'own' }, 2)), []);
  assert.deepEqual(doubtsOf(stored({ 3: 'other', 4: null }, 1, 2)), []);
});

test('a record is not attributed to another RaftCluster if its cluster ID may have changed hands', () => {
  assert.deepEqual(doubtsOf(stored({ 1: 'other' }, 2)), ['day 2']);
  assert.deepEqual(doubtsOf(stored({ 1: 'own', 3: 'other' }, 2)), ['day 2']);
});
