import assert from 'node:assert/strict';
import test from 'node:test';
import { isUnread, type Scan, scanConcurrently } from './concurrent-scans.ts';

/** Scans over ranges of consecutive numbers. Records the most items that were requested at once. */
function scansOf(lengths: readonly number[], itemBytes: number): { scans: Scan<number>[]; peak: { items: number } } {
  const peak = { items: 0 };
  let requested = 0;
  const scans = lengths.map(
    (length): Scan<number> => ({
      maxItems: 1000,
      itemBytes,
      async page(after = -1, limit) {
        requested += limit;
        peak.items = Math.max(peak.items, requested);
        await Promise.resolve();
        requested -= limit;
        const items = Array.from({ length: Math.min(limit, length - after - 1) }, (_, n) => after + 1 + n);
        return { items, isComplete: items.length < limit };
      },
    }),
  );
  return { scans, peak };
}

test('ranges of any length are listed, up to the limit of a scan', async () => {
  const lengths = Array.from({ length: 300 }, (_, n) => [0, 1, 8, 40, 999, 5000][n % 6]!);
  const listings = await scanConcurrently(scansOf(lengths, 1000).scans, { maxItems: 1e6, bytesOf: () => 1 });
  assert.deepEqual(
    listings.map(({ items, isComplete }) => [items.length, items.every((item, n) => item === n), isComplete]),
    lengths.map((length) => [Math.min(length, 1000), true, length < 1000]),
  );
});

test('a spent budget leaves the first ranges complete and the last ones unread', async () => {
  const { scans } = scansOf(Array(1000).fill(100), 1000);
  const listings = await scanConcurrently(scans, { maxItems: 10_000, bytesOf: () => 1 });
  assert.ok(listings.slice(0, 40).every(({ isComplete }) => isComplete));
  assert.ok(listings.slice(200).every(isUnread));
  assert.ok(listings.reduce((count, { items }) => count + items.length, 0) <= 15_000);
});

test('large items are read few at a time, and their memory is reported', async () => {
  const itemBytes = 100_000;
  const { scans, peak } = scansOf(Array(1000).fill(5), itemBytes);
  let retained = 0;
  const retain = (bytes: number): void => {
    retained += bytes;
  };
  await scanConcurrently(scans, { maxItems: 10_000, bytesOf: () => itemBytes, retain });
  assert.ok(peak.items * itemBytes <= 8 << 20, `${peak.items} items were requested at once`);
  assert.ok(retained >= 16 << 20 && retained <= 24 << 20, `${retained} bytes are held`);
});

test('one failed scan fails the call', async () => {
  const failing: Scan<number> = {
    maxItems: 10,
    itemBytes: 1,
    page: () => Promise.reject(new Error('the disk failed')),
  };
  const scans = [...scansOf([5, 5], 1).scans, failing];
  await assert.rejects(scanConcurrently(scans, { maxItems: 100, bytesOf: () => 1 }), /the disk failed/);
});
