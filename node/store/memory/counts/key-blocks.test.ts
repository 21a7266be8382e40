import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../../test/fast-check.ts';
import { RemovalCounts } from '../../engine/large-deletes/removal-counts.ts';
import { blocksTable } from '../../engine/layout/row-keys.ts';
import { isInSpan, textSpan } from '../../keys/text-span.ts';
import { Store } from '../../store.ts';
import { anyKeys, keyCommands } from '../../testing/arbitraries.ts';
import { del, put, range, StoreUnderTest, span, UNCACHED_OPTIONS } from '../../testing/store-under-test.ts';
import type { Command, Keys } from '../../types.ts';
import { KeyBlocks } from './key-blocks.ts';

const ALL = span('\0', '\0');

/** Counts keys with a transaction through the log, which bypasses the read caches. */
async function countOf(subject: StoreUnderTest, { key, rangeEnd }: Keys): Promise<number> {
  const count = { ...range(''), key, rangeEnd, countOnly: true };
  const result = await subject.apply({ kind: 'Txn', compares: [], success: [count], failure: [] });
  assert.ok(result.kind === 'Txn' && result.results[0]?.kind === 'Range');
  return result.results[0].count;
}

type Step =
  | { readonly kind: 'Apply'; readonly commands: readonly Command[] }
  | { readonly kind: 'Learn' | 'Write' | 'Restart' | 'Crash' | 'RunOlderRelease' };

const steps: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc
      .array(keyCommands, { minLength: 1, maxLength: 6 })
      .map((commands) => ({ kind: 'Apply' as const, commands })),
  },
  {
    weight: 3,
    arbitrary: fc
      .constantFrom('Learn', 'Learn', 'Write', 'Restart', 'Crash', 'RunOlderRelease')
      .map((kind) => ({ kind })),
  },
);

test('counts match the existing keys across restarts, lost writes and older releases', async () => {
  await fc.assert(
    fc.property(fc.array(steps, { maxLength: 25 }), fc.array(anyKeys, { minLength: 1 }), async (plan, asked) => {
      const subject = await StoreUnderTest.create(UNCACHED_OPTIONS);
      const { engine } = subject;
      for (const step of plan) {
        if (step.kind === 'Apply') await subject.applyAll(step.commands);
        else if (step.kind === 'Learn') await subject.store.background.indexKeysStep(3);
        else if (step.kind === 'Write') await subject.store.writeBack();
        else if (step.kind === 'Restart') await subject.reopen(UNCACHED_OPTIONS);
        else if (step.kind === 'Crash') subject.store = await Store.open(engine, UNCACHED_OPTIONS);
        else {
          await subject.store.writeBack();
          const counts = engine.rows.filter(({ key }) => key[0] === 0x75);
          await subject.applyAll([put('new', '1'), del('a')]);
          await subject.store.writeBack();
          await engine.write([
            { kind: 'DeleteRange', from: Buffer.from('c'), to: Buffer.from('d') },
            ...counts.map((row) => ({ kind: 'Put' as const, ...row })),
          ]);
          subject.store = await Store.open(engine, UNCACHED_OPTIONS);
        }
        const { items } = await subject.store.reads.range({ ...range(''), ...ALL, keysOnly: true });
        for (const keys of asked) {
          const there = items.filter(({ key }) =>
            keys.rangeEnd === null ? key.equals(keys.key) : isInSpan(textSpan(keys), key.toString('latin1')),
          );
          assert.equal(
            (await subject.store.reads.range({ ...range(''), ...keys, countOnly: true })).count,
            there.length,
          );
          assert.equal(await countOf(subject, keys), there.length);
        }
      }
    }),
    { numRuns: 150 },
  );
});

/** A store whose keys were put in the given order, either random or sequential. */
async function filled(count: number, order: (n: number) => number): Promise<StoreUnderTest> {
  const subject = await StoreUnderTest.create({ ...UNCACHED_OPTIONS, blockSizes: SIZES });
  for (let n = 0; n < count; n += 100) {
    const batch = Array.from({ length: 100 }, (_, at) => put(`key/${String(order(n + at)).padStart(6, '0')}`, 'x'));
    await subject.applyAll(batch);
    while (await subject.store.background.indexKeysStep(50));
  }
  return subject;
}

const SIZES = { split: 16, full: 32, max: 64 };

/** Counts the rows read from the engine. */
function countRows({ engine }: StoreUnderTest): () => number {
  let rows = 0;
  const [scan, pages] = [engine.scan.bind(engine), engine.pages.bind(engine)];
  engine.scan = async (...wanted) => {
    const page = await scan(...wanted);
    rows += page.length;
    return page;
  };
  engine.pages = async function* (...wanted) {
    for await (const page of pages(...wanted)) {
      rows += page.length;
      yield page;
    }
  };
  return () => rows;
}

for (const [how, order] of [
  ['in order', (n: number) => n],
  ['in mixed order', (n: number) => (n * 7919) % 3000],
] as const) {
  test(`the first page of keys inserted ${how} reads only the page and two blocks, even after a restart`, async () => {
    const subject = await filled(3000, order);
    await subject.reopen({ ...UNCACHED_OPTIONS, blockSizes: SIZES });
    const rows = countRows(subject);
    const page = await subject.store.reads.range(range('key/000100', 'key/002900', { limit: 10 }));
    assert.equal(page.count, 2800);
    assert.ok(rows() <= 11 + 2 * SIZES.max, `${rows()} rows were read`);
  });
}

