import assert from 'node:assert/strict';
import { test } from 'node:test';
import { childWrites, mutatedFields } from '../../operator/actions/children.ts';
import { backupSpec } from '../../operator/api/backup.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { childObjects } from '../../operator/decide/child-objects.ts';
import { deploymentKind, jobKind, podKind, type StatefulSet } from '../../operator/kube/kinds.ts';
import type { KubeObject, Stored } from '../../operator/kube/types.ts';
import { backupJob } from '../../operator/resources/backup-job.ts';
import { logArchiver } from '../../operator/resources/log-archiver.ts';
import { anySpec, clusterOf, desired, nothingLive } from '../../operator/resources/testing/specs.ts';
import fc from '../fast-check.ts';
import { useCrd } from './installed-crd.ts';

const crd = useCrd();
const timeout = 120_000;

/**
 * Covers every valid spec. If the API server stored an object differently, the operator would report it as mutated by
 * an admission webhook.
 */
test('the API server accepts the child objects of any spec, and stores them unchanged', { timeout }, async () => {
  const { dry, namespace } = crd();
  const leader = { podName: 'db-0', podUid: 'u', ip: '10.0.0.1', nodeName: 'n1' };
  const withoutMonitoring = { hasPodMonitors: false, hasPrometheusRules: false, hasGrafanaDashboards: false };
  const context = { ...nothingLive, leader, ...withoutMonitoring };
  await fc.assert(
    fc.property(anySpec, async (spec) => {
      const wanted = childObjects(inNamespace({ ...clusterOf(), spec }), desired, context);
      for (const write of childWrites(wanted, [], () => null)) {
        const stored = (await dry.apply(write.kind, write.object)) as Stored<KubeObject>;
        assert.deepEqual(mutatedFields({ write, stored }), [], JSON.stringify(write.object));
      }
    }),
    { numRuns: 15 },
  );

  function inNamespace(cluster: RaftCluster): RaftCluster {
    return { ...cluster, metadata: { ...cluster.metadata, namespace } };
  }
});

test('the API server accepts the backup objects of any spec, and stores them unchanged', { timeout }, async () => {
  const { dry, namespace } = crd();
  const lastProved = { name: 'first', revision: 1, takenAt: '', proof: 'Compared' } as const;
  const s3 = { bucket: 'mine', endpoint: 'http://minio:9000', credentialsSecretName: 'mine' };
  const backup = backupSpec.parse({
    destination: { s3 },
    schedule: '0 3 * * *',
    continuous: true,
    encryptionSecretName: 'keys',
  });
  const live = { ...clusterOf({}, { hasFormed: true, volumeSize: '1536Mi', backup: { lastProved } }) };
  const metadata = { ...live.metadata, namespace };
  const run = { name: 'run', uid: 'u' };
  await fc.assert(
    fc.property(anySpec, async (spec) => {
      const cluster: RaftCluster = { ...live, metadata, spec: { ...spec, replicas: 3, backup } };
      const archiver = { kind: deploymentKind, object: logArchiver(cluster, desired)! };
      const job = { kind: jobKind, object: backupJob(cluster, backup, desired.image, run) };
      for (const write of childWrites([archiver, job], [], () => null)) {
        const stored = (await dry.apply(write.kind, write.object)) as Stored<KubeObject>;
        assert.deepEqual(mutatedFields({ write, stored }), [], JSON.stringify(write.object));
      }
    }),
    { numRuns: 15 },
  );
  const { spec: pod, metadata: named } = backupJob({ ...live, metadata }, backup, desired.image, run).spec!.template;
  await dry.apply(podKind, {
    metadata: { ...named, name: 'run', namespace },
    spec: { ...pod!, serviceAccountName: 'default' },
  });
});

test('the pods pass the restricted Pod Security Standard', { timeout }, async () => {
  const { dry, namespace } = crd();
  const archive = { destination: { s3: { bucket: 'mine', credentialsSecretName: 'key' } } };
  const restores = [{ url: 'https://example.com/s' }, { archive }];
  const children = restores.flatMap((restore) =>
    childObjects(clusterOf({ bootstrap: { restore } }), desired, nothingLive),
  );
  const templates = children.flatMap(({ object }) =>
    object.kind === 'StatefulSet' || object.kind === 'Deployment' ? [(object as StatefulSet).spec!.template] : [],
  );
  assert.equal(templates.length, 2);
  const data = { name: 'data', emptyDir: {} };
  for (const { metadata, spec: pod } of templates) {
    await dry.apply(podKind, {
      metadata: { ...metadata, name: 'db-0', namespace },
      spec: { ...pod!, volumes: [...pod!.volumes!, data], serviceAccountName: 'default' },
    });
  }
});
