import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../../test/fast-check.ts';
import { LARGE_TXN_FORMAT } from '../../../formats/data-formats.ts';
import { DEFAULT_TXN_OPERATIONS, MAX_TXN_DEPTH, MAX_TXN_OPERATIONS } from '../../commands/txn-size.ts';
import { THRESHOLDS } from '../../engine/thresholds.ts';
import { keyCommands, txns } from '../../testing/arbitraries.ts';
import { del, put, range, rowsInCommon, StoreUnderTest, span } from '../../testing/store-under-test.ts';
import type { Compare, Result, Txn, TxnOperation } from '../../types.ts';
import { validate } from '../validate.ts';

function txn(success: TxnOperation[], compares: Compare[] = [], failure: TxnOperation[] = []): Txn {
  return { kind: 'Txn', compares, success, failure };
}

function modIs(key: string, number: number, end: string | null = null): Compare {
  return { ...span(key, end), comparison: 'Equal', target: 'Mod', number };
}

function codeOf(result: Result | null): string {
  return result?.kind === 'Failed' ? result.code : 'ok';
}

test('all writes of a transaction share one revision, and reads consume none', async () => {
  const subject = await StoreUnderTest.create();
  const result = await subject.apply(txn([put('a', '1'), range('a'), txn([put('b', '2')]), del('x')]));
  assert.ok(result.kind === 'Txn');
  assert.equal(result.revision, 2);
  const [, read, nested, nothing] = result.results;
  assert.ok(read?.kind === 'Range' && nested?.kind === 'Txn' && nothing?.kind === 'DeleteRange');
  assert.deepEqual([read.revision, read.items[0]?.modRevision, nested.revision, nothing.revision], [2, 2, 2, 2]);
  await subject.apply(txn([range('a'), del('x')]));
  assert.equal(subject.store.revision, 2);
});

test('nested comparisons also see the state before the transaction', async () => {
  const subject = await StoreUnderTest.create();
  const inner = txn([put('c', 'unseen')], [modIs('a', 0)], [put('c', 'seen')]);
  const result = await subject.apply(txn([put('a', '1'), inner]));
  assert.ok(result.kind === 'Txn');
  assert.deepEqual(await subject.values(range('c')), ['c=unseen']);
});

test('a comparison over a range requires every key to satisfy it, and an empty range compares as 0', async () => {
  const subject = await StoreUnderTest.create();
  await subject.applyAll([put('a1', 'x'), put('a2', 'x')]);
  const holds = async (compare: Compare): Promise<boolean> => {
    const result = await subject.apply(txn([], [compare]));
    assert.ok(result.kind === 'Txn');
    return result.succeeded;
  };
  const value = (key: string, end: string | null, text: string): Compare => ({
    ...span(key, end),
    comparison: 'Equal',
    target: 'Value',
    value: Buffer.from(text),
  });
  assert.equal(await holds(value('a', 'b', 'x')), true);
  assert.equal(await holds(value('a', 'b', 'y')), false);
  assert.equal(await holds(modIs('a', 2, 'b')), false);
  assert.equal(await holds(modIs('z', 0, 'zz')), true);
  assert.equal(await holds(value('z', 'zz', '')), false);
  assert.equal(await holds(value('z', null, '')), false);
});

test('a failure of any operation rejects the whole transaction', async () => {
  const subject = await StoreUnderTest.create();
  await subject.applyAll([put('a', '1'), put('a', '2'), { kind: 'Compact', revision: 3 }]);
  await subject.store.writeBack();
  const rows = rowsInCommon(subject.engine).filter(({ key }) => key[0] !== 0x6d);
  const refusals: [TxnOperation, string][] = [
    [range('a', null, { revision: 2 }), 'compacted'],
    [range('a', null, { revision: 4 }), 'future_revision'],
    [put('b', '1', { lease: 9n }), 'lease_not_found'],
    [put('b', '', { value: 'Keep' }), 'key_not_found'],
    [put('b', '', { lease: 'Keep' }), 'key_not_found'],
    [put('c', '3'), 'duplicate_key'],
    [del('a', 'd'), 'duplicate_key'],
  ];
  for (const [operation, code] of refusals) {
    assert.equal(codeOf(await subject.apply(txn([put('c', '1'), operation]))), code);
    assert.equal(codeOf(await subject.apply(txn([put('c', '1'), txn([operation])]))), code);
  }
  await subject.store.writeBack();
  assert.deepEqual(
    rowsInCommon(subject.engine).filter(({ key }) => key[0] !== 0x6d),
    rows,
  );
  assert.equal(subject.store.revision, 3);
});

