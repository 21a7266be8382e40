import assert from 'node:assert/strict';
import { test } from 'node:test';
import { summarizeNamed } from './named-backups.ts';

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
