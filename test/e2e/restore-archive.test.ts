// @test {"releaseOnly": true}

/** Tests point-in-time recovery of a cluster that was lost together with its volumes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { logArchiver } from '../../operator/api/names.ts';
import { eventually } from './kubectl.ts';
import {
  conditionOf,
  createCluster,
  isConditionTrue,
  isSettled,
  manifest,
  memberStatus,
  type RaftClusterUnderTest,
  readCluster,
  runInMember,
  untilCluster,
  useNamespace,
  volumeClaim,
} from './raft-cluster.ts';
import { report } from './report.ts';
import { restrictedPod } from './restricted-pod.ts';

/** A written number, with the times of its request and acknowledgment. */
type Written = { readonly number: number; readonly sentMs: number; readonly acknowledgedMs: number };

const destination = { volume: { claimName: 'backups' } };

test('a cluster lost with its volumes is restored to a given second, and to its latest state', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  await kubectl.apply(volumeClaim('backups', '1Gi'));
  await createCluster(cluster, {
    replicas: 1,
    storage: { reclaimPolicy: 'Delete' },
    backup: { destination, schedule: '* * * * *', continuous: true },
  });
  await untilCluster(cluster, 'the log to be archived', ({ status }) => status.backup?.log?.archived);
  await kubectl.run(['exec', `${cluster.name}-0`, '--', 'quorate', 'put', 'config/color', 'green']);
  await startWriting(cluster);
  await eventually(
    'the first backup',
    180_000,
    async () => (await backupFiles(cluster, 'snapshots/*.json')).length > 0,
  );
  // A whole second that is later than the backup and the first write.
  const wantedMs = Math.ceil(Date.now() / 1000) * 1000 + 1000;
  const archived = await eventually('a write after the target time', 60_000, async () =>
    (await writtenNumbers(cluster)).find(({ sentMs }) => sentMs > wantedMs + 1000),
  );
  const { applied } = await memberStatus(cluster, `${cluster.name}-0`);
  await eventually(`entry ${applied} to be archived`, 120_000, async () =>
    (await backupFiles(cluster, 'log/*.entries')).some((file) => Number(/(\d+)\.entries$/.exec(file)![1]) >= applied!),
  );
  await kubectl.run(['exec', `${cluster.name}-0`, '--', 'quorate', 'del', 'config/color']);
  const rewind = ['rewind', 'config/', '--prefix', `--to=${new Date(wantedMs).toISOString()}`, '--from=/data/backups'];
  const rewound = await kubectl.run([
    'exec',
    `deploy/${logArchiver(cluster.name)}`,
    '--',
    'quorate',
    ...rewind,
    '--yes',
  ]);
  assert.match(rewound, /^restore\tconfig\/color\nchanged 1 key/);
  const deletedMs = Date.now();
  await kubectl.run(['delete', 'raftcluster', cluster.name, '--timeout=60s']);
  await eventually('the volume to be gone', 60_000, async () => (await kubectl.list('pvc')).length === 1);
  const written = await writtenNumbers(cluster);
  const lastBefore = (ms: number): number => written.findLast(({ acknowledgedMs }) => acknowledgedMs < ms)!.number;

  const restore = (name: string, replicas: number, target: object): Promise<unknown> =>
    kubectl.apply(manifest(name, { replicas, bootstrap: { restore: { archive: { destination, ...target } } } }));
  const then = { ...cluster, name: 'then' };
  const last = { ...cluster, name: 'last' };
  const wrong = { ...cluster, name: 'wrong' };
  await restore('then', 3, { time: new Date(wantedMs).toISOString() });
  await restore('last', 1, {});
  await restore('wrong', 1, { clusterId: 'f'.repeat(16) });

  await isSettled(last);
  const found = await numberIn(last);
  assert.ok(found >= archived.number, `${found} was restored, but ${archived.number} was archived`);
  // The lag depends on the machine. backup/log/archive-entries.test.ts checks its bound.
  const lagMs = deletedMs - written.findLast(({ number }) => number <= found)!.acknowledgedMs;
  report('age of the last restorable write at the deletion', `${Math.max(0, lagMs)} ms`);
  await isSettled(then);
  const { restored } = (await readCluster(then)).status;
  assert.ok(Date.parse(restored.asOf) <= wantedMs, `${JSON.stringify(restored)} is not as of ${wantedMs}`);
  const back = await numberIn(then);
  assert.ok(back >= lastBefore(wantedMs), `${back} is there, ${lastBefore(wantedMs)} was acknowledged before`);
  const { sentMs } = written.find(({ number }) => number === back)!;
  assert.ok(sentMs <= wantedMs, `${back} was sent ${sentMs - wantedMs} ms after the moment that was asked for`);
  const failed = await untilCluster(wrong, 'a restore that fails', (object) => isConditionTrue(object, 'Stalled'));
  assert.match(conditionOf(failed, 'Stalled')!.message, /no backups of cluster ffffffffffffffff found in/i);
  const left = await kubectl.list('deployments');
  assert.deepEqual(
    left.map(({ metadata }) => metadata.name),
    ['wrong-restore'],
  );
});

/** Starts a pod that counts up under the key `number`, and prints each number once it is acknowledged. */
async function startWriting({ kubectl, environment, name }: RaftClusterUnderTest): Promise<void> {
  const program = `
    const url = 'http://${name}.${kubectl.namespace}.svc:2379/v1/kv/number';
    (async () => {
      for (let number = 1; ; number++) {
        const sentMs = Date.now();
        const { ok } = await fetch(url, { method: 'PUT', body: String(number) });
        if (!ok) break;
        console.log(JSON.stringify({ number, sentMs, acknowledgedMs: Date.now() }));
        await new Promise((resolve) => setTimeout(resolve, 10));
      }
    })().catch(() => undefined);`;
  await kubectl.apply(
    restrictedPod({ name: 'writer' }, { image: environment.image, command: ['node', '-e', program] }, {}),
  );
  await eventually('a number', 60_000, async () => (await kubectl.run(['logs', 'writer'])).includes('number'));
}

/** The files of the cluster's backups that match a glob pattern. */
async function backupFiles({ kubectl, name }: RaftClusterUnderTest, pattern: string): Promise<readonly string[]> {
  const program = `console.log(JSON.stringify(require('node:fs').globSync('/data/backups/*/${pattern}')))`;
  return JSON.parse(await kubectl.run(['exec', `deployment/${logArchiver(name)}`, '--', 'node', '-e', program]));
}

async function writtenNumbers({ kubectl }: RaftClusterUnderTest): Promise<readonly Written[]> {
  const lines = (await kubectl.run(['logs', 'writer', '--tail=-1'])).trim().split('\n');
  return lines.map((line) => JSON.parse(line) as Written);
}

async function numberIn(cluster: RaftClusterUnderTest): Promise<number> {
  const program = `fetch('http://127.0.0.1:2379/v1/kv/number').then(r=>r.text()).then(t=>console.log(t))`;
  return Number(await runInMember(cluster, `${cluster.name}-0`, program));
}
