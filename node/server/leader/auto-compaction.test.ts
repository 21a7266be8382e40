import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CompactionPolicy } from '../api/options.ts';
import { AutoCompactor } from './auto-compaction.ts';

/** The compactions in the first 100 ms, as [time, revision], of a store that starts at 1000 and adds one per ms. */
function compactions(policy: CompactionPolicy): [number, number][] {
  const compactor = new AutoCompactor(policy);
  const made: [number, number][] = [];
  for (let nowMs = 0; nowMs <= 100; nowMs++) {
    compactor.tick(nowMs, 1000 + nowMs);
    const target = compactor.takeTarget(made.at(-1)?.[1] ?? 0);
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

test('the recorded times continue the schedule after a restart, and never shorten the retention', async () => {
  const compactor = new AutoCompactor({ kind: 'Periodic', retentionMs: 50, intervalMs: 20 });
  async function* times() {
    for (let timeMs = 0; timeMs <= 100; timeMs += 10) yield { revision: 1000 + timeMs, timeMs, wallMs: 0 };
  }
  await compactor.recall(times(), 100, 0);
  const targets = [0, 10, 20, 40].map((nowMs) => {
    compactor.tick(nowMs, 1100);
    return compactor.takeTarget(0);
  });
  assert.deepEqual(targets, [1050, null, 1070, 1090]);
});
