// @test {"releaseOnly": true}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createCluster, isConditionTrue, memberStatus, untilCluster, useNamespace } from './raft-cluster.ts';

test('with healing disabled, a lost member is reported but not replaced', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  await createCluster(cluster, { replicas: 3, healing: { mode: 'Disabled', notReadyAfterSeconds: 10 } });
  const former = await memberStatus(cluster, 'db-2');
  await kubectl.run(['delete', 'pvc', 'data-db-2', '--wait=false']);
  await kubectl.run(['delete', 'pod', 'db-2', '--force', '--grace-period=0']);
  // Other blockers can come first, such as a pod that cannot be created while its claim is being deleted.
  await untilCluster(
    cluster,
    'Degraded, with a plan that names the healing setting',
    (object) => isConditionTrue(object, 'Degraded') && /healing/i.test(JSON.stringify(object.status.plan)),
  );
  const { members = [] } = await memberStatus(cluster, 'db-0');
  assert.ok(
    members.some(({ incarnation }) => incarnation === former.incarnation),
    'it was replaced all the same',
  );
});
