import assert from 'node:assert/strict';
import test from 'node:test';
import { collectGarbage } from '../../../test/harness/collect-garbage.ts';
import { Mutex } from '../mutex.ts';
import { bootstrappedEngine, span } from '../testing/store-under-test.ts';
import { BlockCounts } from './block-counts.ts';
import { readMeta } from './meta.ts';
import { RangeTombstones, rangeTombstoneOf } from './range-tombstones.ts';
import { WriteBuffer } from './write-buffer.ts';

test('the counts of a finished range tombstone, which can take megabytes, are released', async () => {
  const engine = await bootstrappedEngine();
  const { applied } = await readMeta(engine);
  const tombstones = await RangeTombstones.load(engine, new WriteBuffer(engine, new Mutex(), applied));
  const counts = new WeakRef(begin(tombstones));
  await tombstones.settle();
  assert.equal(tombstones.isGone(Buffer.from('b'), 1, 2), true);
  for (let n = 0; n < 3; n += 1) {
    await new Promise(setImmediate);
    collectGarbage();
  }
  assert.equal(counts.deref(), undefined);
});

/** Creates a range tombstone. This is a separate function, so that no other reference survives it. */
function begin(tombstones: RangeTombstones): object {
  const all = new BlockCounts([{ from: '', count: 0, last: null }]);
  const tombstone = rangeTombstoneOf(span('a', 'c'), { revision: 2, sub: 0 }, all);
  tombstones.begin([tombstone]);
  return tombstone.counts;
}

test('a put into a deleted range waits for one step, however many snapshots wait for the range', async (t) => {
  const engine = await bootstrappedEngine();
  const { applied } = await readMeta(engine);
  const tombstones = await RangeTombstones.load(engine, new WriteBuffer(engine, new Mutex(), applied));
  begin(tombstones);
  const scanned = Promise.withResolvers<[]>();
  t.mock.method(engine, 'scan', () => scanned.promise);
  const step = t.mock.method(tombstones, 'step');
  const settled = Array.from({ length: 10 }, () => tombstones.settle());
  await new Promise(setImmediate);
  assert.equal(step.mock.callCount(), 1);
  scanned.resolve([]);
  await Promise.all([tombstones.splitAround(Buffer.from('b'), 1), ...settled]);
  assert.equal(tombstones.isEmpty, true);
});
