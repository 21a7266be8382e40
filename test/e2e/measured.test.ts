// @test {"releaseOnly": true}

/**
 * Measures the operator's figures in docs/reference/performance.md, except those for nodes and drains. They are
 * valid only when this file runs alone, because other tests compete for CPU.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually, type KubeJson } from './kubectl.ts';
import {
  changeSpec,
  createCluster,
  isConditionTrue,
  isSettled,
  leaderOf,
  manifest,
  memberStatus,
  podsOf,
  type RaftClusterUnderTest,
  startTraffic,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';
import { report, reportGap } from './report.ts';

test('a minimal manifest creates a cluster that responds on its Service and has readable kubectl output', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl, name } = cluster;
  const beganMs = Date.now();
  await kubectl.apply(manifest(name, { replicas: 3 }));
  await untilCluster(cluster, 'Ready', (object) => isConditionTrue(object, 'Ready'));
  report('apply to Ready', `${((Date.now() - beganMs) / 1000).toFixed(1)} s`);

  // A readiness probe can fail for a moment on a busy machine.
  const ready = await isSettled(cluster);
  const [head, row] = await eventually('kubectl to show three ready voters and a leader', 120_000, async () => {
    const shown = await kubectl.run(['get', 'raft', name]);
    const table = shown
      .trim()
      .split('\n')
      .map((line) => line.trim().split(/\s{2,}/));
    return /\sTrue\s+3\/3\s+db-\d\s/.test(shown) && table;
  });
  assert.deepEqual(head, ['NAME', 'READY', 'VOTERS', 'LEADER', 'VERSION', 'STATUS', 'AGE']);
  assert.deepEqual(row?.slice(0, 3), [name, 'True', '3/3']);
  assert.match(row?.[3] ?? '', /^db-[012]$/);
  assert.match(await kubectl.run(['describe', 'raftcluster', name]), /Events:[\s\S]*\bNormal\b/);
  assert.equal(ready.status.replicas, 3);
  assert.equal(ready.status.members.length, 3);

  const traffic = await startTraffic(cluster);
  const scale = await readScale(cluster);
  assert.equal(scale.spec.replicas, 3);
  assert.equal(scale.status.replicas, 3);
  const selected = await kubectl.list('pods', scale.status.selector);
  assert.equal(selected.length, 3);
  await traffic.verify();
});

test('kubectl scale goes from 1 to 3 to 5 to 3 to 1 members', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl, name } = cluster;
  await createCluster(cluster, { replicas: 1 });
  const traffic = await startTraffic(cluster, { members: 5 });
  for (const replicas of [3, 5, 3, 1]) {
    const beganMs = Date.now();
    await kubectl.run(['scale', `raft/${name}`, `--replicas=${replicas}`]);
    const settled = await isSettled(cluster);
    reportGap(`scale to ${replicas}`, await traffic.longestGap(beganMs));
    assert.equal(settled.status.members.length, replicas);
    assert.equal(
      (await podsOf(cluster)).filter((pod) => pod.metadata.deletionTimestamp === undefined).length,
      replicas,
    );
    const scale = await readScale(cluster);
    assert.deepEqual([scale.spec.replicas, scale.status.replicas], [replicas, replicas]);
    const selected = await kubectl.list('pods', scale.status.selector);
    assert.equal(selected.filter(({ metadata }) => metadata.deletionTimestamp === undefined).length, replicas);
    const { members = [] } = await memberStatus(cluster, `${name}-0`);
    assert.deepEqual(
      members.map((member) => `${member.name} ${member.role}`).sort(),
      Array.from({ length: replicas }, (_, ordinal) => `${name}-${ordinal} Voter`),
    );
  }
  await eventually(
    'the volumes of members that are gone to be deleted',
    60_000,
    async () => (await kubectl.list('pvc')).length === 1,
  );
  await traffic.verify();
});

test('a changed setting restarts every pod, one at a time, the leader last', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  await createCluster(cluster, { replicas: 3, updateStrategy: { minReadySeconds: 1 } });
  const traffic = await startTraffic(cluster);
  const before = new Map((await podsOf(cluster)).map(({ metadata }) => [metadata.name, metadata.uid]));
  const leader = await leaderOf(cluster);
  const { term } = await memberStatus(cluster, leader);
  const beganMs = Date.now();
  await changeSpec(cluster, { config: { logLevel: 'debug' } });
  const order: string[] = [];
  const wasReady = new Set(before.values());
  await eventually('all pods to be replaced', 300_000, async () => {
    const pods = await podsOf(cluster);
    for (const pod of pods) if (isConditionTrue(pod, 'Ready')) wasReady.add(pod.metadata.uid);
    // A running pod that misses a readiness probe on a busy machine was not taken down by the operator.
    const unavailable = pods.filter(
      ({ metadata }) => !wasReady.has(metadata.uid) || metadata.deletionTimestamp !== undefined,
    );
    assert.ok(
      unavailable.length + (3 - pods.length) <= 1,
      `${unavailable.map(({ metadata }) => metadata.name)} are away at once`,
    );
    for (const { metadata } of pods) {
      if (metadata.uid !== before.get(metadata.name) && !order.includes(metadata.name)) order.push(metadata.name);
    }
    return order.length === 3;
  });
  await isSettled(cluster);
  const elections = (await memberStatus(cluster, leader)).term! - term!;
  assert.ok(elections > 0, 'the leader restarts, so another one leads');
  // More than one election means that leadership also moved spontaneously, for example because the leader got no CPU
  // for an election timeout.
  if (elections === 1) assert.equal(order.at(-1), leader, `the order was ${order}`);
  else console.log(`${elections} elections: that the leader goes last cannot be told from the order ${order}`);
  reportGap('upgrade of all three members', await traffic.longestGap(beganMs));
  report('upgrade of all three members', `${((Date.now() - beganMs) / 1000).toFixed(0)} s`);
  await traffic.verify();
  assert.match(await kubectl.run(['get', 'events']), /Evict|Restart/i);
});

test('a deleted pod and a killed leader restart with their member identities', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  await createCluster(cluster, { replicas: 3 });
  const traffic = await startTraffic(cluster);
  const before = await memberStatus(cluster, 'db-0');
  for (const { how, args } of [
    { how: "the leader's pod deleted", args: [] },
    { how: "the leader's pod killed", args: ['--force', '--grace-period=0'] },
  ]) {
    const leader = await leaderOf(cluster);
    const former = await memberStatus(cluster, leader);
    const pod = await kubectl.get('pod', leader);
    const beganMs = Date.now();
    await kubectl.run(['delete', 'pod', leader, '--wait=false', ...args]);
    await eventually(`${leader} to come back`, 120_000, async () => {
      const now = await kubectl.get('pod', leader);
      if (now === null || now.metadata.uid === pod!.metadata.uid) return null;
      const status = await memberStatus(cluster, leader);
      return status.state === 'Member' ? status : null;
    });
    const returned = await memberStatus(cluster, leader);
    assert.equal(returned.member_id, former.member_id);
    assert.equal(returned.incarnation, former.incarnation);
    assert.equal(returned.config_index, before.config_index, 'the membership has changed');
    await isSettled(cluster);
    reportGap(how, await traffic.longestGap(beganMs));
  }
  await traffic.verify();
});

/** Reads the `scale` subresource, as an HPA does. */
async function readScale({ kubectl, name }: RaftClusterUnderTest): Promise<KubeJson> {
  const path = `/apis/quorate.dev/v1/namespaces/${kubectl.namespace}/raftclusters/${name}/scale`;
  return JSON.parse(await kubectl.run(['get', '--raw', path]));
}
