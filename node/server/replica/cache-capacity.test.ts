import assert from 'node:assert/strict';
import test from 'node:test';
import { until } from '../../../test/harness/until.ts';
import { BY_MEMBER } from '../../store/cluster/auth/proposer.ts';
import { put } from '../../store/testing/store-under-test.ts';
import { LONG_TIMEOUT, startTestCluster } from '../testing/test-cluster.ts';

const KEYS = 20;

test('the range cache shrinks and grows with what the process can spare, up to its own maximum', async (t) => {
  const { machines } = await startTestCluster(t, 1, { thresholds: { rangeCacheBytes: 1_000_000 } });
  const { member } = machines[0]!;
  const cache = () => member.counts().cache;
  for (let n = 0; n < KEYS; n++)
    await member.propose(put(`key ${n}`, 'v'.repeat(2000)), { ...LONG_TIMEOUT, proposer: BY_MEMBER });
  await until('the store to be cached', () => cache().keyCount === KEYS);

  member.admission.cacheLimitBytes = 10_000;
  await until('the cache to shrink', () => cache().bytes <= 10_000);
  assert.equal(cache().capacityBytes, 10_000);

  member.admission.cacheLimitBytes = 2_000_000;
  await until('the store to be cached again', () => cache().keyCount === KEYS);
  assert.equal(cache().capacityBytes, 1_000_000);
});
