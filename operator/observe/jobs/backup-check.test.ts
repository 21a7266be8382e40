import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import { backupCheckJob } from '../../procedures/restore/objects/backup-check-job.ts';
import { clusterOf } from '../testing/healthy.ts';
import { viewBackupCheck } from './backup-check.ts';

const cluster = clusterOf({ backup: { destination: { s3: { bucket: 'backups' } } } });
const NO_BACKUPS = '{"clusters":[],"overlap":false}';

const succeeded = (message?: string) => ({
  phase: 'Succeeded',
  containerStatuses: [{ name: 'command', state: { terminated: { exitCode: 0, message } } }],
});

async function viewPods(...statuses: readonly object[]): Promise<string> {
  const { metadata } = backupCheckJob(cluster, { image: 'i', checksBackups: true })!.spec!.template;
  const pods = statuses.map((status) => ({ metadata, status }) as unknown as Stored<Pod>);
  const view = await viewBackupCheck(cluster.metadata, cluster.spec.backup!, pods, { get: () => null }, async () => []);
  return view.kind;
}

test('an evicted pod, which Kubernetes keeps, does not hide the result of its successor', async () => {
  assert.equal(await viewPods({ phase: 'Failed' }, succeeded(NO_BACKUPS)), 'Done');
});

test('a missing or unparsable report does not count as an empty destination', async () => {
  for (const message of [undefined, '', '{}', NO_BACKUPS.slice(1), 'ID  TAKEN AT'])
    assert.equal(await viewPods(succeeded(message)), 'Unreported', message);
});

test('each retry gets a new pod, and the newest failure is shown meanwhile', async () => {
  const { template } = backupCheckJob(cluster, { image: 'i', checksBackups: true })!.spec!;
  assert.equal(template.spec!.restartPolicy, 'Never');
  const failed = (message: string) => ({
    phase: 'Failed',
    containerStatuses: [{ name: 'command', state: { terminated: { exitCode: 1, message } } }],
  });
  const pods = [failed('quorate: no credentials'), failed('quorate: access denied'), { phase: 'Pending' }].map(
    (status, at) =>
      ({ metadata: { ...template.metadata, creationTimestamp: `${at}` }, status }) as unknown as Stored<Pod>,
  );
  const view = await viewBackupCheck(cluster.metadata, cluster.spec.backup!, pods, { get: () => null }, async () => []);
  assert.deepEqual(view, { kind: 'Pending', problem: 'access denied' });
});
