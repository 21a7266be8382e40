import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../test/fast-check.ts';
import { TokenBucket } from './token-bucket.ts';

test('a caller that waits as instructed stays within the rate and burst, and achieves the full rate', async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1000, max: 1_000_000 }),
      fc.array(fc.record({ count: fc.integer({ min: 1, max: 50_000 }), idleMs: fc.nat(200) }), { minLength: 1 }),
      (perSecond, takes) => {
        const bucket = new TokenBucket({ perSecond, burst: perSecond * 0.1 });
        let nowMs = 0;
        let total = 0;
        let idleMs = 0;
        for (const take of takes) {
          nowMs += take.idleMs;
          idleMs += take.idleMs;
          nowMs += bucket.reserve(nowMs, take.count);
          total += take.count;
          assert.ok(total <= (nowMs / 1000) * perSecond + perSecond * 0.1 + 1e-3);
        }
        assert.ok(nowMs <= idleMs + (total / perSecond) * 1000 + 1e-3);
      },
    ),
  );
});

test('an unlimited bucket never delays', () => {
  const bucket = new TokenBucket({ perSecond: Number.POSITIVE_INFINITY, burst: Number.POSITIVE_INFINITY });
  for (const nowMs of [0, 0, 1]) assert.equal(bucket.reserve(nowMs, 1e12), 0);
});

test('a burst is sent immediately, and later requests at the configured rate', () => {
  const bucket = new TokenBucket({ perSecond: 10, burst: 3 });
  assert.deepEqual(
    [1, 2, 3, 4, 5].map(() => bucket.reserve(0)),
    [0, 0, 0, 100, 200],
  );
});

test('credit refills over time, up to the burst size', () => {
  const bucket = new TokenBucket({ perSecond: 10, burst: 2 });
  for (let used = 0; used < 2; used += 1) bucket.reserve(0);
  assert.ok(bucket.isEmpty(0));
  assert.equal(bucket.reserve(100), 0);
  assert.deepEqual(
    [1, 2, 3].map(() => bucket.reserve(60_000)),
    [0, 0, 100],
  );
});

test('a hold from the API server delays all requests', () => {
  const bucket = new TokenBucket({ perSecond: 10, burst: 2 });
  bucket.hold(5000);
  assert.equal(bucket.reserve(1000), 4000);
});

test('a rate limit allows a burst, then the configured rate', () => {
  let nowMs = 0;
  const bucket = new TokenBucket({ burst: 10, perSecond: 100 });
  const spend = (): boolean => bucket.reserve(nowMs) === 0;
  for (let n = 0; n < 10; n += 1) assert.ok(spend());
  assert.ok(!spend());
  nowMs = 100;
  let passed = 0;
  while (spend()) passed += 1;
  assert.equal(passed, 9); // the rejected event counts too
  nowMs = 1_000_000;
  passed = 0;
  while (spend()) passed += 1;
  assert.equal(passed, 10);
});

test('earned tokens can be spent, up to the burst size', () => {
  const bucket = new TokenBucket({ burst: 2, perSecond: 0 });
  const spend = (): boolean => bucket.reserve(0) === 0;
  bucket.earn(100);
  assert.deepEqual([spend(), spend(), spend()], [true, true, false]);
  bucket.earn(2);
  assert.deepEqual([spend(), spend()], [true, false]);
});
