import assert from 'node:assert/strict';
import { test } from 'node:test';
import { labels } from '../../../api/names.ts';
import { clusterOf } from '../../../resources/testing/specs.ts';
import { backupCheckJob } from './backup-check-job.ts';

const cluster = clusterOf({ backup: { destination: { s3: { bucket: 'mine' } }, encryptionSecretName: 'keys' } });

test('the check lists the backups as a backup pod, and does not wait for the encryption keys', () => {
  const job = backupCheckJob(cluster, { image: 'image', checksBackups: true })!;
  const { metadata, spec } = job.spec!.template;
  assert.deepEqual([job.apiVersion, job.kind], ['batch/v1', 'Job']);
  assert.deepEqual(spec!.containers[0]!.args, ['backup', 'list', '--from=s3://mine/']);
  assert.partialDeepStrictEqual(spec!.containers[0]!.env, [{ name: 'QUORATE_REPORT_FILE' }, { name: 'AWS_REGION' }]);
  assert.deepEqual([spec!.serviceAccountName, spec!.volumes], [`${cluster.metadata.name}-backup`, []]);
  assert.equal(metadata!.labels![labels.task], 'check-backups');
});

test('there is no Job unless the check is due', () => {
  assert.equal(backupCheckJob(cluster, { image: 'image' }), null);
});
