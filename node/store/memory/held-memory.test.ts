// @test {"sharesProcess": false}

import assert from 'node:assert/strict';
import test from 'node:test';
import { collectGarbage } from '../../../test/harness/collect-garbage.ts';
import { del, put, range, STORE_OPTIONS, StoreUnderTest } from '../testing/store-under-test.ts';

const MIB = 1 << 20;
/**
 * The cache sizes documented in docs/reference/configuration.md. The test keeps the version cache and the filter of
 * absent keys small.
 */
const MAX_BYTES = { ranges: 4 * MIB, keysOfLeases: 16 * MIB, others: MIB };

async function bufferBytes(): Promise<number> {
  // Buffers are freed once their finalizers have run, in a later event loop iteration.
  for (let n = 0; n < 3; n += 1) {
    collectGarbage();
    await new Promise(setImmediate);
  }
  return process.memoryUsage().arrayBuffers;
}

test("the store's caches stay within their limits as keys are created and deleted", async () => {
  const subject = await StoreUnderTest.create({
    ...STORE_OPTIONS,
    rangeCacheBytes: MAX_BYTES.ranges,
    recentVersions: { keysPerGeneration: 256, valueBytes: 64 * 1024 },
  });
  for (let n = 1; n <= 30; n += 1) {
    const id = BigInt(n);
    const prefix = `${n}/`;
    const large = prefix + 'x'.repeat(MIB);
    await subject.apply({ kind: 'LeaseGrant', id, ttlSeconds: 60 });
    await subject.applyAll([put(`${prefix}a`, 'v', { lease: id }), put(large, 'v', { lease: id })]);
    assert.equal((await subject.store.reads.range(range(prefix, `${n}0`))).count, 2);
    await subject.apply(del(large));
    await subject.store.reads.leaseKeys(id);
  }
  await subject.store.writeBack();
  const { engine } = subject;
  const withStore = await bufferBytes();
  const found = await StoreUnderTest.create();
  subject.store = found.store;
  const held = withStore - (await bufferBytes());
  assert.ok(engine.rows.length > 30);
  const allowed = Object.values(MAX_BYTES).reduce((sum, bytes) => sum + bytes);
  assert.ok(held <= allowed, `${held} bytes are held, ${allowed} are allowed`);
  assert.ok(held > 0, 'nothing was measured');
});
