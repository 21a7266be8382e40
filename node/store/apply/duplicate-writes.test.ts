import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../../test/fast-check.ts';
import { includes } from '../keys/key-range.ts';
import { del, put } from '../testing/store-under-test.ts';
import type { Txn, TxnOperation } from '../types.ts';
import { findDuplicateWrite } from './duplicate-writes.ts';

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

test('finds a duplicate exactly when some execution writes a key twice', async () => {
  await fc.assert(
    fc.property(txn, (command) => {
      const expected = executions(command).flatMap(keysWrittenTwice);
      const found = findDuplicateWrite(command);
      assert.ok(found === null ? expected.length === 0 : expected.includes(String(found)));
    }),
    { numRuns: 1000 },
  );
});

test('nesting does not multiply the comparisons of keys', (t) => {
  const txnOf = (success: TxnOperation[]): Txn => ({ kind: 'Txn', compares: [], success, failure: [] });
  const flat = txnOf(Array.from({ length: 40 }, (_, n) => (n % 2 === 0 ? put(`${n}`, '') : del(`${n}`, null))));
  const deep = Array.from({ length: 20 }).reduce<Txn>((inner) => txnOf([inner, txnOf([])]), flat);
  const { mock } = t.mock.method(Buffer.prototype as Buffer, 'compare');
  findDuplicateWrite(flat);
  const flatCount = mock.callCount();
  findDuplicateWrite(deep);
  assert.equal(mock.callCount() - flatCount, flatCount);
});
