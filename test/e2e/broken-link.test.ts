// @test {"needs": ["kubernetes", "kubectl", "helm", "image-loader", "go", "iproute2"], "runsAlone": true, "releaseOnly": true}

/** This test runs alone, because a leader never hands over to a member that other clusters starve of CPU time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from './kubectl.ts';
import { cutOff } from './partition.ts';
import { changeSpec, createCluster, isSettled, leaderOf, memberStatus, useNamespace } from './raft-cluster.ts';

test('a leader that loses one of four followers hands over, and a rollout then moves the leadership once', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, { replicas: 5, updateStrategy: { minReadySeconds: 1 } });
  const leader = await leaderOf(cluster);
  const follower = leader === 'db-0' ? 'db-1' : 'db-0';
  await cutOff(cluster, follower, [leader]);
  await eventually('a handover', 120_000, async () =>
    (await cluster.kubectl.run(['logs', leader, '-c', 'member'])).includes('"reason":"BrokenLink"'),
  );
  const { term } = await eventually(`${follower} to follow the successor`, 60_000, async () => {
    const status = await memberStatus(cluster, follower);
    return status.leader !== 0 && status;
  });
  await changeSpec(cluster, { restartedAt: new Date().toISOString() });
  await isSettled(cluster, 360_000);
  assert.equal((await memberStatus(cluster, follower)).term, term! + 1);
});
