// @test {"needs": ["kubernetes", "kubectl", "helm", "image-loader", "go"], "runsAlone": true, "releaseOnly": true}

/** Tests that any single node can be drained without losing quorum or disturbing an application. */
import { test } from 'node:test';
import { Application } from './application.ts';
import { drain } from './drain.ts';
import {
  createCluster,
  isSettled,
  podsOf,
  type RaftClusterUnderTest,
  startTraffic,
  useNamespace,
} from './raft-cluster.ts';
import { reportGap } from './report.ts';

test('each node is drained in turn', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, { replicas: 3 });
  const traffic = await startTraffic(cluster);
  const application = await Application.start(cluster);
  for (const node of await nodesOf(cluster)) {
    const beganMs = Date.now();
    await drain(t, cluster.kubectl, node);
    await cluster.kubectl.run(['uncordon', node]);
    await isSettled(cluster);
    reportGap('drain of a node', await traffic.longestGap(beganMs));
    await application.assertUndisturbed();
  }
  await traffic.verify();
});

/** The nodes that run a member. */
async function nodesOf(cluster: RaftClusterUnderTest): Promise<string[]> {
  const pods = await podsOf(cluster);
  return [...new Set(pods.map(({ spec }) => spec.nodeName as string))];
}
