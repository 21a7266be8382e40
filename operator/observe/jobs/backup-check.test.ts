import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import { backupCheckJob } from '../../resources/backup-check-job.ts';
import { clusterOf } from '../../status/testing/healthy.ts';
import { viewBackupCheck } from './backup-check.ts';

test('an evicted pod, which Kubernetes keeps, does not hide the result of its successor', async () => {
  const cluster = clusterOf({ backup: { destination: { s3: { bucket: 'backups' } } } });
  const { metadata } = backupCheckJob(cluster, { image: 'i', checksBackups: true })!.spec!.template;
  const containerStatuses = [{ name: 'command', state: { terminated: { exitCode: 0 } } }];
  const pods = [{ phase: 'Failed' }, { phase: 'Succeeded', containerStatuses }].map(
    (status) => ({ metadata, status }) as unknown as Stored<Pod>,
  );
  const view = await viewBackupCheck(cluster.metadata, cluster.spec.backup!, pods, { get: () => null }, async () => []);
  assert.equal(view.kind, 'Done');
});
