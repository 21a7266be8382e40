import { test } from 'node:test';
import { until } from '../../../test/harness/until.ts';
import { withDeadline } from '../../../test/harness/with-deadline.ts';
import { BY_MEMBER } from '../../store/cluster/auth/proposer.ts';
import { LONG_TIMEOUT, startTestCluster } from './test-cluster.ts';

test('the cleanup ends although the clocks are stopped and the leader cannot commit its last checkpoint', async () => {
  const cleanUps: (() => Promise<void>)[] = [];
  const { machines, network } = await startTestCluster({ after: (cleanUp) => void cleanUps.push(cleanUp) }, 3);
  const leader = await until(() => machines.find(({ member }) => member.replica!.leadership.duties !== null));
  for (const machine of machines) machine.stopClock();
  await leader.member.propose(
    { kind: 'LeaseGrant', id: 7n, ttlSeconds: 3600 },
    { ...LONG_TIMEOUT, proposer: BY_MEMBER },
  );
  leader.leadFor(5000);
  network.links.set(leader.id, 'Partitioned');
  for (const cleanUp of cleanUps) await withDeadline('the members to stop', cleanUp());
});
