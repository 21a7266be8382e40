import assert from 'node:assert/strict';
import test from 'node:test';
import type { AppliedEvent } from '../../engine/applied-batch.ts';
import { deleteEvent, putEvent, type Version } from '../../engine/layout/row-values.ts';
import { CountCache } from './count-cache.ts';

const ALL = { key: Buffer.from('a'), rangeEnd: Buffer.from('b') };

function versionOf(keyText: string, revision: number): Version {
  const numbers = { createRevision: revision, modRevision: revision, sub: 0, version: 1, lease: 0n };
  return { key: Buffer.from(keyText, 'latin1'), value: Buffer.alloc(0), valueBytes: 0, ...numbers };
}

function put(keyText: string, revision: number): AppliedEvent {
  return { event: putEvent(versionOf(keyText, revision), Buffer.alloc(0), null), keyText, previous: null };
}

function del(keyText: string, revision: number): AppliedEvent {
  const previous = versionOf(keyText, revision - 1);
  return { event: deleteEvent(previous, revision, 0), keyText, previous };
}

test('a cached count tracks created and deleted keys, including changes made during the count', () => {
  const counts = new CountCache(1);
  counts.changed([put('a1', 2), put('a2', 3), put('c', 4), del('a1', 5), put('a1', 6)]);
  counts.setNewest(ALL, 3, 2);
  assert.equal(counts.get(ALL, 6), 2);
  counts.changed([put('a3', 7), del('a2', 8), del('a3', 8)]);
  assert.deepEqual(
    [3, 4, 5, 6, 7, 8].map((revision) => counts.get(ALL, revision)),
    [2, 2, 1, 2, 3, 1],
  );
});

test('changes from before a restart are unknown', () => {
  const counts = new CountCache(50);
  counts.setNewest(ALL, 50, 7);
  counts.changed([put('a1', 51)]);
  assert.deepEqual(
    [49, 50, 51].map((revision) => counts.get(ALL, revision)),
    [null, 7, 8],
  );
});

test('large created or deleted keys are not retained for long', () => {
  const counts = new CountCache(1);
  counts.setNewest(ALL, 1, 0);
  for (let revision = 2; revision <= 40; revision += 1) counts.changed([put(`a${revision}`.padEnd(100_000), revision)]);
  const known = Array.from({ length: 40 }, (_, n) => counts.get(ALL, n + 1));
  assert.equal(known.at(-1), 39);
  const forgotten = known.filter((count) => count === null).length;
  assert.ok(forgotten >= 28, `${forgotten} counts were forgotten`);
  assert.deepEqual(
    known.slice(forgotten),
    known.slice(forgotten).map((_, n) => forgotten + n),
  );
  counts.changed([put('a'.padEnd(3_000_000), 41), del('a40'.padEnd(100_000), 42)]);
  assert.equal(counts.get(ALL, 42), 39);
});

test('ranges with very large bounds are not cached', () => {
  const counts = new CountCache(1);
  const long = { key: Buffer.alloc(1_000_000, 'a'), rangeEnd: Buffer.from('b') };
  counts.set(long, 7, 1);
  counts.setNewest(long, 7, 1);
  assert.equal(counts.get(long, 7), null);
  assert.equal(counts.get(long, 8), null);
});

test('a large delete leaves only the counts of past revisions, and a read from before it cannot add a current one', () => {
  const counts = new CountCache(1);
  counts.setNewest(ALL, 1, 7);
  counts.set(ALL, 1, 7);
  counts.forgetNewest(2);
  counts.setNewest(ALL, 1, 7);
  assert.deepEqual([counts.get(ALL, 1), counts.get(ALL, 2)], [7, null]);
});

test('many new keys in the batch of a large delete do not make earlier counts derivable', () => {
  const counts = new CountCache(1);
  counts.forgetNewest(5000);
  counts.changed(Array.from({ length: 2100 }, (_, n) => put(`c${n}`, 2 + n)));
  counts.setNewest(ALL, 5000, 6);
  assert.deepEqual([counts.get(ALL, 4999), counts.get(ALL, 5000)], [null, 6]);
});
