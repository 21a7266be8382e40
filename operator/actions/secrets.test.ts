import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { annotations, argoCdProtection, labels } from '../api/names.ts';
import { urlDigest } from '../api/restore.ts';
import type { RaftCluster } from '../api/types.ts';
import { issueCa, issueCertificate } from '../certificates/issue.ts';
import { KubeError } from '../kube/errors.ts';
import { secretKind } from '../kube/kinds.ts';
import { childMeta } from '../resources/child-meta.ts';
import { clusterOf } from '../resources/testing/specs.ts';
import { leaseDeadlineOf } from './lease-deadline.ts';
import { checkSecrets, findTakenSecrets, type ReadSecret, secretNames, writeSecrets } from './secrets.ts';
import { MemoryApi } from './testing/memory-api.ts';

const deadline = leaseDeadlineOf({ isLeader: true, validUntilMs: 1000 }, { nowMs: () => 500 });
const DAY_MS = 86_400_000;
const clusterDomain = 'k8s.example';
const all = ['db-admin-token', 'db-peer-ca', 'db-peer-tls', 'db-client-ca', 'db-client-tls'];

function dueOf(cluster: RaftCluster, read: ReadSecret, nowMs: number): readonly string[] {
  return checkSecrets(cluster, read, { nowMs, clusterDomain }).due.flatMap(({ names }) => names);
}

