import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Job } from '../../../kube/kinds.ts';
import { clusterOf } from '../../../resources/testing/specs.ts';
import { dryRunJob, listJob } from './backup-reader-job.ts';

const destination = { volume: { claimName: 'backups' } };
const plain = clusterOf({ backup: { destination }, storage: { size: '1Gi' } });
const encrypted = clusterOf({ backup: { destination, encryptionSecretName: 'keys' } });

function summarize(job: Job) {
  const { containers, volumes = [], serviceAccountName } = job.spec!.template.spec!;
  const { args, env = [], volumeMounts = [] } = containers[0]!;
  assert.deepEqual(
    volumeMounts.map(({ name }) => name),
    volumes.map(({ name }) => name),
  );
  const variables = Object.fromEntries(env.map(({ name, value }) => [name, value]));
  return { args, variables, paths: volumeMounts.map(({ mountPath }) => mountPath), serviceAccountName };
}

test('the list reads the backups and the log as a backup pod, and gets a key only if they are encrypted', () => {
  const { args, variables, paths, serviceAccountName } = summarize(listJob(plain, 'image', 'list'));
  assert.deepEqual(args, ['backup', 'list', '--from=/data/backups']);
  assert.deepEqual([paths, serviceAccountName], [['/data/backups'], `${plain.metadata.name}-backup`]);
  assert.partialDeepStrictEqual(variables, { QUORATE_REPORT_LOG: 'true', QUORATE_REPORT_FILE: '/dev/termination-log' });
  assert.equal('QUORATE_LOG_KEY_FILE' in variables, false);
  assert.partialDeepStrictEqual(summarize(listJob(encrypted, 'image', 'list')), {
    variables: { QUORATE_LOG_KEY_FILE: '/etc/quorate/backup-keys/keys' },
    paths: ['/etc/quorate/backup-keys'],
  });
});

test("a dry run restores the requested state within the size of a member's volume, and serves nothing", () => {
  const { args, variables, paths } = summarize(dryRunJob(plain, 'image', 'dry-run', { clusterID: 'aa', revision: 7 }));
  assert.deepEqual(args, [
    'backup',
    'restore',
    '--from=/data/backups',
    '--cluster-id=aa',
    '--to=7',
    '--out=/restore/restored',
  ]);
  assert.deepEqual(paths, ['/restore', '/data/backups']);
  assert.partialDeepStrictEqual(variables, { TMPDIR: '/restore', QUORATE_VOLUME_BYTES: String(2 ** 30) });
});
