import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../../test/fast-check.ts';
import { KeyRanges } from '../../keys/key-ranges.ts';
import { MemoryEngine } from '../../testing/memory-engine.ts';
import { del, put, StoreUnderTest, UNCACHED_OPTIONS } from '../../testing/store-under-test.ts';
import type { EngineReader } from '../engine.ts';
import { attachmentKey } from '../layout/row-keys.ts';
import { countAttachedKeys, listAttachedKeys } from './attached-keys.ts';

async function engineWith(attachments: readonly (readonly [lease: bigint, key: string])[]): Promise<MemoryEngine> {
  const engine = new MemoryEngine();
  await engine.write(
    attachments.map(([lease, key]) => ({
      kind: 'Put',
      key: attachmentKey(lease, Buffer.from(key)),
      value: Buffer.alloc(0),
    })),
  );
  return engine;
}

async function attachedKeys(reader: EngineReader, ids: readonly bigint[]): Promise<string[]> {
  const scanner = { scan: reader.scan.bind(reader), mostKeyBytes: 10 };
  const listings = [...(await listAttachedKeys(scanner, ids, 20_000, new KeyRanges([])))];
  assert.ok(listings.every(([, { isComplete }]) => isComplete));
  return listings.flatMap(([lease, { items }]) => items.map((key) => `${lease},${key}`));
}

/** Counts an engine's scans and the rows that they return. */
function counting(reader: EngineReader): { reader: EngineReader; scans: number; rows: number } {
  const counted = {
    scans: 0,
    rows: 0,
    reader: {
      get: (key) => reader.get(key),
      getMany: (keys) => reader.getMany(keys),
      pages: (range, options) => reader.pages(range, options),
      yieldTurn: () => reader.yieldTurn(),
      scan: async (range, options) => {
        const rows = await reader.scan(range, options);
        counted.scans += 1;
        counted.rows += rows.length;
        return rows;
      },
    } satisfies EngineReader,
  };
  return counted;
}

test('the keys of any set of leases are found, whatever other leases lie between them', async () => {
  const ids = fc.array(fc.bigInt(1n, 300n), { minLength: 1, maxLength: 200 });
  const attachments = fc.array(fc.tuple(fc.bigInt(1n, 300n), fc.nat(2000)), { maxLength: 3000 });
  await fc.assert(
    fc.property(ids, attachments, async (wanted, attached) => {
      const engine = await engineWith(attached.map(([lease, key]) => [lease, `${key}`]));
      const found = await attachedKeys(engine, wanted);
      const expected = new Set(attached.filter(([lease]) => wanted.includes(lease)).map((one) => one.join()));
      assert.deepEqual(found.sort(), [...expected].sort());
    }),
    { numRuns: 50 },
  );
});

test('adjacent leases cost few reads, and distant ones about one each', async () => {
  const all = Array.from({ length: 20_000 }, (_, n) => BigInt(n + 1));
  const counted = counting(await engineWith(all.map((id) => [id, 'k'])));
  assert.equal((await attachedKeys(counted.reader, all.slice(0, 1000))).length, 1000);
  assert.equal(counted.scans, 16);
  Object.assign(counted, { scans: 0, rows: 0 });
  const scattered = all.filter((id) => id % 200n === 0n);
  assert.equal((await attachedKeys(counted.reader, scattered)).length, 100);
  assert.ok(counted.scans <= 102 && counted.rows <= 300, `${counted.scans} scans, ${counted.rows} rows`);
});

test('a lease with many keys is read in large pages', async () => {
  const keys = Array.from({ length: 10_000 }, (_, n) => [1n, `${n}`] as const);
  const counted = counting(await engineWith(keys));
  assert.equal((await attachedKeys(counted.reader, [1n])).length, 10_000);
  assert.equal(counted.scans, 11);
});

test('an entry that ends a thousand leases needs only a few engine reads', async () => {
  const subject = await StoreUnderTest.create(UNCACHED_OPTIONS);
  const ids = Array.from({ length: 1000 }, (_, n) => BigInt(n + 1));
  await subject.applyAll(ids.map((id) => ({ kind: 'LeaseGrant', id, ttlSeconds: 60 })));
  await subject.applyAll(ids.map((id) => put(`k${id}`, 'v', { lease: id })));
  await subject.reopen(UNCACHED_OPTIONS);
  const { engine, store } = subject;
  let reads = 0;
  for (const name of ['get', 'getMany', 'scan'] as const) {
    const read = engine[name].bind(engine) as (...parameters: unknown[]) => Promise<never>;
    engine[name] = (...parameters: unknown[]) => {
      reads += 1;
      return read(...parameters);
    };
  }
  const leases = ids.map((id) => ({ id, epoch: store.lease(id)!.epoch }));
  const result = await subject.apply({ kind: 'LeaseExpire', leases });
  assert.deepEqual(result, { kind: 'Leases', revision: 1002, affected: ids });
  assert.equal(store.stats().keyCount, 0);
  assert.ok(reads <= 40, `${reads} reads`);
});

test('revoking a lease skips the keys that a large delete has removed, and deletes the others', async (t) => {
  const subject = await StoreUnderTest.create({ ...UNCACHED_OPTIONS, maxHeldEvents: 1000 });
  await subject.apply({ kind: 'LeaseGrant', id: 1n, ttlSeconds: 60 });
  const keys = ['a', 'l', ...Array.from({ length: 2000 }, (_, n) => `k${n}`)];
  await subject.applyAll(keys.map((key) => put(key, 'v', { lease: 1n })));
  await subject.apply(del('k', 'l'));
  const scan = t.mock.method(subject.engine, 'scan');
  await subject.apply({ kind: 'LeaseRevoke', id: 1n });
  assert.equal(subject.store.keyCount, 0);
  assert.equal((await Promise.all(scan.mock.calls.map(({ result }) => result!))).flat().length, 256);
});

test('the keys of any set of leases are counted up to a maximum, without reading the rest', async () => {
  const sizes = [1, 0, 127, 128, 3000, 1, 129, 0, 300, 2, 0];
  const ids = sizes.map((_, n) => BigInt(n + 1));
  const engine = await engineWith(
    sizes.flatMap((length, n) => Array.from({ length }, (_, key) => [ids[n]!, `k${key}`] as const)),
  );
  await fc.assert(
    fc.property(fc.subarray(ids), async (wanted) => {
      const counted = counting(engine);
      const expected = new Map(wanted.map((id) => [id, Math.min(200, sizes[Number(id) - 1]!)]));
      assert.deepEqual(await countAttachedKeys(counted.reader, wanted, 200), expected);
      assert.ok(counted.rows < 3000);
    }),
  );
});
