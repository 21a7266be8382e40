// @test {"releaseOnly": true}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { changeSpec, createCluster, isSettled, memberStatus, useNamespace } from './raft-cluster.ts';

test('read replicas are added and removed, and never vote', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, { replicas: 1, readReplicas: 1, services: { readOnly: { enabled: true } } });
  const { members = [] } = await memberStatus(cluster, 'db-0');
  assert.deepEqual(members.map(({ name, role }) => `${name} ${role}`).sort(), ['db-0 Voter', 'db-read-0 Learner']);
  await changeSpec(cluster, { readReplicas: 0 });
  await isSettled(cluster);
  assert.equal((await memberStatus(cluster, 'db-0')).members?.length, 1);
});
