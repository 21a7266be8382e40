// @test {"releaseOnly": true}

/** Restores a cluster with TLS, a RaftUser and a writing application from its own backups, as the manual describes. */
import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { logArchiver } from '../../operator/api/names.ts';
import type { RaftClusterSpecInput } from '../../operator/api/types.ts';
import { type Finished, Program } from '../cli/testing/program.ts';
import { eventually } from './kubectl.ts';
import {
  changeSpec,
  claimUids,
  conditionOf,
  createNamespace,
  isSettled,
  manifest,
  type RaftClusterUnderTest,
  readCluster,
  untilCluster,
  useNamespace,
  volumeClaim,
} from './raft-cluster.ts';
import { restrictedPod } from './restricted-pod.ts';

const PLUGIN = path.join(import.meta.dirname, '../../kubectl/main.ts');
const SETTLES_WITHIN_MS = 400_000;

const backup = { destination: { volume: { claimName: 'backups' } }, schedule: '0 3 1 1 *', continuous: true };
const spec: RaftClusterSpecInput = { replicas: 3, tls: { client: { mode: 'OperatorManaged' } }, backup };
const user = {
  apiVersion: 'quorate.dev/v1',
  kind: 'RaftUser',
  metadata: { name: 'orders' },
  spec: { clusterName: 'db', permissions: [{ prefix: 'orders/', access: 'ReadWrite' }] },
};

type Write = { readonly key: string; readonly revision: number; readonly sentMs: number; readonly doneMs: number };

test('a cluster is restored in place to a time, and the printed command undoes that', async (t) => {
  const cluster = await useNamespace(t);
  await startCluster(cluster);
  const kept = await identityOf(cluster);
  const time = new Date((await nextWrite(cluster)).doneMs + 1);
  await nextWrite(cluster);
  await untilArchived(cluster, await nextWrite(cluster));

  const missed = await restore(cluster, '--to', '1000000');
  assert.match(missed.stderr, /was not restored, and keeps its data: cannot restore revision 1000000/);
  const claims = await claimUids(cluster);

  const { code, stdout, stderr } = await restore(cluster, '--to', time.toISOString());
  assert.equal(code, 0, stderr);
  const [, undo = '', lastRevision] = /To undo the restore: .* (--cluster-id \w+ --to (\d+))/.exec(stdout) ?? [];
  assert.ok((await nextWrite(cluster)).revision > Number(lastRevision), 'a revision is reused');
  const former = (await writesOf(cluster)).filter(({ revision }) => revision <= Number(lastRevision));
  const keys = await keysOf(cluster);
  for (const { key, sentMs, doneMs } of former) {
    if (doneMs < time.getTime()) assert.ok(keys.includes(key), `${key} is missing`);
    if (sentMs > time.getTime()) assert.ok(!keys.includes(key), `${key} was written after the target`);
  }
  assert.equal((await claimUids(cluster)).filter((uid) => claims.includes(uid)).length, 1, 'only the backups stay');
  const { status } = await isSettled(cluster, SETTLES_WITHIN_MS);
  await assert.rejects(cluster.kubectl.run(['exec', 'db-0', '--', 'quorate', 'get', 'orders/1']), /authentication/);
  await untilBackedUp(cluster);

  const formerId = undo.split(' ')[1]!;
  assert.match(
    (await restore(cluster, '--list')).stdout,
    new RegExp(`${status.clusterID} \\(current\\).*\n${formerId} `),
  );
  const tooEarly = await restore(cluster, '--dry-run', '--to', time.toISOString());
  assert.match(tooEarly.stderr, new RegExp(`pass --cluster-id ${formerId}`));
  assert.deepEqual((await readCluster(cluster)).status.restore, status.restore);

  const undone = await restore(cluster, ...undo.split(' '));
  assert.equal(undone.code, 0, undone.stderr);
  await nextWrite(cluster);
  const again = await keysOf(cluster);
  assert.deepEqual(
    former.filter(({ key }) => !again.includes(key)),
    [],
  );
  assert.deepEqual(await identityOf(cluster), kept);
});

test('a cluster is restored without a quorum, and comes back from its manifests after its namespace is lost', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  await startCluster(cluster);
  const first = await nextWrite(cluster);
  await untilArchived(cluster, first);
  await kubectl.run(['delete', 'pvc', 'data-db-0', 'data-db-1', '--wait=false']);
  await kubectl.run(['delete', 'pod', 'db-0', 'db-1', '--force', '--grace-period=0']);
  await untilCluster(cluster, 'the quorum to be lost', ({ status }) => status.quorumRecovery, 180_000);

  assert.match(
    (await restore(cluster)).stderr,
    /db-2 still responds.*acknowledge to.*--serializable.*--skip-last-backup/s,
  );
  const restored = await restore(cluster, '--skip-last-backup');
  assert.equal(restored.code, 0, restored.stderr);
  // The archived log starts at the first backup, so it lacks earlier writes.
  await untilBackedUp(cluster);
  const second = await nextWrite(cluster);
  assert.ok((await keysOf(cluster)).includes(first.key));
  await untilArchived(cluster, second);

  await loseNamespace(cluster);
  await kubectl.apply(manifest(cluster.name, spec), user);
  const stopped = await untilCluster(
    cluster,
    'BackupsExist',
    (now) => conditionOf(now, 'Ready')?.reason === 'BackupsExist',
  );
  assert.match(conditionOf(stopped, 'Stalled')!.message, /kubectl quorate restore db -n .*ifBackupsExist/);
  assert.deepEqual(await kubectl.list('statefulsets'), []);

  await changeSpec(cluster, { backup: { ifBackupsExist: 'Restore' } });
  await isSettled(cluster, SETTLES_WITHIN_MS);
  await startApplication(cluster);
  const keys = await keysOf(cluster);
  assert.ok(keys.includes(first.key) && keys.includes(second.key));
});