test('an idle store without counts builds them once and keeps them across a restart', async () => {
  const subject = await filled(3000, (n) => n);
  await subject.store.writeBack();
  await subject.engine.write([{ kind: 'DeleteRange', ...blocksTable() }]);
  const options = { ...UNCACHED_OPTIONS, blockSizes: SIZES };
  await subject.reopen(options);
  while (await subject.store.background.indexKeysStep(1000));
  await subject.reopen(options);
  const rows = countRows(subject);
  assert.equal((await subject.store.reads.range(range('key/000100', 'key/002900', { limit: 10 }))).count, 2800);
  assert.ok(rows() <= 11 + 2 * SIZES.max, `${rows()} rows were read`);
});

test('the counts of an earlier release are used, and then moved behind history', async () => {
  const subject = await filled(3000, (n) => n);
  await subject.store.writeBack();
  const counts = subject.engine.rows.filter(({ key }) => key[0] === 0x75);
  await subject.engine.write([
    { kind: 'DeleteRange', ...blocksTable() },
    ...counts.map(({ key, value }) => ({ kind: 'Put' as const, key: Buffer.from([0x63, ...key.subarray(1)]), value })),
  ]);
  for (const added of ['first', 'second']) {
    await subject.reopen({ ...UNCACHED_OPTIONS, blockSizes: SIZES });
    const rows = countRows(subject);
    assert.equal((await subject.store.reads.range(range('key/000100', 'key/002900', { limit: 10 }))).count, 2800);
    assert.ok(rows() <= 11 + 2 * SIZES.max, `${rows()} rows were read`);
    await subject.apply(put(added, 'x'));
    await subject.store.writeBack();
    assert.equal(subject.engine.rows[0]!.key[0], 0x68, 'no row sorts before history');
  }
});

test('updating a key writes no counts, and appending keys needs no reads', async () => {
  const subject = await filled(500, (n) => n);
  const rows = countRows(subject);
  await subject.applyAll(Array.from({ length: 300 }, (_, n) => put(`key/1${String(n).padStart(6, '0')}`, 'x')));
  while (await subject.store.background.indexKeysStep(50));
  assert.equal(rows(), 0);
  await subject.store.writeBack();
  const counts = () => subject.engine.rows.filter(({ key }) => key[0] === 0x75 && key.at(-1) !== 0);
  const before = counts();
  await subject.apply(put('key/000001', 'y'));
  await subject.store.writeBack();
  assert.deepEqual(counts(), before);
});

test('ranges deleted together become empty and others keep their counts, even if blocks were split meanwhile', async () => {
  await fc.assert(
    fc.property(
      fc.uniqueArray(fc.integer({ min: 100, max: 399 }), { minLength: 1, maxLength: 200, size: 'max' }),
      fc.array(fc.tuple(fc.integer({ min: 100, max: 399 }), fc.nat(200)), { maxLength: 4 }),
      (numbers, ranges) => {
        let there = numbers.map(String).sort();
        const blocks = new KeyBlocks([{ from: '', count: there.length, last: null }], { split: 4, full: 4, max: 8 });
        const check = (): void => {
          for (const [start, length] of [[100, 300] as const, ...ranges]) {
            const keys = span(String(start), String(start + length));
            const { count, parts } = blocks.counts.within(keys);
            const inKeys = (within: Keys): number => there.filter((key) => isInSpan(textSpan(within), key)).length;
            assert.equal(
              parts.reduce((sum, part) => sum + inKeys(part), count),
              inKeys(keys),
            );
          }
        };
        const cutOnce = (): void => {
          const cut = blocks.nextSplit();
          const keys = there.filter((key) => cut !== null && key >= cut.from && (cut.to === null || key < cut.to));
          const read = keys.slice(0, 13).map((key) => Buffer.from(key));
          if (cut !== null) blocks.split(cut, read, Buffer.from(keys.at(-1)!), []);
          check();
        };
        for (let n = 0; n < 30; n += 1) cutOnce();
        for (let n = 0; n < ranges.length; n += 2) {
          blocks.joinIfMany();
          cutOnce();
          let left = there;
          const { counts } = blocks;
          const tombstoned = ranges.slice(n, n + 2).map(([start, length]) => {
            const keys = span(String(start), String(start + length));
            const ends = new RemovalCounts(counts);
            for (const part of counts.within(keys).parts) {
              ends.add(left.filter((key) => isInSpan(textSpan(part), key)));
            }
            left = left.filter((key) => !isInSpan(textSpan(keys), key));
            cutOnce();
            return { keys, ends };
          });
          for (const { keys, ends } of tombstoned) blocks.clear(keys, ends);
          there = left;
          check();
        }
      },
    ),
    { numRuns: 30 },
  );
});

test('the range tombstones of a large lease do not each copy the counts of the whole store', () => {
  const nameOf = (n: number): string => String(1_000_000 + n);
  const blocks = new KeyBlocks(
    Array.from({ length: 400_000 }, (_, n) => ({ from: n === 0 ? '' : nameOf(n), count: 1, last: null })),
  );
  const noEnds = new RemovalCounts(blocks.counts);
  const before = process.cpuUsage();
  for (let n = 1; n <= 5000; n += 1) blocks.clear(span(nameOf(n), nameOf(n + 1)), noEnds);
  const { user, system } = process.cpuUsage(before);
  // The copies would be 16 GB. Without them, this takes some tens of milliseconds.
  assert.ok(user + system < 1_000_000, `${user + system} µs of CPU time`);
});
