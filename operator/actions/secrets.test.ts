import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import type { RaftCluster } from '../api/types.ts';
import { issueCa, issueCertificate } from '../certificates/issue.ts';
import { KubeError } from '../kube/errors.ts';
import { secretKind } from '../kube/kinds.ts';
import { clusterOf } from '../resources/testing/specs.ts';
import { fenceOf } from './fence.ts';
import { checkSecrets, type ReadSecret, writeSecrets } from './secrets.ts';
import { MemoryApi } from './testing/memory-api.ts';

const fence = fenceOf({ isLeader: true, validUntilMs: 1000 }, { nowMs: () => 500 });
const DAY_MS = 86_400_000;
const clusterDomain = 'k8s.example';
const all = ['db-admin-token', 'db-peer-ca', 'db-peer-tls', 'db-client-ca', 'db-client-tls'];

function dueOf(cluster: RaftCluster, read: ReadSecret, nowMs: number): readonly string[] {
  return checkSecrets(cluster, read, { nowMs, clusterDomain }).due.flatMap(({ names }) => names);
}

async function writeAll(cluster: RaftCluster, nowMs: number, api: MemoryApi): Promise<void> {
  for (const group of ['token', 'peer', 'client'] as const) {
    if (group !== 'client' || cluster.spec.tls.client.mode === 'OperatorManaged') {
      await writeSecrets(cluster, group, { nowMs, clusterDomain }, api, fence);
    }
  }
}

async function secretsIn(api: MemoryApi): Promise<ReadSecret> {
  const found = await Promise.all(all.map((name) => api.get(secretKind, { namespace: 'apps', name })));
  return (name) => found[all.indexOf(name)] ?? null;
}

test('due Secrets are issued once and stay valid until renewal', async () => {
  const cluster: RaftCluster = clusterOf({ tls: { client: { mode: 'OperatorManaged' } } });
  const api = new MemoryApi();
  const nowMs = Date.now();
  assert.deepEqual(
    dueOf(cluster, () => null, nowMs),
    all,
  );
  await writeAll(cluster, nowMs, api);
  assert.deepEqual(
    api.writes.map(({ verb, object }) => `${verb} ${object}`),
    all.map((name) => `create Secret/${name}`),
  );
  const { due, certificates } = checkSecrets(cluster, await secretsIn(api), { nowMs, clusterDomain });
  assert.deepEqual(due, []);
  assert.deepEqual(
    certificates.map(({ name }) => name),
    ['db-peer-tls', 'db-client-tls'],
  );
  await writeAll(cluster, nowMs, api);
  assert.equal(api.writes.length, all.length);
  const later = checkSecrets(cluster, await secretsIn(api), { nowMs: nowMs + 61 * DAY_MS, clusterDomain });
  assert.deepEqual(later, {
    due: [
      { group: 'peer', names: ['db-peer-tls'] },
      { group: 'client', names: ['db-client-tls'] },
    ],
    certificates: [],
    expiringCas: [],
  });
});

test('an emptied Secret is reissued along with the Secrets that depend on it', async () => {
  const api = new MemoryApi();
  const nowMs = Date.now();
  await writeAll(clusterOf(), nowMs, api);
  const read = await secretsIn(api);
  const withoutCa: ReadSecret = (name) => (name === 'db-peer-ca' ? { ...read(name)!, data: {} } : read(name));
  assert.deepEqual(dueOf(clusterOf(), withoutCa, nowMs), ['db-peer-ca', 'db-peer-tls']);
});

test('the client certificate covers names in the cluster domain and external names', async () => {
  const nowMs = Date.now();
  const tls = { client: { mode: 'OperatorManaged' } } as const;
  const hostnames = ['db.example.org', '192.0.2.7'];
  const cluster = clusterOf({ tls, services: { client: { hostnames } } });
  const before = new MemoryApi();
  await writeAll(clusterOf({ tls }), nowMs, before);
  assert.deepEqual(dueOf(cluster, await secretsIn(before), nowMs), ['db-client-tls']);
  const api = new MemoryApi();
  await writeAll(cluster, nowMs, api);
  const secret = (await secretsIn(api))('db-client-tls')!;
  const certificate = new X509Certificate(Buffer.from(secret.data!['tls.crt']!, 'base64'));
  const names = [
    'db',
    'db.apps',
    'db-leader.apps.svc',
    'db.apps.svc.k8s.example',
    'db-0.db-peers.apps.svc.k8s.example',
  ];
  for (const name of [...names, 'db.example.org']) assert.ok(certificate.checkHost(name) !== undefined, name);
  assert.ok(certificate.checkIP('192.0.2.7') !== undefined);
});

