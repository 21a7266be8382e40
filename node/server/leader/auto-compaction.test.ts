import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AutoCompactor, type CompactionPolicy } from './auto-compaction.ts';

/** The compactions in the first 100 ms, as [time, revision], of a store that starts at 1000 and adds one per ms. */
function compactions(policy: CompactionPolicy): [number, number][] {
  const compactor = new AutoCompactor(policy);
  const made: [number, number][] = [];
  for (let nowMs = 0; nowMs <= 100; nowMs++) {
    const target = compactor.tick(nowMs, 1000 + nowMs, made.at(-1)?.[1] ?? 0);
    if (target !== null) made.push([nowMs, target]);
  }
  return made;
}

test('nothing is compacted unless a policy asks for it', () => {
  assert.deepEqual(compactions({ kind: 'Off' }), []);
});

test('periodic mode keeps the whole retention period, and compacts once per interval', () => {
  assert.deepEqual(compactions({ kind: 'Periodic', retentionMs: 50, intervalMs: 50 }), [
    [50, 1000],
    [100, 1050],
  ]);
  assert.deepEqual(compactions({ kind: 'Periodic', retentionMs: 70, intervalMs: 20 }), [
    [80, 1000],
    [100, 1020],
  ]);
});

test('revision mode keeps the last revisions, and waits until there are more', () => {
  assert.deepEqual(compactions({ kind: 'Revision', revisions: 10, intervalMs: 40 }), [
    [40, 1030],
    [80, 1070],
  ]);
  assert.deepEqual(compactions({ kind: 'Revision', revisions: 1050, intervalMs: 40 }), [[80, 30]]);
});
