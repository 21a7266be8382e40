// @test {"releaseOnly": true}

/** If the cluster says that it is backed up, a restore works, also after a key rotation and a change of the bucket. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { test } from 'node:test';
import { logArchiver } from '../../operator/api/names.ts';
import type { RaftClusterSpecInput } from '../../operator/api/types.ts';
import { Program } from '../cli/testing/program.ts';
import { eventually } from './kubectl.ts';
import {
  changeSpec,
  createNamespace,
  isConditionTrue,
  isSettled,
  manifest,
  type RaftClusterUnderTest,
  readCluster,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';
import { startS3Server } from './s3-server.ts';

const PLUGIN = path.join(import.meta.dirname, '../../kubectl/main.ts');
const SETTLES_WITHIN_MS = 400_000;
/** The manual's bound on the writes that a disaster loses. */
const ARCHIVED_WITHIN_MS = 10_000;

test('every write from ten seconds before the loss of the namespace returns, with a new key and from a new bucket', async (t) => {
  const endpoint = await startS3Server(await useNamespace(t));
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  const specFor = (bucket: string): RaftClusterSpecInput => ({
    replicas: 3,
    backup: {
      destination: { s3: { bucket, endpoint, credentialsSecretName: 's3' } },
      encryptionSecretName: 'keys',
      schedule: '0 3 1 1 *',
      continuous: true,
      ifBackupsExist: 'Restore',
    },
  });
  const [oldKey, newKey] = [randomBytes(32).toString('hex'), randomBytes(32).toString('hex')];
  const writes: { readonly key: string; readonly doneMs: number }[] = [];
  const write = async (): Promise<number> => {
    const key = `orders/${writes.length}`;
    const { revision } = JSON.parse(await kubectl.run(['exec', 'db-0', '--', 'quorate', 'put', key, 'x', '--json']));
    writes.push({ key, doneMs: Date.now() });
    return revision;
  };
  await kubectl.apply(...secrets(oldKey), manifest(cluster.name, specFor('first')));
  await isSettled(cluster, SETTLES_WITHIN_MS);
  await untilBackedUp(cluster);
  await write();

  await rotateKey(cluster, oldKey, newKey);
  const revision = await write();
  await eventually('a dry run that reaches the last write with only the new key', 240_000, async () => {
    const target = ['--context', cluster.environment.context, '-n', kubectl.namespace];
    const { code, stdout, stderr } = await new Program(PLUGIN, [
      'restore',
      cluster.name,
      '--dry-run',
      '-o',
      'json',
      ...target,
    ]).ended;
    assert.equal(code, 0, stderr);
    return JSON.parse(stdout).revision >= revision;
  });

  await changeSpec(cluster, specFor('second'));
  await untilBackedUp(cluster);
  for (const endMs = Date.now() + 2 * ARCHIVED_WITHIN_MS; Date.now() < endMs;) await write();
  const { clusterID } = (await readCluster(cluster)).status;
  const lostMs = Date.now();
  await kubectl.run(['delete', 'namespace', kubectl.namespace, '--wait=false']);
  await eventually(
    'the namespace to be gone',
    240_000,
    async () => (await kubectl.get('namespace', kubectl.namespace)) === null,
  );

  await createNamespace(kubectl);
  await kubectl.apply(...secrets(newKey), manifest(cluster.name, specFor('second')));
  const { status } = await isSettled(cluster, SETTLES_WITHIN_MS);
  assert.equal(status.restored.clusterID, clusterID);
  const keys = (await kubectl.run(['exec', 'db-0', '--', 'quorate', 'ls', 'orders/'])).split('\n');
  assert.deepEqual(
    writes.filter(({ key, doneMs }) => doneMs <= lostMs - ARCHIVED_WITHIN_MS && !keys.includes(key)),
    [],
  );
});

function secrets(...keys: readonly string[]): readonly object[] {
  const data = {
    s3: { AWS_ACCESS_KEY_ID: 'test', AWS_SECRET_ACCESS_KEY: 'test' },
    keys: { keys: `${keys.join('\n')}\n` },
  };
  return Object.entries(data).map(([name, stringData]) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name },
    stringData,
  }));
}

async function untilBackedUp(cluster: RaftClusterUnderTest): Promise<void> {
  await untilCluster(
    cluster,
    'BackedUp',
    (now) => now.status.observedGeneration === now.metadata.generation && isConditionTrue(now, 'BackedUp'),
    SETTLES_WITHIN_MS,
  );
}

/** Adds a first key, takes a backup with it, and drops the old key. The archiver keeps running. */
async function rotateKey({ kubectl, name }: RaftClusterUnderTest, oldKey: string, newKey: string): Promise<void> {
  await kubectl.apply(...secrets(newKey, oldKey));
  const print = "console.log(fs.readFileSync('/etc/quorate/backup-keys/keys', 'utf8'))";
  const args = ['exec', `deployment/${logArchiver(name)}`, '--', 'node', '-e', print];
  const hasNewKey = async (): Promise<boolean> => (await kubectl.run(args)).startsWith(newKey);
  await eventually('the new key to reach the archiver', 240_000, hasNewKey, undefined, 3_000);
  await kubectl.apply({
    apiVersion: 'quorate.dev/v1',
    kind: 'RaftBackup',
    metadata: { name: 'rotated' },
    spec: { clusterName: name },
  });
  await eventually('a backup with the new key', 240_000, async () =>
    isConditionTrue((await kubectl.get('raftbackup', 'rotated'))!, 'Complete'),
  );
  await kubectl.apply(...secrets(newKey));
}