test('the branch that does not run is checked only for static errors', async () => {
  const subject = await StoreUnderTest.create();
  assert.equal(codeOf(await subject.apply(txn([], [], [range('a', null, { revision: 99 })]))), 'ok');
  assert.equal(codeOf(await subject.apply(txn([], [], [put('a', '1'), put('a', '2')]))), 'duplicate_key');
});

test('both branches may write the same key, but no operation outside them may also write it', () => {
  assert.equal(validate(txn([put('a', '1')], [], [put('a', '2')])), null);
  assert.equal(validate(txn([txn([put('a', '1')], [], [put('a', '2')])])), null);
  assert.equal(validate(txn([del('a'), del('a', 'b')])), null);
  assert.equal(validate(txn([put('a', '1'), txn([], [], [put('a', '2')])]))?.code, 'duplicate_key');
  assert.equal(validate(txn([txn([del('a', 'c')]), put('b', '1')]))?.code, 'duplicate_key');
  assert.equal(validate(txn([txn([put('a', '1')]), txn([put('a', '1')])]))?.code, 'duplicate_key');
});

test('operations are counted along each nesting path', () => {
  const many = (count: number): TxnOperation[] => Array.from({ length: count }, (_, n) => range(`k${n}`));
  assert.equal(validate(txn(many(DEFAULT_TXN_OPERATIONS))), null);
  assert.equal(validate(txn(many(DEFAULT_TXN_OPERATIONS + 1)))?.code, 'invalid_request');
  assert.equal(validate(txn([txn(many(DEFAULT_TXN_OPERATIONS - 1))])), null);
  assert.equal(validate(txn([txn(many(DEFAULT_TXN_OPERATIONS))]))?.code, 'invalid_request');
  let deep = txn([]);
  for (let depth = 0; depth < DEFAULT_TXN_OPERATIONS; depth += 1) deep = txn([deep]);
  assert.equal(validate(deep), null);
  assert.equal(validate(txn([deep]))?.code, 'invalid_request');
});

test('validation rejects malformed commands', () => {
  const nonsense = [
    put('', 'x'),
    put('a', '', { lease: 2n ** 63n }),
    del('a', ''),
    range('a', null, { revision: -1 }),
    range('a', null, { limit: 1.5 }),
    txn([], [modIs('a', -1)]),
    txn([], [modIs('', 1)]),
    { kind: 'LeaseGrant', id: 0n, ttlSeconds: 1 } as const,
    { kind: 'LeaseGrant', id: 1n, ttlSeconds: 0 } as const,
    { kind: 'LeaseGrant', id: 1n, ttlSeconds: 9_000_000_001 } as const,
    { kind: 'Compact', revision: -1 } as const,
  ];
  for (const command of nonsense) assert.equal(validate(command)?.code, 'invalid_request');
});

test('a write whose result would be too large is rejected and changes nothing', async () => {
  const subject = await StoreUnderTest.create();
  const value = 'x'.repeat(THRESHOLDS.maxResultBytes / 16);
  await subject.applyAll(Array.from({ length: 8 }, (_, n) => put(`a${n}`, value)));
  const all = range('a', 'b');
  const { revision } = subject.store;
  // Reading `all` once takes half of the limit and a few bytes for the keys, so one read fits and two do not.
  const tooMuch: Txn[] = [
    txn([all, put('z', ''), all]),
    txn([put('z', ''), all, txn([all])]),
    txn([put('z', ''), all, { ...del('a', 'b'), returnPrevious: true }]),
    txn([all, ...Array.from({ length: 8 }, (_, n) => range(`a${n}`))]),
    txn([all, ...Array.from({ length: 8 }, (_, n) => put(`a${n}`, '', { returnPrevious: true }))]),
    txn([...Array.from({ length: 8 }, (_, n) => put(`b${n}`, value)), range('a', 'c')]),
  ];
  for (const one of tooMuch) assert.equal(codeOf(await subject.apply(one)), 'too_large');
  assert.equal(subject.store.revision, revision);
  for (const n of [0, 3]) assert.equal(codeOf(await subject.store.reads.txn(readsOf(tooMuch[n]!))), 'too_large');
  const fitting = [txn([all, range('a', 'b', { keysOnly: true }), range('a', 'b', { countOnly: true })])];
  fitting.push(txn([all, range('a', 'b', { limit: 7 })]), txn([put('z', ''), all]));
  for (const one of fitting) assert.equal(codeOf(await subject.apply(one)), 'ok');

  await subject.applyAll(Array.from({ length: 8 }, (_, n) => put(`b${n}`, value)));
  assert.equal(codeOf(await subject.apply({ ...del('a', 'c'), returnPrevious: true })), 'too_large');
  assert.equal(codeOf(await subject.apply({ ...del('a', 'b'), returnPrevious: true })), 'ok');
  assert.equal(codeOf(await subject.apply(del('b', 'c'))), 'ok');
});

