// @test {"needs": ["kubernetes", "kubectl", "helm", "image-loader", "go", "binutils", "etcd"], "releaseOnly": true}

/** Stops a real etcd StatefulSet under write load, migrates it by each route, and rolls it back. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { loadEtcdImage } from './etcd-image.ts';
import { Application } from './etcd-migration/application.ts';
import { EtcdSet, type Layout } from './etcd-migration/etcd-set.ts';
import { eventually, type KubeJson } from './kubectl.ts';
import { loadProgramImage } from './program-image.ts';
import {
  changeSpec,
  isSettled,
  manifest,
  podsOf,
  type RaftClusterUnderTest,
  untilCluster,
  useNamespace,
} from './raft-cluster.ts';
import { runShell } from './shell.ts';

type Migration = RaftClusterUnderTest & { readonly etcd: EtcdSet; readonly app: Application };

const upstreamImage = await loadProgramImage('etcd');
const compatibleImage = await loadEtcdImage();
const tls = { client: { mode: 'Secret', secretName: 'server-tls', clientCertificates: 'Required' } } as const;

test('an image change keeps every acknowledged write, and so does the rollback', async (t) => {
  const migration = await startEtcd(t, { headlessService: 'db-headless', dataDirectory: '.', user: 0 });
  const { kubectl, etcd, app } = migration;
  await etcd.stop();
  await etcd.start(compatibleImage);
  assert.match(await kubectl.run(['logs', '--selector=app=etcd', '--tail=-1']), /etcd_imported/);
  await verifyWrites(migration);

  const snapshot = await app.snapshot();
  await etcd.stop();
  await rollBack(migration, snapshot);
});

test("a takeover of Bitnami's layout keeps every acknowledged write, and so does the rollback", async (t) => {
  const migration = await startEtcd(t, { headlessService: 'db-headless', dataDirectory: 'data', user: 1001 });
  const { kubectl, etcd, app } = migration;
  const [claims, service] = [uids(await kubectl.list('pvc')), await kubectl.get('service', 'db')];
  await kubectl.apply(
    manifest('db', {
      bootstrap: { etcd: {} },
      services: { peerServiceName: 'db-headless' },
      storage: { reclaimPolicy: 'Delete' },
      tls: { client: { ...tls.client, secretName: 'app-tls' } },
    }),
  );
  await untilBlockers(
    migration,
    /also valid for \*\.db-headless.*StatefulSet db still.*Pod db-0 still.*Service db still/,
  );
  await changeSpec(migration, { tls });
  await kubectl.run(['label', 'service/db', 'quorate.dev/cluster=db']);
  await kubectl.run(['delete', 'statefulset/db', '--cascade=orphan']);
  await untilBlockers(migration, /^Pod db-0 still/);
  await app.untilMoreWrites();
  await kubectl.run(['delete', 'pod/db-0', 'pod/db-1', 'pod/db-2', 'service/db-headless', '--wait=false']);
  await untilBlockers(migration, /check spec.bootstrap.etcd.dataDirectory.*\/data\/data holds etcd's data/);
  await changeSpec(migration, { bootstrap: { etcd: { dataDirectory: 'data' } } });
  await isSettled(migration, 300_000);
  await verifyWrites(migration);
  assert.equal((await kubectl.get('service', 'db'))?.spec.clusterIP, service?.spec.clusterIP);

  const snapshot = await app.snapshot();
  await kubectl.run(['delete', 'raftcluster/db', '--cascade=foreground']);
  await etcd.untilStopped();
  assert.deepEqual(uids(await kubectl.list('pvc')), claims);
  await rollBack(migration, snapshot);
});

test("the chart takes over root's files although a volume is missing, and the cluster is then managed as usual", async (t) => {
  const migration = await startEtcd(t, { headlessService: 'db', dataDirectory: '.', user: 0 });
  const { kubectl, etcd, app } = migration;
  await kubectl.run(['delete', 'statefulset/db', 'service/db', 'pvc/data-db-0']);
  const spec = { services: { peerServiceName: 'db' }, tls };
  const install = async (more: object): Promise<void> => {
    const script =
      'helm upgrade --install app charts/quorate-cluster --set fullnameOverride=db --set-json "spec=$SPEC"';
    await runShell(kubectl, script, { SPEC: JSON.stringify({ ...spec, ...more }) });
    await isSettled(migration, 300_000);
  };
  await install({ bootstrap: { etcd: {} } });
  await verifyWrites(migration);

  const pods = uids(await podsOf(migration));
  await install({});
  assert.deepEqual(uids(await podsOf(migration)), pods);

  await kubectl.run(['label', 'pvc/data-db-2', 'quorate.dev/cluster=db']);
  await install({ replicas: 2 });
  await eventually('the claim to be deleted', 120_000, async () => (await kubectl.get('pvc', 'data-db-2')) === null);

  await runShell(kubectl, 'helm uninstall app --wait');
  await install({});
  await app.assertNothingLost(etcd);
});

async function startEtcd(t: TestContext, layout: Layout): Promise<Migration> {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  await kubectl.run([
    'label',
    'namespace',
    kubectl.namespace,
    '--overwrite',
    'pod-security.kubernetes.io/enforce=baseline',
  ]);
  const [etcd, app] = [new EtcdSet(kubectl, layout), new Application(kubectl)];
  await etcd.issueCertificates();
  await etcd.start(upstreamImage);
  await app.start(compatibleImage);
  return { ...cluster, etcd, app };
}

async function verifyWrites({ etcd, app }: Migration): Promise<void> {
  await app.untilMoreWrites();
  await app.stopWriting();
  await app.assertNothingLost(etcd);
}

async function rollBack({ kubectl, etcd, app }: Migration, snapshot: Buffer): Promise<void> {
  await using directory = await temporaryDirectory();
  const file = path.join(directory.path, 'etcd.snapshot');
  await writeFile(file, snapshot);
  await runShell(kubectl, 'examples/migration/restore-etcd-volumes.sh "$SNAPSHOT"', {
    SNAPSHOT: file,
    NAME: 'db',
    IMAGE: compatibleImage,
    PEER_URL: etcd.peerUrl('POD'),
    DATA_DIRECTORY: etcd.layout.dataDirectory,
    RUN_AS_USER: String(etcd.layout.user),
  });
  await etcd.start(upstreamImage);
  await app.assertNothingLost(etcd);
}

function untilBlockers(cluster: RaftClusterUnderTest, pattern: RegExp): Promise<KubeJson> {
  return untilCluster(cluster, `blockers like ${pattern}`, ({ status }) => pattern.test(status.plan.blockers.join()));
}

function uids(objects: readonly KubeJson[]): readonly string[] {
  return objects.map(({ metadata }) => metadata.uid);
}
