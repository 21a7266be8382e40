import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FORMAT, RAISE_REVISION_FORMAT } from '../../formats/data-formats.ts';
import { BY_MEMBER } from '../../store/cluster/auth/proposer.ts';
import { LONG_TIMEOUT, startTestCluster, TEST_CLUSTER_ID, type TestMachine } from '../testing/test-cluster.ts';

test('raising the revision raises the data format, unless the cluster refuses it', async (t) => {
  const [{ member }] = (await startTestCluster(t, 1)).machines as [TestMachine];
  const options = { ...LONG_TIMEOUT, proposer: BY_MEMBER };
  const raise = async () => {
    const { kind } = await member.propose({ kind: 'RaiseRevision', revision: 1000 }, options);
    return [kind, member.replica!.state.clusterFormat];
  };
  const fence = { cluster: TEST_CLUSTER_ID, successor: '00000000000000c2', attempt: 1 };
  await member.propose({ kind: 'Replicate', change: { kind: 'Fence', ...fence }, wallMs: 1 }, options);
  assert.deepEqual(await raise(), ['Failed', FORMAT]);
  await member.propose({ kind: 'Replicate', change: { kind: 'Unfence', ...fence }, wallMs: 1 }, options);
  assert.deepEqual(await raise(), ['Compact', RAISE_REVISION_FORMAT]);
});
