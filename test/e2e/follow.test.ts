// @test {"releaseOnly": true}

/** Tests a standby cluster and the switchover to it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiKeyValue } from '../../client/api/keys.ts';
import { eventually } from './kubectl.ts';
import {
  changeSpec,
  createCluster,
  isSettled,
  manifest,
  type RaftClusterUnderTest,
  readMember,
  runInMember,
  startTraffic,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';

test('a standby follows a cluster under write load, and has all acknowledged writes after the switchover', async (t) => {
  const first = await useNamespace(t);
  const { kubectl } = first;
  await createCluster(first, { replicas: 1 });
  const traffic = await startTraffic(first, { members: 1 });

  const standby = { ...first, name: 'standby' };
  const follow = { endpoints: [`http://db.${kubectl.namespace}.svc:2379`], secretName: 'db-admin-token' };
  await kubectl.apply(manifest('standby', { replicas: 1, bootstrap: { follow } }));
  await untilCluster(standby, 'it to follow', ({ status }) => status?.follow?.state === 'Following');
  await untilCluster(standby, 'its copy to be complete', ({ status }) =>
    status.conditions.some(
      ({ type, status: is }: { type: string; status: string }) => type === 'Ready' && is === 'True',
    ),
  );
  const written = await countWrites(first);
  await eventually('later writes to arrive', 60_000, async () => (await countWrites(standby)) > written);
  assert.equal(await put(standby), 409);

  await changeSpec(standby, { bootstrap: { follow: { mode: 'Switch' } } });
  const acknowledged = await traffic.untilFollowing();
  await untilCluster(standby, 'it to take over', ({ status }) => status.follow.state === 'TakenOver');
  const kept = await countWrites(standby);
  assert.ok(kept >= acknowledged, `${acknowledged} writes were acknowledged, and ${kept} are there`);
  assert.equal(await put(standby), 200);
  assert.equal(await put(first), 409);
  await untilCluster(first, 'it to report its replacement', ({ status }) =>
    status.conditions.some(({ reason }: { reason: string }) => reason === 'ClusterReplaced'),
  );
  await untilCluster(standby, 'the marking Job to succeed', ({ status }) => status.follow.markSourceBy === undefined);
  await isSettled(standby);
  await eventually(
    'the pod that followed to go',
    60_000,
    async () => (await kubectl.get('deployment', 'standby-follower')) === null,
  );
});

/** The number of traffic writes in a cluster. The traffic keeps counters in its own keys, next to its lock. */
async function countWrites(cluster: RaftClusterUnderTest): Promise<number> {
  const { items } = JSON.parse(await readMember(cluster, `${cluster.name}-0`, '/v1/kv?prefix=quorate-drill/')) as {
    items: ApiKeyValue[];
  };
  return items.filter(({ key }) => key !== 'quorate-drill/lock').reduce((sum, { version }) => sum + version, 0);
}

/** Sends a write and returns the HTTP status. */
async function put(cluster: RaftClusterUnderTest): Promise<number> {
  const program = `fetch('http://127.0.0.1:2379/v1/kv/written',{method:'PUT',body:'yes'}).then(r=>console.log(r.status))`;
  return Number(await runInMember(cluster, `${cluster.name}-0`, program));
}
