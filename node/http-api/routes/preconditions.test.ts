import assert from 'node:assert/strict';
import test from 'node:test';
import type { DeleteRange, TxnResult } from '../../store/types.ts';
import { conditionalWrite, evaluateReadPreconditions, outcomeOf, preconditions } from './preconditions.ts';

const key = Buffer.from('k');
const write: DeleteRange = { kind: 'DeleteRange', key, rangeEnd: null, returnPrevious: false };

test('a request without conditional headers has no preconditions', () => assert.equal(preconditions({}, 'Read'), null));

for (const [headers, at7, at8] of [
  [{ 'if-match': '"7"' }, 'Send', 'Failed'],
  [{ 'if-match': 'W/"7"' }, 'Send', 'Failed'],
  [{ 'if-match': '*' }, 'Send', 'Send'],
  [{ 'if-match': ' ,"6" ,, "a,b", "7",' }, 'Send', 'Failed'],
  [{ 'if-match': '"x"' }, 'Failed', 'Failed'],
  [{ 'if-match': '"7.0", "+8"' }, 'Failed', 'Failed'],
  [{ 'if-match': ' * ' }, 'Send', 'Send'],
  [{ 'if-none-match': '"7"' }, 'NotModified', 'Send'],
  [{ 'if-none-match': 'W/"7"' }, 'NotModified', 'Send'],
  [{ 'if-none-match': '"6", "8"' }, 'Send', 'NotModified'],
  [{ 'if-none-match': '*' }, 'NotModified', 'NotModified'],
  [{ 'if-none-match': '"7-gzip"' }, 'Send', 'Send'],
  [{ 'if-match': '*', 'if-none-match': '"7"' }, 'NotModified', 'Send'],
  [{ 'if-match': '"8"', 'if-none-match': '"7"' }, 'Failed', 'Send'],
] as const) {
  test(`a read with ${JSON.stringify(headers)} is ${at7} at revision 7 and ${at8} at revision 8`, () => {
    assert.equal(evaluateReadPreconditions(preconditions(headers, 'Read')!, 7), at7);
    assert.equal(evaluateReadPreconditions(preconditions(headers, 'Read')!, 8), at8);
  });
}

test('a conditional write becomes a single transaction', () => {
  const comparesOf = (headers: Record<string, string>) =>
    conditionalWrite(preconditions(headers, 'Write')!, write).compares;
  const on = { key, rangeEnd: null };
  assert.deepEqual(comparesOf({ 'if-match': '"7"' }), [{ ...on, comparison: 'Equal', target: 'Mod', number: 7 }]);
  assert.deepEqual(comparesOf({ 'if-match': '*' }), [{ ...on, comparison: 'NotEqual', target: 'Create', number: 0 }]);
  assert.deepEqual(comparesOf({ 'if-none-match': '*' }), [{ ...on, comparison: 'Equal', target: 'Create', number: 0 }]);
  assert.deepEqual(comparesOf({ 'if-none-match': '"7"' }), [
    { ...on, comparison: 'NotEqual', target: 'Mod', number: 7 },
  ]);
});

test('the outcome is found in nested transaction results', () => {
  const done = { kind: 'DeleteRange', revision: 9, deleted: 1, previous: [] } as const;
  const txn = (one: TxnResult['results'][number]): TxnResult => ({
    kind: 'Txn',
    revision: 9,
    succeeded: true,
    results: [one],
  });
  assert.equal(outcomeOf(txn(txn(done))), done);
});

for (const tag of ['7', '"7" "8"', '"7', '"7", *', '', ' , ']) {
  test(`If-Match: '${tag}' is rejected`, () => {
    assert.throws(() => preconditions({ 'if-match': tag }, 'Read'), {
      code: 'invalid_request',
      message: /double quotes/,
    });
  });
}

test('a revision that no key can have is dropped, because a log entry could not hold it', () => {
  assert.deepEqual(preconditions({ 'if-match': `"${2 ** 53}", "7"` }, 'Read')?.match, [7]);
});

test('a list with too many revisions is rejected', () => {
  const tags = (length: number): string => Array.from({ length }, (_, at) => `"${at}"`).join();
  assert.equal(preconditions({ 'if-none-match': tags(128) }, 'Read')?.noneMatch?.length, 128);
  assert.throws(() => preconditions({ 'if-none-match': tags(129) }, 'Read'), /at most 128 revisions/);
});
