import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../../../test/fast-check.ts';
import type { Version } from '../../engine/layout/row-values.ts';
import { VersionCache } from './version-cache.ts';

const SMALL = { keysPerGeneration: 1 << 8, valueBytes: 128 * 1024 };

const version = (key: string, value: string, extra: Partial<Version> = {}): Version => ({
  key: Buffer.from(key),
  value: Buffer.from(value),
  valueBytes: value.length,
  createRevision: 2,
  modRevision: 3,
  sub: 0,
  version: 1,
  lease: 0n,
  ...extra,
});

const find = (cache: VersionCache, key: string): Version | null | undefined => cache.get(key, Buffer.from(key));

test('a cached version is returned in full, a deleted key as null, and an unknown key as undefined', () => {
  const cache = new VersionCache(SMALL);
  const set = version('a', 'x', {
    createRevision: 2 ** 52,
    modRevision: 2 ** 53 - 1,
    sub: 7,
    version: 9,
    lease: 2n ** 63n,
  });
  cache.set('a', set);
  cache.set('b', version('b', ''));
  cache.set('c', version('c', 'x'));
  cache.set('c', null);
  assert.deepEqual(find(cache, 'a'), set);
  assert.equal(find(cache, 'b')?.value?.length, 0);
  assert.equal(find(cache, 'c'), null);
  assert.equal(find(cache, 'd'), undefined);
});

test('the cache copies its bytes, so the original buffer can be freed or modified', () => {
  const cache = new VersionCache(SMALL);
  const arrived = version('a', 'x');
  cache.set('a', arrived);
  arrived.value!.fill('y');
  assert.equal(find(cache, 'a')?.value?.toString(), 'x');
});

test('only the metadata of a large value is cached', () => {
  const cache = new VersionCache(SMALL);
  cache.set('a', version('a', 'x'.repeat(10_000)));
  assert.equal(find(cache, 'a')?.value, null);
  assert.equal(find(cache, 'a')?.valueBytes, 10_000);
});

test('unused keys are evicted while used keys stay, and only recent values are kept', () => {
  const cache = new VersionCache(SMALL);
  cache.set('hot', version('hot', 'x'));
  for (let n = 0; n < 10_000; n += 1) {
    const key = `k${n}`;
    cache.set(key, version(key, `${n}`.padEnd(1000), { modRevision: n }));
    assert.equal(find(cache, 'hot')?.modRevision, 3);
    const before = `k${n - 100}`;
    if (n < 100) continue;
    assert.equal(find(cache, before)?.modRevision, n - 100);
    const value = find(cache, before)?.value;
    assert.ok(value === null || value?.toString().trim() === `${n - 100}`);
  }
  assert.equal(find(cache, 'k0'), undefined);
  assert.equal(find(cache, 'k9999')?.value?.toString().trim(), '9999');
  assert.equal(find(cache, 'hot')?.value, null);
});

test('nothing is evicted while a generation grows', () => {
  const cache = new VersionCache({ ...SMALL, keysPerGeneration: 1 << 12 });
  const keys = Array.from({ length: 1 << 12 }, (_, n) => `k${n}`);
  keys.forEach((key, n) => {
    cache.set(key, version(key, 'x', { modRevision: n }));
  });
  keys.forEach((key, n) => {
    assert.equal(find(cache, key)?.modRevision, n);
  });
});

test('an oversized key is not cached and evicts nothing', () => {
  const cache = new VersionCache(SMALL);
  cache.set('a', version('a', 'x'));
  const long = 'k'.repeat(1 << 20);
  for (let n = 0; n < 3; n += 1) cache.set(long, version(long, 'x'));
  assert.equal(find(cache, long), undefined);
  assert.notEqual(find(cache, 'a'), undefined);
});

test('a lookup returns the latest version or a miss, whatever the generation size and key length', async () => {
  const letters = ['a', 'b', 'c', 'd', 'e'];
  const keys = fc.constantFrom('', ...letters, ...letters.map((letter) => letter.repeat(4096)), 'f'.repeat(4097));
  const steps = fc.array(fc.tuple(keys, fc.constantFrom('Set', 'Delete', 'Get')), { size: 'max', maxLength: 100 });
  await fc.assert(
    fc.property(fc.constantFrom(4, 512), steps, (keysPerGeneration, plan) => {
      const cache = new VersionCache({ ...SMALL, keysPerGeneration });
      const newest = new Map<string, Version | null>();
      for (const [n, [key, step]] of plan.entries()) {
        if (step !== 'Get') {
          newest.set(key, step === 'Set' ? version(key, `${n}`, { modRevision: n }) : null);
          cache.set(key, newest.get(key)!);
        }
        const found = find(cache, key);
        if (found === undefined)
          assert.ok(step === 'Get' || key.length > 4096, 'the version that was just set is cached');
        else assert.deepEqual(found, newest.get(key));
      }
    }),
  );
});
