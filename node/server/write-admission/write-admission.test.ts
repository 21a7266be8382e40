import assert from 'node:assert/strict';
import test from 'node:test';
import { until } from '../../../test/harness/until.ts';
import { BY_MEMBER } from '../../store/cluster/auth/proposer.ts';
import { put } from '../../store/testing/store-under-test.ts';
import { LONG_TIMEOUT, startTestCluster } from '../testing/test-cluster.ts';

const OPTIONS = { ...LONG_TIMEOUT, proposer: BY_MEMBER };

test('every member names the member whose disk is nearly full', async (t) => {
  const { machines } = await startTestCluster(t, 3);
  const members = machines.map(({ member }) => member);
  const leader = members.find(({ replica }) => replica!.leader.isSelf)!;
  const full = members.find((member) => member !== leader)!.replica!;
  t.mock.getter(full.space, 'shouldReportLow', () => true);
  await until(() => leader.replica!.space.isGrowthRefused);
  // The report expires, and a follower waits only briefly for the names.
  for (const machine of machines) machine.stopClock();
  const message = new RegExp(`^the disk of member m${full.id} is nearly full`);
  for (const member of members)
    await assert.rejects(member.propose(put('k', 'v'), OPTIONS), { code: 'no_space', message });
});
