// @test {"needs": ["kubernetes", "kubectl", "helm"], "releaseOnly": true}

/** Follows "Move to another node pool" in docs/kubernetes/scaling-and-healing.md. Each pool is one node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createCluster, isSettled, podsOf, startTraffic, untilCluster, useNamespace } from './raft-cluster.ts';
import { changeAndObserve, replace } from './replace-command.ts';
import { createStaticClass, createStaticVolume } from './static-volumes.ts';

const members = ['db-0', 'db-1', 'db-2'];

function selecting(node: string) {
  return { scheduling: { nodeSelector: { 'kubernetes.io/hostname': node } } };
}

test('after a failed rollout, members with local disks move to another node pool with their data', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  const nodes = (await kubectl.list('node')).filter(({ spec }) => spec.taints === undefined);
  const [oldNode, newNode] = nodes.map(({ metadata }) => metadata.name) as [string, string];
  const storageClassName = await createStaticClass(t, kubectl);
  for (const node of [oldNode, newNode]) for (const _ of members) await createStaticVolume(t, kubectl, node);
  await createCluster(cluster, { replicas: 3, storage: { storageClassName }, ...selecting(oldNode) });
  const traffic = await startTraffic(cluster);

  await changeAndObserve(cluster, selecting(newNode));
  await untilCluster(
    cluster,
    'to return from the failed trial',
    ({ status }) =>
      status.rollout?.retryAt !== undefined && status.rollout.trial === undefined && status.voters === '3/3',
    300_000,
  );
  const refused = await replace(cluster, ...members, '--yes').ended;
  assert.match(refused.stderr, /nothing was changed:\n.*revert the node selector.*Manual/);

  await changeAndObserve(cluster, selecting(oldNode));
  await isSettled(cluster);
  await changeAndObserve(cluster, { updateStrategy: { type: 'Manual' } });
  await changeAndObserve(cluster, selecting(newNode));
  await using move = replace(cluster, ...members, '--yes');
  const { code, stdout, stderr } = await move.ended;
  assert.equal(code, 0, `${stdout}${stderr}`);

  await changeAndObserve(cluster, { updateStrategy: { type: 'Rolling' } });
  await isSettled(cluster);
  assert.deepEqual(
    (await podsOf(cluster)).map(({ spec }) => spec.nodeName),
    [newNode, newNode, newNode],
  );
  await traffic.verify();
});
