// @test {"needs": ["kubernetes", "kubectl", "helm", "image-loader", "go", "node-faults"], "runsAlone": true}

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
  useNamespace,
} from './raft-cluster.ts';
import { report } from './report.ts';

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
