/** Tests the operator's backups: scheduled, on demand, and failing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually, type KubeJson } from './kubectl.ts';
import {
  changeSpec,
  conditionOf,
  createCluster,
  isConditionTrue,
  type RaftClusterUnderTest,
  readCluster,
  untilCluster,
  useNamespace,
  volumeClaim,
} from './raft-cluster.ts';

test('scheduled and on-demand backups are verified, and failures are reported with their cause', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  await kubectl.apply(volumeClaim('backups'));
  const destination = { volume: { claimName: 'backups', path: 'of/db' } };
  // These members reject clients without a certificate.
  await createCluster(cluster, {
    replicas: 1,
    tls: { client: { mode: 'OperatorManaged', clientCertificates: 'Required' } },
    backup: { destination, schedule: '0 3 * * *', continuous: true },
  });
  const backedUp = await untilCluster(cluster, 'a backup, and an archived log', (object) =>
    isConditionTrue(object, 'BackedUp'),
  );
  const { lastProved, restorableFrom, restorableUntil, log } = backedUp.status!.backup;
  assert.deepEqual(log, { archived: true });
  assert.equal(lastProved.proof, 'Compared');
  assert.equal(restorableFrom, restorableUntil);

  await request(cluster, 'mine');
  const mine = await untilBackup(cluster, 'mine', 'Proved');
  assert.equal(mine.status!.clusterID, backedUp.status!.clusterID);
  assert.equal((await readCluster(cluster)).status!.backup.restorableFrom, restorableFrom);

  const s3 = { bucket: 'mine', credentialsSecretName: 'typo' };
  await changeSpec(cluster, { backup: { destination: { volume: null, s3 } } });
  await untilCluster(
    cluster,
    'the new spec',
    ({ metadata, status }) => status.observedGeneration === metadata.generation,
  );
  assert.equal(isConditionTrue(await readCluster(cluster), 'BackedUp'), false);
  const failing = await untilCluster(
    cluster,
    'the reason why the new destination has no backup',
    (object) => /secret "typo" not found/.test(conditionOf(object, 'BackedUp')?.message ?? ''),
    240_000,
  );
  const stuck = await untilBackup(cluster, failing.status!.backup.failure.name, 'Running', /secret "typo" not found/);
  assert.equal(stuck.status!.id, undefined);
});

function request({ kubectl, name }: RaftClusterUnderTest, backup: string): Promise<unknown> {
  const metadata = { name: backup };
  return kubectl.apply({ apiVersion: 'quorate.dev/v1', kind: 'RaftBackup', metadata, spec: { clusterName: name } });
}

function untilBackup(
  { kubectl }: RaftClusterUnderTest,
  name: string,
  reason: string,
  message = /./,
): Promise<KubeJson> {
  return eventually(
    `the backup ${name} to be ${reason}`,
    120_000,
    async () => {
      const object = await kubectl.get('raftbackup', name);
      const condition = object === null ? null : conditionOf(object, 'Complete');
      return condition?.reason === reason && message.test(condition.message) ? object : null;
    },
    () => kubectl.run(['get', 'raftbackups,jobs,pods,events', '-o', 'wide']),
  );
}
