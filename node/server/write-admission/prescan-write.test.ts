// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { testAdmission, testClient } from '../../admission/testing/test-admission.ts';
import { FORMAT } from '../../formats/data-formats.ts';
import { prescanComparisons } from '../../store/apply/prescan.ts';
import { decodeProposal, encodeProposal } from '../../store/codec/codec.ts';
import { LargestItem } from '../../store/memory/largest-item.ts';
import {
  applyAll,
  del,
  entry,
  put,
  range,
  StoreUnderTest,
  span,
  UNCACHED_OPTIONS,
} from '../../store/testing/store-under-test.ts';
import type { Command, Compare, Prescan, Txn } from '../../store/types.ts';
import { prescanWrite } from './prescan-write.ts';

const txnOf = (compares: Compare[], ...success: Txn['success']): Txn => ({
  kind: 'Txn',
  compares,
  success,
  failure: [],
});
const allAreOk = (from: string, to: string): Compare => ({
  ...span(from, to),
  target: 'Value',
  comparison: 'Equal',
  value: Buffer.from('ok'),
});

test('a prescan never changes the outcome of a comparison, whatever is written in between', () => {
  const key = fc.constantFrom('a', 'b', 'c', 'd', 'e');
  const change = fc.oneof<fc.Arbitrary<Command>[]>(
    key.map((name) => put(name, 'ok')),
    fc.tuple(key, fc.constantFrom('ok', 'bad', 'large'.repeat(1000))).map(([name, value]) => put(name, value)),
    fc.tuple(key, fc.option(key, { freq: 2 })).map(([from, to]) => del(from, to)),
    fc.nat(30).map((revision) => ({ kind: 'Compact', revision })),
  );
  const changes = fc.array(change, { maxLength: 6 });
  const txn = txnOf([allAreOk('b', 'd')], txnOf([allAreOk('a', 'z')], put('done', 'ok')));
  return fc.assert(
    fc.property(changes, changes, changes, changes, async (first, second, afterward, sameBatch) => {
      const outcomes = [true, false].map(async (isPrescanned) => {
        const subject = await StoreUnderTest.create({ ...UNCACHED_OPTIONS, maxHeldEvents: 3 });
        let prescan: Prescan | null = null;
        for (const commands of [first, second]) {
          await subject.applyAll(commands);
          prescan = await subject.store.reads.dryRun(txn, {}, async (readSet): Promise<Prescan> => {
            readSet.prescan = prescan;
            return { ...(await prescanComparisons(readSet, txn)), result: 'Unmeasured' };
          });
        }
        await subject.applyAll(afterward);
        await subject.compactFully();
        const next = subject.store.appliedIndex + 1;
        const last = entry(next + sameBatch.length, txn, isPrescanned ? { prescan: prescan! } : {});
        const decoded = { ...last, proposal: decodeProposal(encodeProposal(last.proposal!)) };
        return applyAll(subject.store, [...sameBatch.map((command, n) => entry(next + n, command)), decoded]);
      });
      assert.deepEqual(await outcomes[0], await outcomes[1]);
    }),
    { numRuns: 300 },
  );
});