function restore({ environment, kubectl, name }: RaftClusterUnderTest, ...args: readonly string[]): Promise<Finished> {
  const target = ['--context', environment.context, '-n', kubectl.namespace];
  return new Program(PLUGIN, ['restore', name, '--yes', ...args, ...target]).ended;
}

async function startCluster(cluster: RaftClusterUnderTest): Promise<void> {
  await cluster.kubectl.apply(volumeClaim('backups', '1Gi'), manifest(cluster.name, spec), user);
  await isSettled(cluster, SETTLES_WITHIN_MS);
  await untilCluster(cluster, 'the log to be archived', ({ status }) => status.backup?.log?.archived, 240_000);
  await startApplication(cluster);
}

/** The application writes a new key every few seconds, with the login and the CA that it received at its start. */
async function startApplication(cluster: RaftClusterUnderTest): Promise<void> {
  const { kubectl, environment } = cluster;
  const program = `
    const { spawnSync } = require('node:child_process');
    setInterval(() => {
      const sentMs = Date.now();
      const key = 'orders/' + sentMs;
      const { status, stdout } = spawnSync('quorate', ['put', key, 'x', '--json'], { encoding: 'utf8' });
      if (status === 0) console.log(JSON.stringify({ ...JSON.parse(stdout), key, sentMs, doneMs: Date.now() }));
    }, 2000);`;
  const container = {
    image: environment.image,
    command: ['node', '-e', program],
    envFrom: [{ secretRef: { name: 'orders-quorate' } }],
    volumeMounts: [{ name: 'login', mountPath: '/etc/quorate' }],
  };
  const volumes = [{ name: 'login', secret: { secretName: 'orders-quorate' } }];
  await kubectl.apply(restrictedPod({ name: 'application' }, container, { volumes, terminationGracePeriodSeconds: 1 }));
  await nextWrite(cluster);
}

async function writesOf({ kubectl }: RaftClusterUnderTest): Promise<readonly Write[]> {
  const lines = (await kubectl.readLog('application')).split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line) as Write);
}

function nextWrite(cluster: RaftClusterUnderTest): Promise<Write> {
  const nowMs = Date.now();
  return eventually('a write', 180_000, async () => (await writesOf(cluster)).find(({ sentMs }) => sentMs > nowMs));
}

async function keysOf({ kubectl }: RaftClusterUnderTest): Promise<readonly string[]> {
  return (await kubectl.run(['exec', 'application', '--', 'quorate', 'ls', 'orders/', '--timeout=1m'])).split('\n');
}

async function untilBackedUp(cluster: RaftClusterUnderTest): Promise<void> {
  const { clusterID } = (await readCluster(cluster)).status;
  await eventually('a backup of the new cluster', 120_000, async () =>
    (await cluster.kubectl.list('raftbackups')).some(({ status }) => status?.clusterID === clusterID),
  );
}

async function untilArchived(cluster: RaftClusterUnderTest, { key }: Write): Promise<void> {
  const { clusterID } = (await readCluster(cluster)).status;
  const blame = ['quorate', 'backup', 'blame', key, '--from=/data/backups', `--cluster-id=${clusterID}`];
  const args = ['exec', `deployment/${logArchiver(cluster.name)}`, '--', ...blame];
  await eventually(
    `${key} to be archived`,
    240_000,
    async () => (await cluster.kubectl.run(args)).includes(key),
    undefined,
    3_000,
  );
}

/** The objects that applications depend on. */
async function identityOf({ kubectl }: RaftClusterUnderTest): Promise<readonly string[]> {
  const objects = [await kubectl.get('service', 'db'), ...(await kubectl.list('secrets'))];
  return objects.map((object) => object!.metadata.uid);
}

/** Only the disk with the backups survives, as a bucket would. */
async function loseNamespace({ kubectl }: RaftClusterUnderTest): Promise<void> {
  const { spec: claimed } = (await kubectl.get('pvc', 'backups'))!;
  await kubectl.patch('pv', claimed.volumeName, { spec: { persistentVolumeReclaimPolicy: 'Retain' } });
  await kubectl.run(['delete', 'namespace', kubectl.namespace, '--wait=false']);
  await eventually(
    'the namespace to be gone',
    240_000,
    async () => (await kubectl.get('namespace', kubectl.namespace)) === null,
  );
  await createNamespace(kubectl);
  await kubectl.patch('pv', claimed.volumeName, { spec: { claimRef: { uid: null, resourceVersion: null } } });
  await kubectl.apply({ ...volumeClaim('backups'), spec: claimed });
  await eventually(
    'the claim to be bound',
    120_000,
    async () => (await kubectl.get('pvc', 'backups'))?.status.phase === 'Bound',
  );
  await kubectl.patch('pv', claimed.volumeName, { spec: { persistentVolumeReclaimPolicy: 'Delete' } });
}
