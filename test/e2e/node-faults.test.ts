// @test {"needs": ["kubernetes", "kubectl", "helm", "image-loader", "go", "node-faults"], "runsAlone": true}

/** Tests a node that loses power or network. These tests run only if a node fault command is configured. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Application } from './application.ts';
import { drain } from './drain.ts';
import { e2eSetting } from './environment.ts';
import { command, eventually, Kubectl } from './kubectl.ts';
import {
  createCluster,
  isConditionTrue,
  isSettled,
  leaderOf,
  type RaftClusterUnderTest,
  startTraffic,
  useNamespace,
} from './raft-cluster.ts';
import { report, reportGap } from './report.ts';

for (const { fault, repair, what } of [
  { fault: 'stop', repair: 'start', what: 'power' },
  { fault: 'cut', repair: 'heal', what: 'network' },
] as const) {
  test(`the leader's node loses and regains its ${what}`, async (t) => {
    const cluster = await useNamespace(t);
    const faults = e2eSetting('NODE_FAULTS');
    await createCluster(cluster, { replicas: 3 });
    const leader = await leaderOf(cluster);
    const node = await nodeOf(cluster, leader);
    await moveDnsOff(t, cluster, node);
    const traffic = await startTraffic(cluster, { node: await otherNode(cluster, node) });
    const application = await Application.start(cluster, { node: await otherNode(cluster, node) });
    const beganMs = Date.now();
    const repairNode = await breakNode(t, faults, fault, repair, node);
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
  const faults = e2eSetting('NODE_FAULTS');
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
  await breakNode(t, faults, 'stop', 'start', node);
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

async function otherNode({ kubectl }: RaftClusterUnderTest, node: string): Promise<string> {
  return (await kubectl.list('nodes')).map(({ metadata }) => metadata.name).find((name) => name !== node)!;
}

/**
 * Breaks a node and returns a function that repairs it. The repair also runs when the test ends, but never twice:
 * starting a running node adds a second kubelet, which later faults do not stop.
 */
async function breakNode(
  t: TestContext,
  faults: string,
  fault: string,
  repair: string,
  node: string,
): Promise<() => Promise<void>> {
  let isBroken = true;
  const repairNode = async (): Promise<void> => {
    if (!isBroken) return;
    await command(faults, [repair, node]);
    isBroken = false;
  };
  t.after(() => repairNode().catch(() => {}));
  await command(faults, [fault, node]);
  return repairNode;
}

async function nodeOf({ kubectl }: RaftClusterUnderTest, pod: string): Promise<string> {
  return (await kubectl.get('pod', pod))!.spec.nodeName as string;
}

async function isNodeReady({ kubectl }: RaftClusterUnderTest, node: string): Promise<boolean> {
  const found = await kubectl.get('node', node);
  return found !== null && isConditionTrue(found, 'Ready');
}

/** Moves the DNS pod off the node. On a failed node, it would cut the writers off from all other members too. */
async function moveDnsOff(t: TestContext, { environment }: RaftClusterUnderTest, node: string): Promise<void> {
  const kubectl = new Kubectl(environment.context, 'kube-system');
  const dns = 'k8s-app=kube-dns';
  await drain(t, kubectl, node, dns);
  await eventually('names to be answered elsewhere', 60_000, async () =>
    (await kubectl.list('pods', dns)).some((pod) => isConditionTrue(pod, 'Ready') && pod.spec.nodeName !== node),
  );
  await kubectl.run(['uncordon', node]);
}
