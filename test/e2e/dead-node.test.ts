// @test {"needs": ["kubernetes", "kubectl", "helm", "image-loader", "go", "node-faults"], "runsAlone": true, "releaseOnly": true}

/** Tests `healing.deadNodeAfterSeconds` with a node that keeps running its member, but has no network. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Application } from './application.ts';
import { expectReplacement } from './dead-member.ts';
import { eventually } from './kubectl.ts';
import { breakNode, isNodeReady, moveDnsOff, nodeOf, otherNode } from './node-faults.ts';
import {
  createCluster,
  isSettled,
  leaderOf,
  memberStatus,
  podUids,
  startTraffic,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';
import { report } from './report.ts';
import { createStaticClass, createStaticVolume } from './static-volumes.ts';

test('the leader on a cut-off node is replaced, and the return of the node disturbs no member or client', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, { replicas: 3, healing: { deadNodeAfterSeconds: 60 } });
  const pod = await leaderOf(cluster);
  const former = await memberStatus(cluster, pod);
  const node = await nodeOf(cluster, pod);
  await moveDnsOff(t, cluster, node);
  const elsewhere = { node: await otherNode(cluster, node) };
  const traffic = await startTraffic(cluster, elsewhere);
  const application = await Application.start(cluster, elsewhere);

  const cutAtMs = Date.now();
  const reconnect = await breakNode(t, 'cut', node);
  await expectReplacement(cluster, pod, () => traffic.keepsRevisions(60_000));
  await isSettled(cluster);
  report('a dead node with a delay of 60 s: three healthy voters after', `${Date.now() - cutAtMs} ms`);
  const successor = await memberStatus(cluster, pod);
  assert.notEqual(successor.member_id, former.member_id);
  assert.notEqual(await nodeOf(cluster, pod), node);

  await application.untilServed();
  const failures = await application.failures();
  const pods = await podUids(cluster);
  await reconnect();
  await eventually('the node to be back', 120_000, () => isNodeReady(cluster, node));
  await application.untilServed();
  assert.deepEqual(await application.failures(), failures);
  assert.deepEqual(await podUids(cluster), pods);
  assert.equal((await memberStatus(cluster, pod)).term, successor.term);
  await traffic.verify();
});

test('with static local volumes, only a member whose successor has a place and a volume is replaced', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  const workers = await kubectl.list('nodes', '!node-role.kubernetes.io/control-plane');
  const nodes = workers.map(({ metadata }) => metadata.name);
  const [survivor, dead] = [nodes[0]!, nodes[2]!];
  const storageClassName = await createStaticClass(t, kubectl);
  for (const [ordinal, node] of nodes.entries()) await createStaticVolume(t, kubectl, node, `db-${ordinal}`);
  await createStaticVolume(t, kubectl, dead, 'db-read-0');
  await createCluster(cluster, {
    replicas: 3,
    readReplicas: 1,
    storage: { storageClassName },
    healing: { deadNodeAfterSeconds: 60 },
  });
  const voter = await memberStatus(cluster, 'db-2');
  const untilPlanSays = (text: RegExp) =>
    untilCluster(cluster, `the plan to say ${text}`, ({ status }) => text.test(status.plan.blockers.join('\n')));
  await moveDnsOff(t, cluster, dead);
  const traffic = await startTraffic(cluster, { node: survivor });

  const reconnect = await breakNode(t, 'cut', dead);
  await untilPlanSays(/db-2.* needs another node without a voter/);
  await kubectl.run(['delete', 'pod', 'db-read-0', '--force', '--grace-period=0']);
  await untilPlanSays(/db-read-0 cannot be scheduled.* Available PersistentVolume/);
  // The voter would get this volume first, if it were allowed to share a node.
  await expectReplacement(cluster, 'db-read-0', () => createStaticVolume(t, kubectl, survivor));

  await reconnect();
  await isSettled(cluster);
  assert.equal(await nodeOf(cluster, 'db-read-0'), survivor);
  assert.equal((await memberStatus(cluster, 'db-2')).member_id, voter.member_id);
  await traffic.verify();
});
