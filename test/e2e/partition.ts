/** Cuts a member off from its peers, while clients, the kubelet and the operator still reach it. */
import assert from 'node:assert/strict';
import { eventually } from './kubectl.ts';
import { loadProgramImage } from './program-image.ts';
import type { RaftClusterUnderTest } from './raft-cluster.ts';

let image: Promise<string> | undefined;

/**
 * Not every test cluster enforces NetworkPolicies, and those that do may keep established connections. So this adds
 * blackhole routes inside the pod. @returns a function that ends the partition
 */
export async function cutOff(
  cluster: RaftClusterUnderTest,
  pod: string,
  peers: readonly string[],
): Promise<() => Promise<void>> {
  const { kubectl } = cluster;
  const level = 'pod-security.kubernetes.io/enforce=privileged';
  await kubectl.run(['label', 'namespace', kubectl.namespace, level, '--overwrite']);
  const addresses = await Promise.all(peers.map(async (peer) => (await kubectl.get('pod', peer))!.status.podIP));
  await changeRoutes(cluster, pod, 'add', addresses);
  return () => changeRoutes(cluster, pod, 'delete', addresses);
}

async function changeRoutes(
  { kubectl }: RaftClusterUnderTest,
  pod: string,
  verb: 'add' | 'delete',
  addresses: readonly string[],
): Promise<void> {
  image ??= loadProgramImage('ip');
  const template = {
    image: await image,
    imagePullPolicy: 'IfNotPresent',
    securityContext: { runAsUser: 0, runAsNonRoot: false, capabilities: { add: ['NET_ADMIN'] } },
  };
  const earlier: number = (await kubectl.get('pod', pod))!.spec.ephemeralContainers?.length ?? 0;
  const ephemeralContainers = addresses.map((address, index) => ({
    ...template,
    name: `route-${earlier + index}`,
    command: ['ip', 'route', verb, 'blackhole', address],
  }));
  const patch = JSON.stringify({ spec: { ephemeralContainers } });
  await kubectl.run(['patch', 'pod', pod, '--subresource=ephemeralcontainers', '--patch', patch]);
  for (const { name, command } of ephemeralContainers) {
    const what = `${command.join(' ')} in ${pod}`;
    const ended = await eventually(what, 60_000, async () => {
      const statuses = (await kubectl.get('pod', pod))!.status.ephemeralContainerStatuses;
      return statuses?.find((status: { name: string }) => status.name === name)?.state.terminated;
    });
    assert.equal(ended.exitCode, 0, `${what} failed: ${JSON.stringify(ended)}`);
  }
}
