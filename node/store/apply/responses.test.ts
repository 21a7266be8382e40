import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { encodeResult } from '../codec/result-codec.ts';
import { storedResultKey } from '../engine/layout/row-keys.ts';
import { Store } from '../store.ts';
import { copyOf, del, entry, pull, put, range, StoreUnderTest, span } from '../testing/store-under-test.ts';
import type { Compare, Txn } from '../types.ts';
import type { UnreadResponse } from './responses.ts';

const MIB = 1 << 20;
const OPTIONS = { maxQueuedBytesPerWatch: MIB };
const OLDEST = range('k', 'l', { limit: 1, sort: { target: 'Create', descending: false } });
const txn = (...success: Txn['success']): Txn => ({ kind: 'Txn', compares: [], success, failure: [] });
const keyed = (key: string) => ({ idempotency: { key, fingerprint: Buffer.alloc(32) } });
const keysOf = (count: number): string[] => Array.from({ length: count }, (_, n) => `k${1000 + n}`);

async function storeWith(count: number, valueBytes: number): Promise<StoreUnderTest> {
  const subject = await StoreUnderTest.create(OPTIONS);
  await subject.applyAll(keysOf(count).map((key) => put(key, 'v'.repeat(valueBytes))));
  await subject.reopen(OPTIONS);
  return subject;
}

/** Tracks the size of the largest single read and write. */
function meter(t: TestContext, { engine }: StoreUnderTest) {
  const largest = { readBytes: 0, writeBytes: 0 };
  const [getMany, write] = [engine.getMany.bind(engine), engine.write.bind(engine)];
  t.after(() => Object.assign(engine, { getMany, write }));
  engine.getMany = async (...wanted) => {
    const rows = await getMany(...wanted);
    largest.readBytes = Math.max(
      largest.readBytes,
      rows.reduce((sum, row) => sum + (row?.length ?? 0), 0),
    );
    return rows;
  };
  engine.write = (batch) => {
    const bytes = batch.reduce((sum, one) => sum + (one.kind === 'Put' ? one.value.length : 0), 0);
    largest.writeBytes = Math.max(largest.writeBytes, bytes);
    return write(batch);
  };
  return largest;
}

test('a write is applied without its range reads, which still see its state after later writes', async (t) => {
  const subject = await storeWith(50, 1);
  const { store, engine } = subject;
  while (await store.background.indexKeysStep(10));
  const scans = t.mock.method(engine, 'scan');
  const responses: UnreadResponse[] = [];
  const awaited = entry(store.appliedIndex + 1, txn(del('k1000'), OLDEST, del('k1001')));
  await store.apply([awaited, entry(awaited.index + 1, txn(put('claim', ''), OLDEST))], {
    isWaitingFor: (proposal) => proposal === awaited.proposal,
    respond: (_, response) => responses.push(response),
  });
  assert.deepEqual([scans.mock.callCount(), responses.length, store.keyCount], [0, 1, 49]);
  await subject.applyAll([del('k', 'l'), { kind: 'Compact', revision: store.revision + 1 }]);
  await subject.compactFully(100);
  const result = await responses[0]!.read({});
  assert.ok(result.kind === 'Txn' && result.results[1]?.kind === 'Range');
  assert.deepEqual([String(result.results[1].items[0]?.key), result.results[1].count], ['k1001', 49]);
  assert.equal(engine.openSnapshots, 0);
});

test('the limit on results is exact whether or not the member knows its largest item', async () => {
  const subject = await storeWith(17, MIB - 'k1000'.length);
  for (const isKnown of [false, true]) {
    while (isKnown && (await subject.store.background.indexKeysStep(10)));
    const reads = [
      { ...OLDEST, limit: 9 },
      { ...OLDEST, limit: 7 },
    ];
    assert.equal((await subject.apply(txn(put('a', ''), ...reads))).kind, 'Txn');
    assert.equal((await subject.apply(txn(put('a', ''), ...reads, range('a')))).kind, 'Failed');
  }
});

test('a large result is stored in the released encoding, and a retry returns it', async () => {
  const subject = await storeWith(1200, 3);
  const command = txn(range('k', 'l', { limit: 700 }), txn(range('k1000'), { ...del('k', 'l'), returnPrevious: true }));
  const expected = await (await storeWith(1200, 3)).apply(command);
  assert.deepEqual(await subject.applyAll([command, command], keyed('a')), [expected, expected]);
  assert.deepEqual((await subject.engine.get(storedResultKey(0, 'a')))?.subarray(32), encodeResult(expected));
});

test('a result that evades the limit is returned once, but not stored', async () => {
  const subject = await storeWith(1, MIB);
  await subject.apply(put('k', ''));
  const command = txn(del('k'), ...keysOf(65).map(() => range('k', 'l', { limit: 1 })));
  const [first, retry] = await subject.applyAll([command, command], keyed('a'));
  assert.deepEqual([first?.kind, retry?.kind === 'Failed' && retry.code], ['Txn', 'outcome_unknown']);
});

test('comparisons, results and retries load large values a few at a time', async (t) => {
  const subject = await storeWith(24, MIB);
  const largest = meter(t, subject);
  const differs = { target: 'Value', comparison: 'NotEqual', value: Buffer.alloc(0) } as const;
  const compares: Compare[] = [span('k', 'l'), ...keysOf(24).map((key) => span(key, null))].map((keys) => ({
    ...keys,
    ...differs,
  }));
  await subject.apply({ ...txn(put('a', 'done')), compares });
  assert.deepEqual(await subject.values(range('a')), ['a=done']);
  for (let attempt = 0; attempt < 2; attempt += 1) {
    const { store } = subject;
    const entries = keysOf(24).map((key, n) => entry(store.appliedIndex + 1 + n, txn(range(key)), keyed(key)));
    while (entries.length > 0) entries.splice(0, (await store.apply(entries)).length);
    await store.writeBack();
  }
  assert.ok(largest.readBytes < 5 * MIB, `${largest.readBytes}`);
});

test('a transaction that keeps many large values writes them ahead, and a crash rolls that back', async (t) => {
  const subject = await storeWith(24, MIB);
  const { store, engine } = subject;
  const largest = meter(t, subject);
  const rowCount = engine.rows.length;
  let crashed = engine;
  engine.beforeWrite = async () => {
    if (engine.rows.length === rowCount + 3) crashed = await copyOf(engine);
  };
  const watch = store.watch({ ...span('k1023', null), startRevision: 0, returnPrevious: false });
  const result = await subject.apply(
    txn(...keysOf(24).map((key) => put(key, '', { value: 'Keep' })), range('k1023', 'l')),
  );
  assert.ok(largest.writeBytes < 17 * MIB, `${largest.writeBytes}`);
  assert.ok(result.kind === 'Txn' && result.results[24]?.kind === 'Range');
  const [watched] = await pull(watch, { count: 1 });
  await subject.reopen(OPTIONS);
  const { items } = await subject.store.reads.range(range('k', 'l'));
  for (const item of [result.results[24].items[0]!, watched!.events[0]!.item, ...items]) {
    assert.deepEqual([item.version, item.value.length], [2, MIB]);
  }
  await Store.open(crashed, OPTIONS);
  assert.equal(crashed.rows.length, rowCount);
});

test('a delete of a few very long keys creates its events later', async () => {
  const subject = await StoreUnderTest.create(OPTIONS);
  await subject.applyAll([...keysOf(10).map((key) => put(key.padEnd(MIB / 2), '')), del('k', 'l')]);
  assert.deepEqual([subject.store.keyCount, subject.store.isSettled], [0, false]);
});
