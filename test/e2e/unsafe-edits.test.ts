// @test {"releaseOnly": true}

/** Tests sequences of edits that would take a cluster down or destroy its data if the operator simply obeyed them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  changeSpec,
  conditionOf,
  createCluster,
  isSettled,
  podUids,
  startTraffic,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';

test('a scale-down does not resume a halted rollout, and reverting the spec repairs it', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, { replicas: 3 });
  const traffic = await startTraffic(cluster);
  await changeSpec(cluster, { scheduling: { nodeSelector: { pool: 'absent' } } });
  const { status } = await untilCluster(cluster, 'the rollout to halt', (object) => object.status.failedTemplate);
  // The rollout begins with db-2, or with db-1 if db-2 is the leader. Scale down just far enough to remove that pod.
  const replicas = status.members.findIndex(({ ready }: { ready: boolean }) => !ready);
  const serving = (await podUids(cluster)).slice(0, replicas);

  await changeSpec(cluster, { replicas });
  const halted = await untilCluster(
    cluster,
    'the scale-down to finish, and the rollout to stay halted',
    (object) =>
      conditionOf(object, 'Stalled')?.reason === 'TemplateFailed' &&
      object.status.members.length === replicas &&
      object.status.plan.action === 'Wait',
    180_000,
  );
  assert.match(conditionOf(halted, 'Stalled')!.message, /node affinity.*revert/);
  await traffic.verify();
  assert.deepEqual(await podUids(cluster), serving);

  await changeSpec(cluster, { scheduling: null });
  await isSettled(cluster);
  assert.deepEqual(await podUids(cluster), serving);
});

test('the only member keeps running until a new template passes its test', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, { replicas: 1 });
  const before = await podUids(cluster);
  const untilFailure = (cause: RegExp) =>
    untilCluster(cluster, `the test to report ${cause}`, ({ status }) =>
      cause.test(status.failedTemplate?.message ?? ''),
    );
  await changeSpec(cluster, { scheduling: { priorityClassName: 'absent' } });
  await untilFailure(/no PriorityClass/);
  const env = [{ name: 'LATE', valueFrom: { secretKeyRef: { name: 'late', key: 'value' } } }];
  await changeSpec(cluster, { scheduling: { priorityClassName: '' }, podTemplate: { env } });
  await untilFailure(/secret "late" not found/);
  assert.deepEqual(await podUids(cluster), before);

  await cluster.kubectl.run(['create', 'secret', 'generic', 'late', '--from-literal=value=1']);
  await isSettled(cluster);
  assert.notDeepEqual(await podUids(cluster), before);
  assert.equal((await cluster.kubectl.run(['get', 'jobs', '-o', 'name'])).trim(), '');
});

test('the only member is not restarted while its claim is terminating', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, { replicas: 1 });
  const before = await podUids(cluster);
  await cluster.kubectl.run(['delete', 'pvc', 'data-db-0', '--wait=false']);
  await changeSpec(cluster, { restartedAt: '2026-01-01T00:00:00Z' });
  const refused = await untilCluster(
    cluster,
    'the restart to be refused',
    ({ metadata, status }) =>
      status.observedGeneration === metadata.generation && /db-0 is not restarted/.test(status.plan.blockers.join()),
  );
  assert.equal(conditionOf(refused, 'Stalled')?.reason, 'VolumeTerminating');
  assert.match(conditionOf(refused, 'Stalled')!.message, /snapshot/);
  assert.deepEqual(await podUids(cluster), before);
});