async function writeAll(cluster: RaftCluster, nowMs: number, api: MemoryApi): Promise<void> {
  for (const group of ['token', 'peer', 'client'] as const) {
    if (group !== 'client' || cluster.spec.tls.client.mode === 'OperatorManaged') {
      await writeSecrets(cluster, group, { nowMs, clusterDomain }, api, deadline);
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
  assert.deepEqual(secretNames(cluster), all);
  for (const { options } of api.writes) assert.deepEqual(options, { notAfterMs: 1000 });
  const read = await secretsIn(api);
  const { due, certificates } = checkSecrets(cluster, read, { nowMs, clusterDomain });
  assert.deepEqual(due, []);
  assert.deepEqual(
    certificates,
    ['db-peer-tls', 'db-client-tls'].map((name) => ({
      name,
      notAfter: new X509Certificate(atob(read(name)!.data!['tls.crt']!)).validToDate.toISOString(),
    })),
  );
  assert.deepEqual(
    await writeSecrets(cluster, 'peer', { nowMs, clusterDomain }, new MemoryApi(), deadline),
    all.slice(1, 3),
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
  for (const key of ['tls.crt', 'tls.key', 'ca.crt']) {
    const { [key]: _, ...data } = read('db-peer-tls')!.data!;
    const without: ReadSecret = (name) => (name === 'db-peer-tls' ? { ...read(name)!, data } : read(name));
    assert.deepEqual(dueOf(clusterOf(), without, nowMs), ['db-peer-tls'], key);
  }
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
  assert.doesNotMatch(certificate.subjectAltName!, /\*\.db-peers(\.apps)?(,|$)/);
  const peer = new X509Certificate(atob((await secretsIn(api))('db-peer-tls')!.data!['tls.crt']!));
  assert.deepEqual(
    peer
      .subjectAltName!.split(', ')
      .filter((name) => name.startsWith('DNS:'))
      .sort(),
    ['DNS:*.db-peers.apps.svc', 'DNS:*.db-peers.apps.svc.k8s.example', 'DNS:localhost'],
  );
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
  await assert.rejects(writeSecrets(clusterOf({ deletionProtection: true }), 'peer', around, api, deadline), refusal);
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
    await api.create(secretKind, { metadata: { namespace: 'apps', name: 'db-peer-ca' }, data }, deadline.options);
    await assert.rejects(writeSecrets(clusterOf(), 'peer', { nowMs, clusterDomain }, api, deadline), cause);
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

/** The Secrets of a cluster with the default spec, and the writes that follow. */
async function issued(cluster = clusterOf()) {
  const nowMs = Date.now();
  const api = new MemoryApi();
  await writeAll(cluster, nowMs, api);
  const read = await secretsIn(api);
  api.writes.length = 0;
  const edit = (name: string, metadata: object, data = read(name)!.data): void =>
    api.put('Secret', { ...read(name), data, metadata: { ...read(name)!.metadata, ...metadata } });
  const patchOf = (name: string, body: object) => {
    const { uid, resourceVersion } = read(name)!.metadata;
    return { verb: 'patch', object: `Secret/${name}`, options: { uid, resourceVersion, notAfterMs: 1000 }, body };
  };
  return { nowMs, around: { nowMs, clusterDomain }, api, read, edit, patchOf };
}

const stripped = { labels: undefined, ownerReferences: undefined };

test('deletion protection replaces the owner of a Secret with annotations, and its end restores the owner', async () => {
  const [unprotected, protectedCluster] = [clusterOf(), clusterOf({ deletionProtection: true })];
  const marks = { ...argoCdProtection, [annotations.ownerUid]: unprotected.metadata.uid };
  const attached = await issued(unprotected);
  await writeSecrets(protectedCluster, 'token', attached.around, attached.api, deadline);
  assert.deepEqual(attached.api.writes, [
    attached.patchOf('db-admin-token', { metadata: { ownerReferences: null, annotations: marks } }),
  ]);

  const { nowMs, around, api, read, edit, patchOf } = await issued(protectedCluster);
  assert.deepEqual(dueOf(protectedCluster, read, nowMs), []);
  for (const name of all.slice(0, 3)) assert.equal(read(name)!.metadata.ownerReferences, undefined);
  const { ownerReferences } = childMeta(unprotected, '');
  const removals = Object.fromEntries(Object.keys(marks).map((key) => [key, null]));
  await writeSecrets(unprotected, 'token', around, api, deadline);
  // The user's own options for Argo CD stay.
  const edited = Object.fromEntries(Object.keys(argoCdProtection).map((key) => [key, 'theirs']));
  edit('db-admin-token', { annotations: { ...marks, ...edited } });
  await writeSecrets(unprotected, 'token', around, api, deadline);
  edit('db-admin-token', { annotations: undefined });
  assert.deepEqual(dueOf(protectedCluster, await secretsIn(api), nowMs), ['db-admin-token']);
  await writeSecrets(unprotected, 'token', around, api, deadline);
  assert.deepEqual(
    api.writes,
    [{ annotations: removals }, { annotations: { [annotations.ownerUid]: null } }, {}].map((metadata) =>
      patchOf('db-admin-token', { metadata: { ownerReferences, ...metadata } }),
    ),
  );
});

test('a labeled Secret of the user or of another controller gets neither an owner nor the template', async () => {
  const { nowMs, api, edit } = await issued();
  edit('db-admin-token', { labels: { [labels.cluster]: 'db' }, ownerReferences: undefined });
  edit('db-peer-ca', { ownerReferences: [{ kind: 'SealedSecret', name: 'x', uid: 'x', controller: true }] });
  const read = await secretsIn(api);
  assert.deepEqual(dueOf(clusterOf(), read, nowMs), []);
  assert.deepEqual(dueOf(clusterOf({ deletionProtection: true }), read, nowMs), ['db-peer-tls']);
  const labeled = clusterOf({ secretTemplate: { labels: { team: 'shop' } } });
  assert.deepEqual(dueOf(labeled, read, nowMs), ['db-peer-ca', 'db-peer-tls']);
});

test("an unlabeled token and CA are used unchanged, and only the CA's certificate gets its label back", async () => {
  const { nowMs, api, edit, patchOf } = await issued();
  edit('db-admin-token', stripped, { token: btoa('token') });
  for (const name of ['db-peer-ca', 'db-peer-tls']) edit(name, stripped);
  const read = await secretsIn(api);
  assert.deepEqual(await findTakenSecrets(clusterOf(), { nowMs, clusterDomain: 'changed' }, api), []);
  assert.deepEqual(dueOf(clusterOf(), read, nowMs), ['db-peer-tls']);
  await writeAll(clusterOf(), nowMs, api);
  assert.deepEqual(api.writes, [patchOf('db-peer-tls', { metadata: { labels: { [labels.cluster]: 'db' } } })]);
});

test('only a CA that the operator may not rotate is reported, from 90 days before it expires', async () => {
  const { api, read, edit } = await issued();
  const notAfter = new X509Certificate(atob(read('db-peer-ca')!.data!['ca.crt']!)).validToDate;
  const expiring = async (leftMs: number) =>
    checkSecrets(clusterOf(), await secretsIn(api), { nowMs: notAfter.getTime() - leftMs, clusterDomain }).expiringCas;
  assert.deepEqual(await expiring(DAY_MS), []);
  edit('db-peer-ca', stripped);
  assert.deepEqual(await expiring(90 * DAY_MS), []);
  assert.deepEqual(await expiring(90 * DAY_MS - 1), [{ name: 'db-peer-ca', notAfter: notAfter.toISOString() }]);
});

test('an unusable Secret of another application is reported as taken, and nothing in its group is written', async () => {
  const { read } = await issued();
  const other = await issued();
  for (const [group, name, data] of [
    ['token', 'db-admin-token', { token: '' }],
    ['token', 'db-admin-token', undefined],
    ['peer', 'db-peer-ca', { theirs: 'eA==' }],
    ['peer', 'db-peer-tls', other.read('db-peer-tls')!.data],
  ] as const) {
    const api = new MemoryApi();
    for (const own of all.slice(0, 3)) api.put('Secret', read(own)!);
    api.put('Secret', { metadata: { name }, data });
    assert.deepEqual(await findTakenSecrets(clusterOf(), other.around, api), [name]);
    assert.deepEqual(checkSecrets(clusterOf(), await secretsIn(api), other.around).due, [{ group, names: [name] }]);
    await assert.rejects(writeSecrets(clusterOf(), group, other.around, api, deadline), { name: 'NameTaken' });
    assert.deepEqual(api.writes, []);
  }
});

test('a renewal replaces the data of the version that was read, and does not wait for the template', async () => {
  const { nowMs, api, read, edit, patchOf } = await issued();
  edit('db-peer-tls', {}, { ...read('db-peer-tls')!.data, obsolete: 'eA==' });
  const cluster = clusterOf({ secretTemplate: { labels: { team: 'shop' } } });
  const later = { nowMs: nowMs + 61 * DAY_MS, clusterDomain };
  assert.deepEqual(await writeSecrets(cluster, 'peer', later, api, deadline), ['db-peer-tls']);
  const { data } = api.writes[0]!.body as { data: Record<string, string | null> };
  assert.deepEqual(api.writes, [patchOf('db-peer-tls', { data })]);
  assert.deepEqual(
    Object.keys(data).filter((key) => data[key] === null),
    ['obsolete'],
  );

  api.writes.length = 0;
  assert.deepEqual(await writeSecrets(cluster, 'token', later, api, deadline), []);
  assert.deepEqual(api.writes, [patchOf('db-admin-token', api.writes[0]!.body as object)]);
});

test('a failure other than a refusal ends the writes', async (t) => {
  const { nowMs, api } = await issued();
  const { mock } = t.mock.method(api, 'patch', () => Promise.reject(new KubeError('Conflict', 'changed')));
  const later = { nowMs: nowMs + 61 * DAY_MS, clusterDomain };
  await assert.rejects(writeSecrets(clusterOf({ deletionProtection: true }), 'peer', later, api, deadline), KubeError);
  assert.equal(mock.callCount(), 1);
});

test('the Secret with the restore URL follows the spec, and is emptied once nothing needs it', async () => {
  const restoring = (url: string, hasFormed = false) => clusterOf({ bootstrap: { restore: { url } } }, { hasFormed });
  const [api, nowMs, url] = [new MemoryApi(), Date.now(), 'https://a'];
  const around = { nowMs, clusterDomain };
  assert.ok(!dueOf(restoring(url, true), () => null, nowMs).includes('db-restore-url'));
  await writeSecrets(restoring(url), 'restoreUrl', around, api, deadline);
  const secret = (await api.get(secretKind, { namespace: 'apps', name: 'db-restore-url' }))!;
  assert.deepEqual(secret.data, { [urlDigest(url)]: btoa(url) });
  const isDue = (cluster: RaftCluster, stored = secret): boolean =>
    dueOf(cluster, (name) => (name === 'db-restore-url' ? stored : null), nowMs).includes('db-restore-url');
  assert.equal(isDue(restoring(url)), false);
  for (const [cluster, added] of [
    [restoring('https://b'), { [urlDigest('https://b')]: btoa('https://b') }],
    [restoring(url, true), {}],
    [clusterOf(), {}],
  ] as const) {
    assert.equal(isDue(cluster), true);
    await writeSecrets(cluster, 'restoreUrl', around, api, deadline);
    assert.deepEqual(api.writes.at(-1)!.body, { data: { ...added, [urlDigest(url)]: null } });
    assert.equal(isDue(cluster, { ...secret, data: added }), false);
  }
});

test("a user's Secret with the name for the restore URL is never written", async () => {
  const metadata = { name: 'db-restore-url', namespace: 'apps' };
  const api = new MemoryApi();
  const secret = await api.create(secretKind, { apiVersion: 'v1', kind: 'Secret', metadata, data: { url: 'YQ==' } });
  const read: ReadSecret = (name) => (name === metadata.name ? secret : null);
  assert.ok(!dueOf(clusterOf(), read, Date.now()).includes(metadata.name));
  const cluster = clusterOf({ bootstrap: { restore: { url: 'https://a' } } }, {});
  await assert.rejects(writeSecrets(cluster, 'restoreUrl', { nowMs: 0, clusterDomain }, api, deadline), /NameTaken/);
});