test('Secrets orphaned by a deleted RaftCluster are adopted without changing their data', async () => {
  const nowMs = Date.now();
  const api = new MemoryApi();
  await writeAll(clusterOf(), nowMs, api);
  const read = await secretsIn(api);
  for (const name of all.slice(0, 3)) {
    const secret = read(name)!;
    api.put('Secret', { ...secret, metadata: { ...secret.metadata, ownerReferences: [] } });
  }
  assert.deepEqual(dueOf(clusterOf(), await secretsIn(api), nowMs), all.slice(0, 3));
  const { length } = api.writes;
  await writeAll(clusterOf(), nowMs, api);
  const patches = api.writes.slice(length);
  assert.deepEqual(
    patches.map(({ verb, object }) => `${verb} ${object}`),
    all.slice(0, 3).map((name) => `patch Secret/${name}`),
  );
  for (const { body } of patches) assert.deepEqual(Object.keys(body as object), ['metadata']);
});

test('a refused change of the owner is reported, but does not block a renewal', async (t) => {
  const nowMs = Date.now();
  const api = new MemoryApi();
  await writeAll(clusterOf(), nowMs, api);
  const refusal = new KubeError('Forbidden', 'changing an owner requires the permission to delete');
  const patch = api.patch.bind(api);
  t.mock.method(api, 'patch', (...call: Parameters<typeof patch>) =>
    JSON.stringify(call[2]).includes('ownerReferences') ? Promise.reject(refusal) : patch(...call),
  );
  const { length } = api.writes;
  const around = { nowMs: nowMs + 61 * DAY_MS, clusterDomain };
  await assert.rejects(writeSecrets(clusterOf({ deletionProtection: true }), 'peer', around, api, fence), refusal);
  assert.deepEqual(
    api.writes.slice(length).map(({ object, body }) => [object, Object.keys(body as object)]),
    [['Secret/db-peer-tls', ['data']]],
  );
});

test('the refusal of an unlabeled CA says why the operator cannot sign with it', async () => {
  const nowMs = Date.now();
  const validity = { nowMs, lifetimeMs: DAY_MS };
  const [ca, expired] = [await issueCa('own', validity), await issueCa('old', { ...validity, nowMs: DAY_MS })];
  const leaf = await issueCertificate(ca, ['db'], validity);
  for (const [{ certificatePem, keyPem }, cause] of [
    [expired, /NameTaken: .* ca.crt expired at 1970-01-03/],
    [{ ...ca, certificatePem: expired.certificatePem + ca.certificatePem }, /not match the first certificate/],
    [{ ...ca, certificatePem: ca.certificatePem + expired.certificatePem.replace(/\n.*/, '') }, /not valid/],
    [leaf, /not a CA certificate/],
    [{ ...ca, keyPem: 'text' }, /unencrypted PEM/],
  ] as const) {
    const api = new MemoryApi();
    const data = { 'ca.crt': btoa(certificatePem), 'ca.key': btoa(keyPem) };
    await api.create(secretKind, { metadata: { namespace: 'apps', name: 'db-peer-ca' }, data }, fence.options);
    await assert.rejects(writeSecrets(clusterOf(), 'peer', { nowMs, clusterDomain }, api, fence), cause);
    assert.equal(api.writes.length, 1);
  }
});

test('spec.secretTemplate is patched into every generated Secret, and removed again', async () => {
  const nowMs = Date.now();
  const api = new MemoryApi();
  const tls = { client: { mode: 'OperatorManaged' } } as const;
  await writeAll(clusterOf({ tls }), nowMs, api);
  const patchesFor = async (cluster: RaftCluster): Promise<readonly unknown[]> => {
    assert.deepEqual(dueOf(cluster, await secretsIn(api), nowMs), all);
    const { length } = api.writes;
    await writeAll(cluster, nowMs, api);
    return api.writes.slice(length).map(({ body }) => body);
  };
  const labeled = clusterOf({ tls, secretTemplate: { labels: { team: 'shop' } } });
  const added = { labels: { team: 'shop' }, annotations: { 'quorate.dev/template-keys': 'labels:team' } };
  assert.deepEqual(await patchesFor(labeled), Array(all.length).fill({ metadata: added }));

  const read = await secretsIn(api);
  for (const secret of all.map((name) => read(name)!)) {
    const metadata = { ...secret.metadata, ...added, labels: { ...secret.metadata.labels, ...added.labels } };
    api.put('Secret', { ...secret, metadata });
  }
  assert.deepEqual(dueOf(labeled, await secretsIn(api), nowMs), []);
  const removed = { labels: { team: null }, annotations: { 'quorate.dev/template-keys': null } };
  assert.deepEqual(await patchesFor(clusterOf({ tls })), Array(all.length).fill({ metadata: removed }));
});
