// @test {"releaseOnly": true}

/** Tests a Velero-style restore of a namespace to an earlier state, followed by a point-in-time recovery. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from './kubectl.ts';
import {
  createCluster,
  createNamespace,
  isConditionTrue,
  isSettled,
  manifest,
  memberStatus,
  podsOf,
  type RaftClusterUnderTest,
  runInMember,
  untilCluster,
  useNamespace,
  volumeClaim,
} from './raft-cluster.ts';
import { restrictedPod } from './restricted-pod.ts';
import { restoreFiles, restoreObjects, type SavedObject, saveFiles, saveObjects } from './velero.ts';

const destination = { volume: { claimName: 'backups' } };
const members = ['db-0', 'db-1', 'db-2'];
const ARCHIVER = 'deployment/db-log-archiver';
const OF_CLUSTER = 'quorate.dev/cluster=db';

test('a namespace is restored, and a point-in-time recovery then returns the live history', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  await kubectl.apply(volumeClaim('backups', '1Gi'));
  await createCluster(cluster, {
    replicas: 3,
    backup: { destination, schedule: '0 3 * * *', keep: 2, continuous: true },
  });
  const { status } = await untilCluster(cluster, 'a backup', (object) => isConditionTrue(object, 'BackedUp'));
  await write(cluster, ['before']);

  const resources = await saveObjects(kubectl, 'raftbackups,raftclusters');
  const early = await saveObjects(kubectl, 'pvc,secrets,serviceaccounts,pods', OF_CLUSTER);
  const late = await saveObjects(kubectl, 'services,deployments,statefulsets', OF_CLUSTER);
  const volumes = await Promise.all(members.map((pod) => saveFiles(kubectl, pod, '/data')));
  await write(cluster, ['lost-1', 'lost-2', 'lost-3', 'lost-4', 'lost-5']);
  const lost = await memberStatus(cluster, 'db-0');
  await untilArchived(cluster);
  await loseAllButBackups(cluster);

  // The worst order: the RaftCluster comes first, and its StatefulSet last.
  await restoreObjects(kubectl, resources);
  await untilCluster(cluster, 'the operator to wait', (object) =>
    /was restored before/.test(object.status.plan.reason),
  );
  await restoreObjects(kubectl, early);
  const podUids = async () => (await podsOf(cluster)).map(({ metadata }) => metadata.uid).sort();
  const restoredPods = await podUids();
  await eventually('a StatefulSet', 60_000, () => kubectl.get('statefulset', 'db'));
  await restoreObjects(kubectl, late);
  await Promise.all(members.map((pod, index) => restoreFiles(kubectl, pod, volumes[index]!)));
  assert.equal((await isSettled(cluster)).status.clusterID, status.clusterID);
  assert.deepEqual(await podUids(), restoredPods);
  await eventually(
    'the raised revision on db-0',
    30_000,
    async () => (await memberStatus(cluster, 'db-0')).revision! > lost.revision!,
  );
  for (const { metadata, data } of early.filter(({ kind }) => kind === 'Secret'))
    assert.deepEqual((await kubectl.get('secret', metadata.name))?.data, data);

  await write(cluster, ['after']);
  await untilCluster(cluster, 'the log to be archived again', (object) => isConditionTrue(object, 'BackedUp'));
  // These writes pass the last index of the abandoned history.
  const later = Array.from({ length: 30 }, (_, index) => `new-${index + 10}`);
  await write(cluster, later);
  const { revision } = await memberStatus(cluster, 'db-0');
  await write(cluster, ['too-late']);
  await untilArchived(cluster);

  const recovered = { ...cluster, name: 'recovered' };
  await kubectl.apply(
    manifest(recovered.name, { replicas: 1, bootstrap: { restore: { archive: { destination, revision } } } }),
  );
  await isSettled(recovered);
  assert.deepEqual(await keysOf(recovered), ['after', 'before', ...later]);
  assert.ok((await memberStatus(recovered, 'recovered-0')).revision! > revision! + 1, 'revisions are reused');
});

/** Deletes and recreates the namespace. The backups keep their latest state, as they would in a bucket. */
async function loseAllButBackups({ kubectl, environment }: RaftClusterUnderTest): Promise<void> {
  const backups = await saveFiles(kubectl, ARCHIVER, '/data/backups');
  await kubectl.run(['delete', 'namespace', kubectl.namespace, '--timeout=180s']);
  await createNamespace(kubectl);
  await eventually('the default ServiceAccount', 60_000, () => kubectl.get('serviceaccount', 'default'));
  const pod = restrictedPod(
    { name: 'backups' },
    { image: environment.image, command: ['node', '--version'], volumeMounts: [{ name: 'data', mountPath: '/data' }] },
    { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'backups' } }] },
  );
  await restoreObjects(kubectl, [volumeClaim('backups', '1Gi'), pod] as SavedObject[]);
  await restoreFiles(kubectl, 'backups', backups);
}

async function write(cluster: RaftClusterUnderTest, keys: readonly string[]): Promise<void> {
  const program = `for (const key of process.argv.slice(1)) {
    const response = await fetch('http://127.0.0.1:2379/v1/kv/' + key, { method: 'PUT', body: 'x' });
    if (!response.ok) throw new Error(await response.text());
  }`;
  await runInMember(cluster, 'db-0', program, ...keys);
}

async function keysOf(cluster: RaftClusterUnderTest): Promise<readonly string[]> {
  const program = `const body = JSON.stringify({ key: 'AA==', range_end: 'AA==' });
    console.log(await (await fetch('http://127.0.0.1:2379/v3/kv/range', { method: 'POST', body })).text());`;
  const { kvs } = JSON.parse(await runInMember(cluster, `${cluster.name}-0`, program)) as { kvs: { key: string }[] };
  return kvs.map(({ key }) => atob(key));
}

async function untilArchived(cluster: RaftClusterUnderTest): Promise<void> {
  const { applied } = await memberStatus(cluster, 'db-0');
  const program = `fs.globSync('/data/backups/**/*.entries').join(' ')`;
  await eventually(`entry ${applied} to be archived`, 120_000, async () => {
    const files = await cluster.kubectl.run(['exec', ARCHIVER, '--', 'node', '-p', program]);
    return [...files.matchAll(/(\d+)\.entries/g)].some(([, last]) => Number(last) >= applied!);
  });
}
