import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../../../api/spec.ts';
import { podTemplate } from '../../../resources/pod-template.ts';
import { clusterOf, desired } from '../../../resources/testing/specs.ts';
import { restorer } from './restorer.ts';

const destination = { s3: { bucket: 'mine', credentialsSecretName: 'key' } };
type Restore = NonNullable<NonNullable<RaftClusterSpecInput['bootstrap']>['restore']>;
type Archive = NonNullable<Restore['archive']>;

function argsOf(archive: Archive): readonly string[] {
  const made = restorer(clusterOf({ bootstrap: { restore: { archive } } }), desired);
  return made?.spec?.template.spec?.containers[0]?.args ?? [];
}

test('the restore command reflects the spec', () => {
  assert.deepEqual(argsOf({ destination, clusterId: '00000000000000aa', time: '2026-12-18T14:05:00Z' }), [
    'backup',
    'restore',
    '--from=s3://mine/',
    '--cluster-id=00000000000000aa',
    '--to=2026-12-18T14:05:00Z',
    '--out=/restore/restored',
    '--serve=2380',
    '--token-file=/etc/quorate/admin/token',
  ]);
  assert.ok(argsOf({ destination, revision: 4711 }).includes('--to=4711'));
  assert.ok(argsOf({ destination, timeline: 2 }).includes('--timeline=2'));
  assert.ok(argsOf({ destination }).includes('--to=latest'));
});

test('members never get the bucket credentials, and fetch the snapshot with their token', () => {
  const bootstrap = { restore: { archive: { destination, encryptionSecretName: 'keys' } } };
  const template = podTemplate(
    clusterOf({ bootstrap }),
    { ...desired, snapshotUrl: 'http://10.0.0.7:2380/a' },
    'Voters',
  );
  assert.doesNotMatch(JSON.stringify(template), /AWS|"keys"/);
  const [fetching] = template.spec!.initContainers!;
  assert.deepEqual(fetching?.args, [
    'snapshot',
    'fetch',
    'http://10.0.0.7:2380/a',
    '/restore/snapshot',
    '--token-file=/etc/quorate/admin/token',
  ]);
  assert.deepEqual(
    fetching.volumeMounts?.map(({ mountPath }) => mountPath),
    ['/restore', '/etc/quorate/admin'],
  );
});

test('the scratch volume fits both the store and its snapshot file', () => {
  const spec = { storage: { size: '3Gi' }, bootstrap: { restore: { archive: { destination } } } };
  const { volumes = [] } = restorer(clusterOf(spec), desired)?.spec?.template.spec ?? {};
  assert.deepEqual(volumes.find(({ emptyDir }) => emptyDir !== undefined)?.emptyDir, {
    sizeLimit: String(6 * 2 ** 30),
  });
});

test('clusters without an archive have no restorer', () => {
  assert.equal(restorer(clusterOf(), desired), null);
  assert.equal(restorer(clusterOf({ bootstrap: { restore: { url: 'https://example.com/s' } } }), desired), null);
});

test('readiness needs an HTTP response, because the proxy of a service mesh accepts TCP connections on any port', () => {
  const made = restorer(clusterOf({ bootstrap: { restore: { archive: { destination } } } }), desired);
  const { httpGet, tcpSocket } = made?.spec?.template.spec?.containers[0]?.readinessProbe ?? {};
  assert.deepEqual([httpGet, tcpSocket], [{ path: '/readyz', port: 2380 }, undefined]);
});
