// @test {"runsAlone": true, "releaseOnly": true}

/**
 * Tests drains that overlap with other operations. Only this test's pods are evicted, but it must run alone: while a
 * node is cordoned, two voters of another test's cluster would share a node, and the operator would later move one.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { drain } from './drain.ts';
import { eventually } from './kubectl.ts';
import {
  changeSpec,
  conditionOf,
  createCluster,
  isConditionTrue,
  isSettled,
  leaderOf,
  type RaftClusterUnderTest,
  startTraffic,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';

/** Creates a RaftCluster with a name that no other test uses. */
async function useDrained(t: TestContext): Promise<RaftClusterUnderTest> {
  const cluster = await useNamespace(t);
  return { ...cluster, name: 'drained' };
}

const onlyDrained = 'quorate.dev/cluster=drained';

test('a node is drained during a rolling update', async (t) => {
  const cluster = await useDrained(t);
  await createCluster(cluster, { replicas: 3, updateStrategy: { minReadySeconds: 1 } });
  const traffic = await startTraffic(cluster);
  const node = (await cluster.kubectl.get('pod', 'drained-0'))!.spec.nodeName as string;
  await changeSpec(cluster, { config: { logLevel: 'debug' } });
  await untilCluster(cluster, 'the rollout to begin', (object) => object.status.plan?.action !== 'Steady');
  await drain(t, cluster.kubectl, node, onlyDrained);
  await cluster.kubectl.run(['uncordon', node]);
  await isSettled(cluster, 300_000);
  await traffic.verify();
});

test('a drain during a member replacement is blocked with a reason, then succeeds', async (t) => {
  const cluster = await useDrained(t);
  const { kubectl } = cluster;
  await createCluster(cluster, { replicas: 3 });
  const traffic = await startTraffic(cluster);
  const leader = await leaderOf(cluster);
  const [lost, other] = ['drained-0', 'drained-1', 'drained-2'].filter((name) => name !== leader);
  const node = (await kubectl.get('pod', other!))!.spec.nodeName as string;
  await kubectl.run(['delete', `pvc/data-${lost}`, `pod/${lost}`, '--wait=false']);
  await eventually(`${lost} to go`, 60_000, async () => {
    const pod = await kubectl.get('pod', lost!);
    return pod === null || !isConditionTrue(pod, 'Ready');
  });
  const blocked = untilCluster(cluster, 'the drain to be reported as blocked', (object) =>
    isConditionTrue(object, 'DrainBlocked'),
  );
  const [found] = await Promise.all([blocked, drain(t, kubectl, node, onlyDrained)]);
  assert.match(conditionOf(found, 'DrainBlocked')!.message, new RegExp(`^${other} on ${node} cannot be evicted`));
  await kubectl.run(['uncordon', node]);
  const settled = await isSettled(cluster, 300_000);
  assert.equal(conditionOf(settled, 'DrainBlocked')?.status, 'False');
  await traffic.verify();
});

test('a single voter has no disruption budget, and three voters have minAvailable 2', async (t) => {
  const cluster = await useDrained(t);
  const { kubectl } = cluster;
  await createCluster(cluster, { replicas: 1 });
  assert.equal((await kubectl.list('pdb')).length, 0);
  await changeSpec(cluster, { replicas: 3 });
  await isSettled(cluster);
  const budgets = await kubectl.list('pdb');
  assert.deepEqual(
    budgets.map(({ spec }) => spec.minAvailable),
    [2],
  );
  const allowed = await eventually('the budget to be counted', 30_000, async () => {
    const [pdb] = await kubectl.list('pdb');
    return pdb?.status?.currentHealthy === 3 ? pdb : null;
  });
  assert.equal(allowed.status.disruptionsAllowed, 1);
});
