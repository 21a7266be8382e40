import assert from 'node:assert/strict';
import { test } from 'node:test';
import { del, put, range } from '../testing/store-under-test.ts';
import type { Txn, TxnOperation } from '../types.ts';
import { growsStore, payloadBytes } from './commands.ts';

const txn = (success: readonly TxnOperation[], failure: readonly TxnOperation[] = []): Txn => ({
  kind: 'Txn',
  compares: [],
  success,
  failure,
});

test('a transaction grows the store if any nested operation in any branch does', () => {
  assert.equal(growsStore(txn([del('a'), range('b')])), false);
  assert.equal(growsStore(txn([del('a')], [txn([], [put('b', '1')])])), true);
});

test('the payload of a transaction includes the keys and values of all its operations', () => {
  const compare = { key: Buffer.from('ab'), rangeEnd: Buffer.from('ac'), comparison: 'Equal' } as const;
  const compares = [{ ...compare, target: 'Value', value: Buffer.from('xyz') } as const];
  const inner = txn([put('k', 'vw'), put('k', '', { value: 'Keep' })], [del('a', 'b')]);
  assert.equal(payloadBytes({ ...txn([inner], [range('c')]), compares }), 7 + 3 + 1 + 2 + 1);
});
