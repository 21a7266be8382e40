// @test {"releaseOnly": true}

/** Tests deletion protection against the real garbage collector. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from './kubectl.ts';
import { changeSpec, conditionOf, createCluster, untilCluster, useNamespace } from './raft-cluster.ts';

test('a protected cluster survives a foreground deletion, and can then be rescued or deleted', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  const spec = {
    replicas: 1,
    authentication: 'Enabled',
    storage: { reclaimPolicy: 'Delete' },
    tls: { client: { mode: 'OperatorManaged' } },
  } as const;
  const objects = async () =>
    (await kubectl.list('statefulsets,pods,pvc,services,secrets', 'quorate.dev/cluster=db'))
      .filter(({ metadata }) => metadata.name !== 'db-deletion-marker')
      .map(({ metadata: { name, uid, deletionTimestamp } }) => ({ name, uid, deletionTimestamp }));
  const deleteInForeground = async (): Promise<void> => {
    await kubectl.run(['delete', 'raftcluster', 'db', '--cascade=foreground', '--wait=false']);
    await untilCluster(
      cluster,
      'the deletion to be held back',
      (object) => conditionOf(object, 'Ready')?.reason === 'DeletionProtected' && object.status.plan.action === 'Wait',
    );
    await eventually('the deletion marker', 60_000, () => kubectl.get('service', 'db-deletion-marker'));
  };
  const finishDeletion = async (): Promise<void> => {
    await changeSpec(cluster, { deletionProtection: false });
    await eventually(
      'the RaftCluster to be gone',
      120_000,
      async () => (await kubectl.get('raftcluster', 'db')) === null,
    );
  };

  // The objects start with owner references, like those of an earlier operator.
  await createCluster(cluster, spec);
  const before = await objects();
  // Protection takes effect even during a pause.
  await changeSpec(cluster, { deletionProtection: true, paused: true });
  await untilCluster(cluster, 'the pause', ({ metadata, status }) => status.observedGeneration === metadata.generation);
  await deleteInForeground();
  assert.deepEqual(await objects(), before);
  await changeSpec(cluster, { paused: false });

  await kubectl.run(['delete', 'raftcluster', 'db', '--cascade=orphan', '--wait=false']);
  await untilCluster(cluster, 'the objects to be orphaned', ({ status }) => /was orphaned/.test(status.plan.reason));
  await finishDeletion();
  await createCluster(cluster, { ...spec, deletionProtection: true });
  await deleteInForeground();
  assert.deepEqual(await objects(), before);

  await finishDeletion();
  await eventually('all objects to be gone', 120_000, async () => (await objects()).length === 0);
});
