// @test {"needs": ["kubernetes", "kubectl", "helm", "image-builder", "image-loader", "git-history", "go"], "runsAlone": true, "releaseOnly": true}

/**
 * Upgrades the operator from 0.11.0, under which a RaftUser left its cluster open. Anonymous applications keep working
 * with `authentication: Disabled`, whether it is set before the upgrade or after it.
 */
import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../../operator/api/types.ts';
import { releases } from '../../tools/release/releases.ts';
import { releasedTree } from '../upgrade/released-tree.ts';
import { Application } from './application.ts';
import { installOperator } from './operator.ts';
import { startOutageWriter, verifyWrites } from './outage-writer.ts';
import {
  changeSpec,
  conditionOf,
  createCluster,
  isSettled,
  podUids,
  type RaftClusterUnderTest,
  runInMember,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';
import { releasedImage } from './released-image.ts';

const release = releases.find(({ version }) => version === '0.11.0')!;

test('the upgrade step prevents every failed write, and ends the outage if it is taken late', async (t) => {
  const [prepared, late] = [await useNamespace(t), await useNamespace(t)];
  const { image, context } = prepared.environment;
  const released = await releasedImage(release);
  t.after(() => installOperator(context, image));
  await installOperator(context, released, [], path.join(await releasedTree(release), 'charts/quorate'));
  await Promise.all([
    createOpenCluster(prepared, { updateStrategy: { minReadySeconds: 1 } }),
    createOpenCluster(late, { replicas: 1, image: released }),
  ]);
  const application = await Application.start(prepared);
  await startOutageWriter(late);
  const [preparedPods, latePods] = [await podUids(prepared), await podUids(late)];

  await changeSpec(prepared, { authentication: 'Disabled' });
  await isSettled(prepared);
  assert.deepEqual(await podUids(prepared), preparedPods);
  await installOperator(context, image);

  await untilAccess(late, 'Authentication');
  assert.equal(await writeAnonymously(late), 401);
  await changeSpec(late, { authentication: 'Disabled' });
  await untilAccess(late, 'Open');
  assert.equal(await writeAnonymously(late), 200);
  await verifyWrites(late);
  assert.deepEqual(await podUids(late), latePods);

  await untilCluster(prepared, 'the new image', ({ status }) => status.lastGoodImage === image, 300_000);
  await isSettled(prepared);
  await application.assertUndisturbed();
  for (const { kubectl } of [prepared, late]) assert.deepEqual(await kubectl.list('networkpolicies'), []);
});

async function createOpenCluster(cluster: RaftClusterUnderTest, spec: RaftClusterSpecInput): Promise<void> {
  await createCluster(cluster, spec);
  await cluster.kubectl.apply({
    apiVersion: 'quorate.dev/v1',
    kind: 'RaftUser',
    metadata: { name: 'viewer' },
    spec: { clusterName: cluster.name, permissions: [{ prefix: 'flags/', access: 'Read' }] },
  });
  await cluster.kubectl.run(['wait', 'raftuser/viewer', '--for=condition=Ready', '--timeout=2m']);
}

async function untilAccess(cluster: RaftClusterUnderTest, reason: string): Promise<void> {
  await untilCluster(
    cluster,
    `the access ${reason}`,
    (object) => conditionOf(object, 'AccessRestricted')?.reason === reason,
  );
}

/** Returns the HTTP status. */
async function writeAnonymously(cluster: RaftClusterUnderTest): Promise<number> {
  const program = `fetch('http://127.0.0.1:2379/v1/kv/probe', { method: 'PUT' }).then(({ status }) => console.log(String(status)))`;
  return Number(await runInMember(cluster, `${cluster.name}-0`, program));
}