test('applying a prescanned write reads only a few rows of a large range', async (t) => {
  const subject = await StoreUnderTest.create({ maxQueuedBytesPerWatch: 0 }, FORMAT);
  const { store, engine } = subject;
  await subject.applyAll(Array.from({ length: 20_000 }, (_, n) => put(`k${String(n).padStart(90, '0')}`, 'ok')));
  const admission = testAdmission();
  const prescanOf = (txn: Txn, isResultStored: boolean) => {
    const request = admission.begin(testClient(admission), 'Txn');
    assert.ok(store.mayScanLong(txn, isResultStored));
    return prescanWrite(txn, isResultStored, {
      request,
      thresholds: store.thresholds,
      dryRun: (read) => store.reads.dryRun(txn, { request }, read),
    });
  };
  let rowsRead = 0;
  const scan = engine.scan.bind(engine);
  t.mock.method(engine, 'scan', async (...args: Parameters<typeof scan>) => {
    const rows = await scan(...args);
    rowsRead += rows.length;
    return rows;
  });
  const pages = engine.pages.bind(engine);
  t.mock.method(engine, 'pages', async function* (...args: Parameters<typeof pages>) {
    for await (const rows of pages(...args)) {
      rowsRead += rows.length;
      yield rows;
    }
  });
  const compared = txnOf([allAreOk('k', 'l')], put('a', '1'));
  const idempotency = { key: 'once', fingerprint: Buffer.alloc(32) };
  for (const [txn, extra, revisions] of [
    [compared, {}, 1],
    [txnOf([], put('a', '2'), range('k', 'l')), { idempotency }, 1],
    [txnOf([], put('a', 'too large'), ...Array(10).fill(range('k', 'l'))), {}, 0],
  ] as const) {
    const { prescan } = await prescanOf(txn, 'idempotency' in extra);
    const { revision } = store;
    rowsRead = 0;
    await store.apply([entry(store.appliedIndex + 1, txn, { ...extra, prescan: prescan! })]);
    assert.ok(rowsRead < 10);
    assert.equal(store.revision, revision + revisions);
  }

  await subject.apply(put('a0', 'ok'));
  await subject.apply(put('a1', 'bad'));
  for (const from of ['a0', 'a1']) {
    const failing = txnOf([allAreOk(from, 'l')], put('a', 'never'));
    const prescan = await store.reads.dryRun(failing, {}, (readSet) => prescanComparisons(readSet, failing));
    const { revision } = store;
    rowsRead = 0;
    await store.apply([entry(store.appliedIndex + 1, failing, { prescan: { ...prescan, result: 'Unmeasured' } })]);
    assert.ok(rowsRead < 10, `${rowsRead} rows`);
    assert.equal(store.revision, revision);
  }

  const beforeCompaction = await prescanOf(compared, false);
  await subject.apply(put('a', 'later'));
  await subject.apply({ kind: 'Compact', revision: store.revision });
  rowsRead = 0;
  await store.apply([entry(store.appliedIndex + 1, compared, { prescan: beforeCompaction.prescan! })]);
  assert.ok(rowsRead < 10, `${rowsRead} rows`);

  const flipped = txnOf([allAreOk('a1', 'a2')], put('a', '3'), { ...range('k', 'l'), revision: store.revision });
  const beforeFlip = await prescanOf(flipped, false);
  await subject.apply(put('a1', 'ok'));
  const { revision } = store;
  rowsRead = 0;
  await store.apply([entry(store.appliedIndex + 1, flipped, { prescan: beforeFlip.prescan! })]);
  assert.ok(rowsRead < 10, `${rowsRead} rows`);
  assert.equal(store.revision, revision + 1);

  rowsRead = 0;
  await subject.apply(compared);
  assert.ok(rowsRead >= 20_000);

  await t.test('a short scan keeps the data format while item sizes are unknown', async (t) => {
    t.mock.method(LargestItem.prototype, 'bytesAt', () => Number.POSITIVE_INFINITY);
    const page = { ...range('k', 'l'), limit: 10 };
    for (const txn of [
      txnOf([allAreOk('a0', 'a1')], put('a', '4'), page),
      txnOf([], put('a', '4'), { ...page, minModRevision: 1 }),
    ]) {
      assert.equal((await prescanOf(txn, false)).prescan, undefined);
    }
  });

  await t.test('a change of branch does not delete more previous values than a result can hold', async () => {
    await subject.applyAll(Array.from({ length: 17 }, (_, n) => put(`k-${n}`, 'v'.repeat(1 << 20))));
    const txn = txnOf([allAreOk('b', 'c')], { ...del('k', 'l'), returnPrevious: true });
    const { prescan } = await prescanOf(txn, false);
    await subject.apply(put('b', 'ok'));
    const { revision } = store;
    await store.apply([entry(store.appliedIndex + 1, txn, prescan === undefined ? {} : { prescan })]);
    assert.equal(store.revision, revision);
  });
});
