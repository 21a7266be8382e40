// @test {"releaseOnly": true}

/** Tests a standby cluster and the switchover and failover to it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiKeyValue } from '../../client/api/keys.ts';
import { eventually } from './kubectl.ts';
import {
  changeSpec,
  createCluster,
  isConditionTrue,
  isSettled,
  manifest,
  podsOf,
  type RaftClusterUnderTest,
  readMember,
  runInMember,
  startTraffic,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';

test('a standby follows a cluster under write load, and has all acknowledged writes after the switchover', async (t) => {
  const first = await useNamespace(t);
  await createCluster(first, { replicas: 1 });
  const traffic = await startTraffic(first, { members: 1 });

  const standby = await createStandby(first);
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
  await untilFollowerRemoved(standby);
});

test('after a failover, the follower stays until it has fenced the returning source', async (t) => {
  const source = await useNamespace(t);
  const { kubectl } = source;
  await createCluster(source, { replicas: 1 });
  const standby = await createStandby(source);
  await changeSpec(source, { replicas: 0 });
  await eventually('the source to stop', 120_000, async () => (await podsOf(source)).length === 0);

  const failover = ['quorate', 'follow', '--failover', '--yes', '--token-file', '/etc/quorate/admin/token'];
  await kubectl.run(['exec', 'standby-0', '--', ...failover]);
  assert.equal(await put(standby), 200);
  await untilCluster(standby, 'it to take over', ({ status }) => status.follow.state === 'TakenOver');
  assert.equal((await isSettled(standby)).status.follow.awaitsFence, true);
  assert.notEqual(await kubectl.get('deployment', 'standby-follower'), null);

  await changeSpec(source, { replicas: 1 });
  await untilCluster(standby, 'the fence', ({ status }) => status.follow.awaitsFence === undefined, 240_000);
  assert.equal(await put(source), 409);
  assert.equal(await put(standby), 200);
  await untilFollowerRemoved(standby);
  assert.match(await kubectl.run(['get', 'events', '--field-selector=reason=SourceFenced']), /has fenced cluster/);
});

async function createStandby(source: RaftClusterUnderTest): Promise<RaftClusterUnderTest> {
  const { kubectl } = source;
  const standby = { ...source, name: 'standby' };
  const follow = { endpoints: [`http://db.${kubectl.namespace}.svc:2379`], secretName: 'db-admin-token' };
  await kubectl.apply(manifest('standby', { replicas: 1, bootstrap: { follow } }));
  await untilCluster(standby, 'it to follow', ({ status }) => status?.follow?.state === 'Following');
  await untilCluster(standby, 'its copy to be complete', (now) => isConditionTrue(now, 'Ready'));
  return standby;
}

async function untilFollowerRemoved({ kubectl }: RaftClusterUnderTest): Promise<void> {
  await eventually(
    'the follower to be removed',
    60_000,
    async () => (await kubectl.get('deployment', 'standby-follower')) === null,
  );
}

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
