import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RECORD_BYTES } from '../../store/history/index.ts';
import { put } from '../../store/testing/store-under-test.ts';
import type { Txn, TxnOperation } from '../../store/types.ts';
import { footprintOf } from './footprint.ts';

function txn(success: TxnOperation[], failure: TxnOperation[]): Txn {
  return { kind: 'Txn', compares: [], success, failure };
}

test('a transaction has the puts of all branches, and grows by its larger branch', () => {
  const [first, nested, large] = [put('a', '1'), put('nested', '2'), put('b', 'x'.repeat(1000))];
  assert.deepEqual(footprintOf(txn([first, txn([], [nested])], [large])), {
    puts: [first, nested, large],
    growthBytes: RECORD_BYTES + 1001,
    longestKeyBytes: 6,
    mayGrantLease: false,
  });
});
