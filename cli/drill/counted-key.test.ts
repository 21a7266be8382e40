import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CountedKey } from './counted-key.ts';

/** A key with this many acknowledged writes, and one more that nobody has answered yet. */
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

test('a write without an answer may be there or not', () => {
  assert.equal(written(3).beginRead()(found(3)), null);
  assert.equal(written(3).beginRead()(found(4)), null);
  assert.equal(written(0).beginRead()(null), null);
});

test('a lost write, one that is there twice, and one that nobody has sent', () => {
  assert.match(written(3).beginRead()(found(2))!, /write 3 was acknowledged, but a later read returned 2/);
  assert.match(written(3).beginRead()(null)!, /returned 0/);
  assert.match(written(3).beginRead()(found(3, 4))!, /3 writes were applied 4 times/);
  assert.match(written(3).beginRead()(found(3, 2))!, /only 2 of 3 writes/);
  assert.match(written(3).beginRead()(found(5))!, /returned 5, which was never written/);
  assert.match(written(3).beginRead()({ value: 'mine', version: 4 })!, /found mine/);
});

test('a read may find what was acknowledged while it was on its way, and none goes back', () => {
  const key = written(3);
  const judge = key.beginRead();
  key.acknowledge();
  assert.equal(judge(found(3)), null);
  key.next();
  assert.equal(key.beginRead()(found(5)), null);
  assert.match(key.beginRead()(found(4))!, /returned 4 after an earlier read had returned 5/);
});
