import assert from 'node:assert/strict';
import test from 'node:test';
import { LeaseKeys } from './lease-keys.ts';

function reading(lengthOfKey = 1): { keys: LeaseKeys; reads: bigint[] } {
  const reads: bigint[] = [];
  const keys = new LeaseKeys(async (id) => {
    reads.push(id);
    return { keys: [Buffer.alloc(lengthOfKey, `${reads.length}`)], isComplete: true };
  });
  return { keys, reads };
}

test('the keys of a lease are cached until they change, even if they change during the read', async () => {
  const { keys, reads } = reading();
  await keys.of(1n);
  assert.deepEqual((await keys.of(1n)).keys.join(), '1');
  keys.changed([1n, 2n]);
  const before = keys.of(1n);
  keys.changed([1n]);
  assert.deepEqual(
    [(await before).keys.join(), (await keys.of(1n)).keys.join(), (await keys.of(1n)).keys.join()],
    ['2', '3', '3'],
  );
  assert.deepEqual(reads, [1n, 1n, 1n]);
});

test('a failed read is not cached', async () => {
  let isBroken = true;
  const keys = new LeaseKeys(async () => {
    if (isBroken) throw new Error('closed');
    return { keys: [], isComplete: true };
  });
  await assert.rejects(keys.of(1n), /closed/);
  isBroken = false;
  assert.deepEqual((await keys.of(1n)).keys, []);
});

test('the oldest leases are evicted, and a lease with large keys is cached in part', async () => {
  const { keys, reads } = reading(3000);
  for (let id = 1n; id <= 6000n; id += 1n) await keys.of(id);
  await keys.of(6000n);
  assert.equal(reads.length, 6000);
  await keys.of(1n);
  assert.equal(reads.length, 6001);
  const large = reading(5000);
  assert.equal((await large.keys.of(1n)).isComplete, false);
});

test('a lease that is cached in part keeps its first and last key, which bound a permission check', async () => {
  const [first, middle, last] = ['a', 'b', 'c'].map((letter) => Buffer.alloc(2000, letter)) as [Buffer, Buffer, Buffer];
  const keys = new LeaseKeys(async () => ({ keys: [first, middle, last], isComplete: true }));
  assert.deepEqual(await keys.of(1n), { keys: [first, last], isComplete: false });
});
