import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newestOf, outdated, withId } from './choose.ts';
import { compared, readBack } from './testing/records.ts';

const records = [
  compared({ revision: 10 }),
  compared({ revision: 20 }),
  readBack({ revision: 30 }),
  readBack({ revision: 40 }),
];

test('selects the newest backup', () => {
  assert.equal(newestOf(records).revision, 40);
  assert.throws(() => newestOf([]), /no backups found/);
});

test('finds a backup by its ID', () => {
  assert.equal(withId(records, records[1]!.id).revision, 20);
  assert.throws(() => withId(records, '20'), /backup 20 not found/);
});

test('keeps the newest backups, and the newest that was compared', () => {
  const revisions = (keep: number): number[] => outdated(records, keep).map(({ revision }) => revision);
  assert.deepEqual(revisions(1), [10, 30]);
  assert.deepEqual(revisions(3), [10]);
  assert.deepEqual(revisions(9), []);
  assert.deepEqual(outdated([records[0]!], 1), []);
});
