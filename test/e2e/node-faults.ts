/** Takes the power or the network from a node. */
import type { TestContext } from 'node:test';
import { drain } from './drain.ts';
import { e2eSetting } from './environment.ts';
import { command, eventually, Kubectl } from './kubectl.ts';
import { isConditionTrue, type RaftClusterUnderTest } from './raft-cluster.ts';

const REPAIRS = { stop: 'start', cut: 'heal' } as const;

export async function otherNode({ kubectl }: RaftClusterUnderTest, node: string): Promise<string> {
  return (await kubectl.list('nodes')).map(({ metadata }) => metadata.name).find((name) => name !== node)!;
}

/**
 * Breaks a node and returns a function that repairs it. The repair also runs when the test ends, but never twice:
 * starting a running node adds a second kubelet, which later faults do not stop.
 */
export async function breakNode(
  t: TestContext,
  fault: keyof typeof REPAIRS,
  node: string,
): Promise<() => Promise<void>> {
  const faults = e2eSetting('NODE_FAULTS');
  let isBroken = true;
  const repairNode = async (): Promise<void> => {
    if (!isBroken) return;
    await command(faults, [REPAIRS[fault], node]);
    isBroken = false;
  };
  t.after(() => repairNode().catch(() => {}));
  await command(faults, [fault, node]);
  return repairNode;
}

export async function nodeOf({ kubectl }: RaftClusterUnderTest, pod: string): Promise<string> {
  return (await kubectl.get('pod', pod))!.spec.nodeName as string;
}

export async function isNodeReady({ kubectl }: RaftClusterUnderTest, node: string): Promise<boolean> {
  const found = await kubectl.get('node', node);
  return found !== null && isConditionTrue(found, 'Ready');
}

/** Moves the DNS pod off the node. On a failed node, it would cut the writers off from all other members too. */
export async function moveDnsOff(t: TestContext, { environment }: RaftClusterUnderTest, node: string): Promise<void> {
  const kubectl = new Kubectl(environment.context, 'kube-system');
  const dns = 'k8s-app=kube-dns';
  await drain(t, kubectl, node, dns);
  await eventually('names to be answered elsewhere', 60_000, async () =>
    (await kubectl.list('pods', dns)).some((pod) => isConditionTrue(pod, 'Ready') && pod.spec.nodeName !== node),
  );
  await kubectl.run(['uncordon', node]);
}
