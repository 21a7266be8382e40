// @test {"needs": ["kubernetes", "kubectl", "helm", "image-loader", "go", "node-faults"], "runsAlone": true, "releaseOnly": true}

/** Tests a node that loses power or network. These tests run only if a node fault command is configured. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Application } from './application.ts';
import { eventually } from './kubectl.ts';
import { breakNode, isNodeReady, moveDnsOff, nodeOf, otherNode } from './node-faults.ts';
import { createCluster, isSettled, leaderOf, startTraffic, useNamespace } from './raft-cluster.ts';
import { report, reportGap } from './report.ts';

for (const { fault, what } of [
  { fault: 'stop', what: 'power' },
  { fault: 'cut', what: 'network' },
] as const) {
  test(`the leader's node loses and regains its ${what}`, async (t) => {
    const cluster = await useNamespace(t);
    await createCluster(cluster, { replicas: 3 });
    const leader = await leaderOf(cluster);
    const node = await nodeOf(cluster, leader);
    await moveDnsOff(t, cluster, node);
    const traffic = await startTraffic(cluster, { node: await otherNode(cluster, node) });
    const application = await Application.start(cluster, { node: await otherNode(cluster, node) });
    const beganMs = Date.now();
    const repairNode = await breakNode(t, fault, node);
    await traffic.keepsRevisions(60_000);
    await eventually('the node to be missed', 120_000, async () => !(await isNodeReady(cluster, node)));
    reportGap(`the leader's node without ${what}`, await traffic.longestGap(beganMs));
    // A node without a network closes no connection, so only the keepalives move its clients.
    const gapsMs = (await application.untilServed()).map(({ longestPutGapMs }) => longestPutGapMs);
    report(`the leader's node without ${what}: longest gap between an etcd client's puts`, `${Math.max(...gapsMs)} ms`);
    await repairNode();
    await eventually('the node to be back', 120_000, () => isNodeReady(cluster, node));
    await isSettled(cluster, 300_000);
    await traffic.verify();
  });
}

test('a pod on a dead node is deleted only after the node is marked out of service', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  await createCluster(cluster, {
    replicas: 3,
    healing: { notReadyAfterSeconds: 10 },
    scheduling: {
      tolerations: ['not-ready', 'unreachable'].map((key) => ({
        key: `node.kubernetes.io/${key}`,
        operator: 'Exists',
        effect: 'NoExecute',
        tolerationSeconds: 5,
      })),
    },
  });
  const node = await nodeOf(cluster, 'db-2');
  const traffic = await startTraffic(cluster, { node: await otherNode(cluster, node) });
  const former = (await kubectl.get('pod', 'db-2'))!;
  await breakNode(t, 'stop', node);
  await eventually(
    'the pod to be terminating',
    120_000,
    async () => (await kubectl.get('pod', 'db-2'))?.metadata.deletionTimestamp !== undefined,
  );
  await traffic.keepsRevisions();
  assert.equal((await kubectl.get('pod', 'db-2'))?.metadata.uid, former.metadata.uid, 'its process may still run');
  await kubectl.run(['taint', 'node', node, 'node.kubernetes.io/out-of-service=nodeshutdown:NoExecute']);
  t.after(() => kubectl.run(['taint', 'node', node, 'node.kubernetes.io/out-of-service-']).catch(() => ''));
  await eventually('another pod', 120_000, async () => {
    const pod = await kubectl.get('pod', 'db-2');
    return pod !== null && pod.metadata.uid !== former.metadata.uid;
  });
  await isSettled(cluster, 300_000);
  await traffic.verify();
});