test('a read-only transaction returns the same result with or without the log', async () => {
  const before = fc.array(keyCommands, { maxLength: 12 });
  const reads = txns.map(readsOf);
  await fc.assert(
    fc.property(before, before, reads, async (commands, later, read) => {
      const subject = await StoreUnderTest.create();
      await subject.applyAll(commands);
      const beside = await subject.store.reads.txn(read);
      assert.deepEqual(beside, await subject.apply(read));
      await subject.applyAll(later);
      const again = await subject.store.reads.txn(read);
      assert.deepEqual(again, await subject.apply(read));
    }),
  );
});

test('a transaction that may write cannot bypass the log', async () => {
  const { store } = await StoreUnderTest.create();
  await assert.rejects(store.reads.txn(txn([txn([], [], [put('a', '1')])])), /only the log/);
});

function readsOf({ compares, success, failure }: Txn): Txn {
  const reads = (operations: readonly TxnOperation[]): TxnOperation[] =>
    operations.flatMap((operation): TxnOperation[] => {
      if (operation.kind === 'Range') return [operation];
      return operation.kind === 'Txn' ? [readsOf(operation)] : [];
    });
  return { kind: 'Txn', compares, success: reads(success), failure: reads(failure) };
}

test('the cluster format alone decides whether a large transaction is applied', async () => {
  const large = txn(Array.from({ length: DEFAULT_TXN_OPERATIONS + 1 }, (_, n) => put(`k${n}`, '')));
  const subject = await StoreUnderTest.create();
  await subject.apply({ kind: 'RaiseFormat', format: LARGE_TXN_FORMAT - 1 });
  assert.equal(codeOf(await subject.apply(large)), 'invalid_request');
  await subject.apply({ kind: 'RaiseFormat', format: LARGE_TXN_FORMAT });
  assert.equal((await subject.apply(large)).kind, 'Txn');
  const tooLarge = txn(Array.from({ length: MAX_TXN_OPERATIONS + 1 }, () => range('k')));
  assert.equal(codeOf(await subject.apply(tooLarge)), 'invalid_request');
});

test('a higher limit on operations does not allow deeper nesting', () => {
  let deep = txn([]);
  for (let depth = 0; depth <= MAX_TXN_DEPTH; depth += 1) deep = txn([deep]);
  assert.match(validate(deep, MAX_TXN_OPERATIONS)!.message, /levels deep/);
});

test('reads between the writes of a large transaction do not compare all pairs of keys', async (t) => {
  const subject = await StoreUnderTest.create();
  await subject.apply({ kind: 'RaiseFormat', format: LARGE_TXN_FORMAT });
  const count = 500;
  const operations = Array.from({ length: count }, (_, n) => [
    put(`k${n}`, ''),
    range(`k${n}`, `k${n}-`),
    del(`x${n}`, `x${n}-`),
  ]);
  const compare = t.mock.method(Buffer.prototype, 'compare');
  const result = await subject.apply(txn(operations.flat()));
  assert.ok(compare.mock.callCount() < (count * count) / 2, `${compare.mock.callCount()} comparisons`);
  assert.ok(result.kind === 'Txn' && result.results.every((one) => one.kind !== 'Range' || one.count === 1));
});
