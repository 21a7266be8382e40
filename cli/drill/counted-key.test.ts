import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CountedKey } from './counted-key.ts';

/** A key with this many acknowledged writes, and one more in flight. */
function written(acknowledged: number): CountedKey {
  const key = new CountedKey('k');
  for (let n = 0; n < acknowledged; n++) {
    key.next();
    key.acknowledge();
  }
  key.next();
  return key;
}

const found = (value: number, version = value) => ({ value: String(value), version });

test('an unacknowledged write may or may not be visible', () => {
  assert.equal(written(3).beginRead()(found(3)), null);
  assert.equal(written(3).beginRead()(found(4)), null);
  assert.equal(written(0).beginRead()(null), null);
});

test('detects lost, duplicated and unknown writes', () => {
  assert.match(written(3).beginRead()(found(2))!, /write 3 was acknowledged, but a later read returned 2/);
  assert.match(written(3).beginRead()(null)!, /returned 0/);
  assert.match(written(3).beginRead()(found(3, 4))!, /3 writes were applied 4 times/);
  assert.match(written(3).beginRead()(found(3, 2))!, /only 2 of 3 writes/);
  assert.match(written(3).beginRead()(found(5))!, /returned 5, which was never written/);
  assert.match(written(3).beginRead()({ value: 'mine', version: 4 })!, /returned mine/);
});

test('a read may see concurrent writes, but must not be stale', () => {
  const key = written(3);
  const check = key.beginRead();
  key.acknowledge();
  assert.equal(check(found(3)), null);
  key.next();
  assert.equal(key.beginRead()(found(5)), null);
  assert.match(key.beginRead()(found(4))!, /returned 4 after an earlier read had returned 5/);
});
