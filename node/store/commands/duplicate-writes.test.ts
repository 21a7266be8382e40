import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../../test/fast-check.ts';
import { FORMAT, PUT_THEN_DELETE_FORMAT } from '../../formats/data-formats.ts';
import { includes } from '../keys/key-range.ts';
import { hasDuplicates } from '../testing/model.ts';
import { del, put } from '../testing/store-under-test.ts';
import type { Txn, TxnOperation } from '../types.ts';
import { findDuplicateWrite } from './duplicate-writes.ts';
import { requiredFormatOf } from './required-format.ts';

const key = fc.constantFrom(...'abcdefghijklmnop'.split(''));
const { txn } = fc.letrec<{ txn: Txn; operation: TxnOperation }>((tie) => ({
  txn: fc.record({
    kind: fc.constant('Txn' as const),
    compares: fc.constant([]),
    success: fc.array(tie('operation'), { maxLength: 3 }),
    failure: fc.array(tie('operation'), { maxLength: 2 }),
  }),
  operation: fc.oneof(
    { maxDepth: 3 },
    key.map((name) => put(name, '')),
    fc.tuple(key, fc.option(fc.oneof(key, fc.constant('\0')), { freq: 2 })).map(([from, to]) => del(from, to)),
    tie('txn'),
  ),
}));

const txnOf = (success: TxnOperation[]): Txn => ({ kind: 'Txn', compares: [], success, failure: [] });

/** Every sequence of operations that the transaction could execute. */
function executions({ success, failure }: Txn): TxnOperation[][] {
  return [success, failure].flatMap((branch) =>
    branch.reduce<TxnOperation[][]>(
      (heads, operation) => {
        const tails = operation.kind === 'Txn' ? executions(operation) : [[operation]];
        return heads.flatMap((head) => tails.map((tail) => [...head, ...tail]));
      },
      [[]],
    ),
  );
}

function keysWrittenTwice(operations: readonly TxnOperation[]): string[] {
  return operations.flatMap((one) => {
    if (one.kind !== 'Put') return [];
    const conflicts = (other: TxnOperation): boolean =>
      other.kind === 'Put'
        ? other !== one && other.key.equals(one.key)
        : other.kind === 'DeleteRange' && includes(other, one.key);
    return operations.some(conflicts) ? [String(one.key)] : [];
  });
}

test('in older formats, finds a duplicate exactly when some execution writes a key twice', async () => {
  await fc.assert(
    fc.property(txn, (command) => {
      const expected = executions(command).flatMap(keysWrittenTwice);
      const found = findDuplicateWrite(command, FORMAT);
      assert.ok(found === null ? expected.length === 0 : expected.includes(String(found)));
    }),
    { numRuns: 1000 },
  );
});

test('only a nested put and a later nested delete may share a key', () => {
  const [write, remove] = [put('a', ''), del('a')];
  const isAccepted = (...operations: TxnOperation[]) =>
    findDuplicateWrite(txnOf(operations), PUT_THEN_DELETE_FORMAT) === null;
  assert.ok(isAccepted(txnOf([write]), txnOf([remove])));
  assert.ok(!isAccepted(txnOf([remove]), txnOf([write])));
  assert.ok(!isAccepted(txnOf([write]), remove));
  assert.ok(!isAccepted(write, txnOf([remove])));
  assert.ok(!isAccepted(txnOf([write]), txnOf([remove]), txnOf([put('a', '')])));
});

test('a transaction requires the newer format exactly if only that one accepts it', async () => {
  const nestedLists = fc.array(
    fc.oneof(
      txn,
      txn.map(({ success }) => txnOf(success.slice(0, 1))),
    ),
    { maxLength: 5 },
  );
  await fc.assert(
    fc.property(fc.oneof(txn, nestedLists.map(txnOf)), (command) => {
      const isRefused = findDuplicateWrite(command, PUT_THEN_DELETE_FORMAT) !== null;
      assert.equal(isRefused, hasDuplicates(command, true));
      if (!isRefused)
        assert.equal(requiredFormatOf(command), hasDuplicates(command, false) ? PUT_THEN_DELETE_FORMAT : FORMAT);
    }),
    { numRuns: 1000 },
  );
});

test('nesting does not multiply the comparisons of keys', (t) => {
  const flat = txnOf(Array.from({ length: 40 }, (_, n) => (n % 2 === 0 ? put(`${n}`, '') : del(`${n}`, null))));
  const deep = Array.from({ length: 20 }).reduce<Txn>((inner) => txnOf([inner, txnOf([])]), flat);
  const { mock } = t.mock.method(Buffer.prototype as Buffer, 'compare');
  findDuplicateWrite(flat, FORMAT);
  const flatCount = mock.callCount();
  findDuplicateWrite(deep, FORMAT);
  assert.equal(mock.callCount() - flatCount, flatCount);
});
