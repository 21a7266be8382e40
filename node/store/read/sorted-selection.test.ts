import assert from 'node:assert/strict';
import test from 'node:test';
import { CurrentSource } from '../engine/sources/row-source.ts';
import { put, range, StoreUnderTest } from '../testing/store-under-test.ts';
import type { KeyValue, Range, SortTarget, Txn } from '../types.ts';
import { visitSelected } from './sorted-selection.ts';

const KEYS = 6000;
const txn = (...success: Txn['success']): Txn => ({ kind: 'Txn', compares: [], success, failure: [] });
const ORDERS: Partial<Record<SortTarget, (a: KeyValue, b: KeyValue) => number>> = {
  Create: (a, b) => a.createRevision - b.createRevision,
  Value: (a, b) => a.value.compare(b.value),
};

// Enough keys for several runs, with many ties, and with values on both sides of the inline limit.
const subject = await StoreUnderTest.create({ maxQueuedBytesPerWatch: 1 });
const puts = Array.from({ length: KEYS }, (_, n) => put(`k${(n * 7919) % KEYS}`, `${n % 37}`.repeat(n % 9 ? 1 : 600)));
await subject.applyAll(Array.from({ length: KEYS / 100 }, (_, n) => txn(...puts.slice(100 * n, 100 * n + 100))));

test('large sorted reads in a write match a stable sort, including the keys that it has just put', async () => {
  for (const target of ['Create', 'Value'] as const) {
    for (const [limit, descending, keysOnly] of [
      [null, false, true],
      [1, true, false],
      [2500, true, false],
    ] as const) {
      const read = range('k', 'l', { sort: { target, descending }, limit, keysOnly });
      const result = await subject.apply(txn(put('k1', '5'.repeat(2000)), read));
      const { items, revision } = await subject.store.reads.range(range('k', 'l'));
      const expected = items
        .toSorted((a, b) => (descending ? -1 : 1) * ORDERS[target]!(a, b))
        .slice(0, limit ?? KEYS)
        .map((item) => (keysOnly ? { ...item, value: Buffer.alloc(0) } : item));
      assert.ok(result.kind === 'Txn');
      assert.deepEqual(result.results[1], {
        kind: 'Range',
        revision,
        items: expected,
        count: KEYS,
        more: limit !== null,
      });
    }
  }
});

test('a sorted read holds only the candidates within its limits', async () => {
  for (const limits of [{ limit: 1 }, { maxBytes: 1 }] satisfies Partial<Range>[]) {
    let [heldBytes, peakBytes, selected] = [0, 0, 0];
    const retain = (bytes: number): void => {
      heldBytes += bytes;
      peakBytes = Math.max(peakBytes, heldBytes);
    };
    const source = new CurrentSource({ ...subject.engine.snapshot(), retain }, KEYS, []);
    const read = range('k', 'l', { sort: { target: 'Value', descending: true }, ...limits });
    await visitSelected(source, read, ({ length }) => {
      selected += length;
    });
    assert.deepEqual([selected, heldBytes], [1, 0]);
    assert.ok(peakBytes > 0 && peakBytes < 1.2 * 2 ** 20, `${peakBytes}`);
  }
});
