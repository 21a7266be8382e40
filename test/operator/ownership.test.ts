// @test {"suite": "core"}

/** The operator changes only its own objects, and keeps maintaining those that have lost their metadata. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { labels } from '../../operator/api/names.ts';
import { issueCa, issueCertificate } from '../../operator/certificates/issue.ts';
import { encodeSecretData } from '../../operator/users/controller/user-secret.ts';
import { backUp, backup, DAY_MS, everything, findChildren, foreignContent, runLifecycle } from './lifecycle.ts';
import { OperatorWorld } from './operator-world.ts';
import type { Live } from './simulation/object-store.ts';
import { NAME, NAMESPACE } from './simulation/stored-cluster.ts';

const children = await findChildren();

test('the lifecycle covers every kind that the operator may create for a cluster', () => {
  const rules = readFileSync(new URL('../../charts/quorate/templates/_rules.tpl', import.meta.url), 'utf8');
  const creatable = [...rules.matchAll(/resources: \[(.*)\]\s+verbs: .*create/g)]
    .flatMap(([, plurals]) => plurals!.split(', '))
    .filter((plural) => !plural.includes('/') && !['events', 'leases', 'raftbackups'].includes(plural));
  const covered = [...children.values()].map(({ kind }) => `${kind.toLowerCase().replace(/y$/, 'ie')}s`);
  assert.deepEqual(new Set(covered), new Set(creatable));
});

test('unlabeled objects with the names of the child objects stay unchanged', async () => {
  const world = new OperatorWorld(everything);
  const foreign = [...children.values()].map(({ kind, metadata }) => world.create(kind, metadata.name, foreignContent));
  await runLifecycle(world);
  for (const object of foreign) assert.deepEqual(world.get(object.kind, object.metadata.name), object);
});

test("objects with another cluster's label stay unchanged, although they are in the caches", async () => {
  const world = new OperatorWorld(everything);
  const marks = { labels: { [labels.cluster]: 'other', [labels.managedBy]: 'quorate' } };
  const foreign = [...children.values()].map(({ kind, metadata }) =>
    world.create(kind, metadata.name, foreignContent, marks),
  );
  await runLifecycle(world);
  for (const object of foreign) assert.deepEqual(world.get(object.kind, object.metadata.name), object);
});

test('the backup ServiceAccount is created only once the pods use it', async () => {
  const world = new OperatorWorld({ backup: { ...backup, serviceAccountName: 'chosen' } });
  await backUp(world);
  assert.ok(world.get('Job', 'first'));
  assert.deepEqual(world.store.list('ServiceAccount'), []);
  world.patch('RaftCluster', NAME, { spec: { backup: { serviceAccountName: null } } });
  await world.settle();
  assert.ok(world.get('ServiceAccount', 'c-backup'));
});

test('the backup ServiceAccount follows the spec, and keeps the annotations of others', async () => {
  const world = new OperatorWorld({ backup, commonMetadata: { annotations: { role: 'old', dropped: 'x' } } });
  await backUp(world);
  world.patch('ServiceAccount', 'c-backup', { metadata: { annotations: { identity: 'theirs' } } });
  const commonMetadata = { annotations: { role: 'new', dropped: null } };
  world.patch('RaftCluster', NAME, { spec: { commonMetadata, deletionProtection: true } });
  await world.settle();
  const { annotations = {}, ownerReferences } = world.get('ServiceAccount', 'c-backup')!.metadata;
  assert.deepEqual(
    [annotations['role'], annotations['identity'], annotations['dropped']],
    ['new', 'theirs', undefined],
  );
  assert.equal(ownerReferences, undefined);
});

test('a restored backup ServiceAccount is adopted', async () => {
  const world = new OperatorWorld({ backup });
  world.create('ServiceAccount', 'c-backup', {}, { labels: { [labels.cluster]: NAME } });
  await backUp(world);
  assert.equal(world.get('ServiceAccount', 'c-backup')!.metadata.ownerReferences?.length, 1);
});

test('a foreign object that takes the name between the read and the write stays unchanged', async () => {
  for (const isReplacement of [false, true]) {
    const world = new OperatorWorld(everything);
    if (isReplacement) await backUp(world);
    const foreign: Live[] = [];
    const apply = world.api.apply.bind(world.api);
    world.api.apply = (kind, object, options) => {
      const name = object.metadata!.name!;
      world.store.delete(kind.kind, NAMESPACE, name);
      foreign.push(world.create(kind.kind, name, foreignContent));
      return apply(kind, object, options);
    };
    world.patch('RaftCluster', NAME, { spec: { commonMetadata: { labels: { team: 'b' } } } });
    await (isReplacement ? world.settle() : backUp(world));
    for (const object of foreign) assert.deepEqual(world.get(object.kind, object.metadata.name), object);
    for (const wanted of ['Service', 'ServiceAccount']) assert.ok(foreign.some(({ kind }) => kind === wanted));
  }
});

test('a policy that refuses writes to ServiceAccounts does not stop backups', async () => {
  const world = new OperatorWorld({ backup });
  world.create('ServiceAccount', 'c-backup', {});
  world.refusedKinds.add('ServiceAccount');
  await backUp(world);
  assert.ok(world.get('Job', 'first'));
});

function certificateIn(world: OperatorWorld, secret: string, key: string): X509Certificate {
  return new X509Certificate(atob((world.get('Secret', secret)!['data'] as Record<string, string>)[key]!));
}

test('after labels and owners are stripped, certificates are renewed, and the CA and token stay unchanged', async () => {
  const world = new OperatorWorld({});
  await world.settle();
  world.patch('Secret', 'c-admin-token', { data: { token: btoa('token') } });
  const strip = (name: string) => world.patch('Secret', name, { metadata: { labels: null, ownerReferences: null } });
  const [token, ca] = ['c-admin-token', 'c-peer-ca', 'c-peer-tls'].map(strip);
  const daysLeftAfter = async (days: number): Promise<number> => {
    world.clock.jumpWall(days * DAY_MS);
    world.events.length = 0;
    await world.settle();
    const certificate = certificateIn(world, 'c-peer-tls', 'tls.crt');
    assert.ok(certificate.verify(certificateIn(world, 'c-peer-ca', 'ca.crt').publicKey));
    assert.ok(!hasEvent('WriteRefused'));
    return Math.round((certificate.validToDate.getTime() - world.clock.wallMs()) / DAY_MS);
  };
  const hasEvent = (wanted: string): boolean => world.events.some(({ reason }) => reason === wanted);
  assert.deepEqual([await daysLeftAfter(61), hasEvent('CaExpiring')], [90, false]);
  assert.deepEqual([await daysLeftAfter(5 * 365 - 61 - 20), hasEvent('CaExpiring')], [20, true]);
  assert.deepEqual([await daysLeftAfter(1), hasEvent('SecretsIssued')], [19, false]);
  assert.deepEqual([world.get('Secret', 'c-admin-token'), world.get('Secret', 'c-peer-ca')], [token, ca]);

  // The warning's advice works.
  world.patch('Secret', 'c-peer-ca', { metadata: { labels: { [labels.cluster]: NAME } } });
  await world.settle();
  assert.deepEqual([await daysLeftAfter(1), hasEvent('CaExpiring')], [90, false]);
});

test("an unlabeled certificate needs both the cluster's CA and its host names", async () => {
  const validity = { nowMs: Date.UTC(2026, 0, 1), lifetimeMs: 365 * DAY_MS };
  const [ca, otherCa] = await Promise.all([issueCa('ca', validity), issueCa('other', validity)]);
  for (const [issuer, host, isTaken] of [
    [ca, '*.c-peers.n.svc', false],
    [ca, '*.etcd.n.svc', true],
    [otherCa, '*.c-peers.n.svc', true],
  ] as const) {
    const world = new OperatorWorld({});
    const { certificatePem, keyPem } = await issueCertificate(issuer, [host], validity);
    world.create('Secret', 'c-peer-ca', {
      data: encodeSecretData({ 'ca.crt': ca.certificatePem, 'ca.key': ca.keyPem }),
    });
    const data = encodeSecretData({ 'tls.crt': certificatePem, 'tls.key': keyPem, 'ca.crt': issuer.certificatePem });
    const secret = world.create('Secret', 'c-peer-tls', { data });
    await world.settle();
    assert.equal(world.get('Secret', 'c-peer-tls') === secret, isTaken);
    assert.equal(JSON.stringify(world.cluster.status().conditions).includes('NameTaken'), isTaken);
  }
});

test('a labeled Secret is maintained under any controller except a RaftUser', async () => {
  for (const kind of ['SealedSecret', 'RaftUser']) {
    const world = new OperatorWorld({});
    const ownerReferences = [{ kind, name: 'x', uid: 'x', controller: true }];
    const secret = world.create('Secret', 'c-peer-tls', {}, { labels: { [labels.cluster]: NAME }, ownerReferences });
    await world.settle();
    assert.equal(world.get('Secret', 'c-peer-tls') === secret, kind === 'RaftUser');
  }
});

test("a takeover lists etcd's conflicting Secrets while etcd runs, and starts no pod with them", async () => {
  const world = new OperatorWorld({ replicas: 1, bootstrap: { etcd: {} } });
  world.create('PersistentVolumeClaim', 'data-c-0', { spec: {}, status: { phase: 'Bound' } });
  world.create('StatefulSet', NAME, foreignContent);
  const conflicting = ['c-peer-ca', 'c-peer-tls'];
  for (const name of [...conflicting, 'c-client-tls']) world.create('Secret', name, foreignContent);
  world.create('Secret', 'c-admin-token', { data: { token: btoa('usable') } });
  await world.settle();
  assert.deepEqual(JSON.stringify(world.cluster.status().plan?.blockers).match(/(?<=Secret )\S+/g), conflicting);
  world.store.delete('StatefulSet', NAMESPACE, NAME);
  await world.settle();
  assert.equal(world.get('StatefulSet', NAME), null);
  for (const name of conflicting) world.store.delete('Secret', NAMESPACE, name);
  await world.settle();
  assert.ok(world.get('StatefulSet', NAME));
});

for (const clientCertificates of ['None', 'Optional', 'Required'] as const) {
  test(`a takeover with clientCertificates ${clientCertificates} says whether it would drop those of etcd`, async () => {
    const tls = { client: { mode: 'OperatorManaged', clientCertificates } } as const;
    const world = new OperatorWorld({ replicas: 1, bootstrap: { etcd: {} }, tls });
    world.create('PersistentVolumeClaim', 'data-c-0', { spec: {}, status: { phase: 'Bound' } });
    const containers = [{ name: 'etcd', args: ['--client-cert-auth'] }];
    world.create('StatefulSet', NAME, { spec: { template: { spec: { containers } } } });
    await world.settle();
    const blockers = JSON.stringify(world.cluster.status().plan?.blockers);
    assert.equal(
      /etcd requires client certificates \(--client-cert-auth/.test(blockers),
      clientCertificates !== 'Required',
    );
    // The user may have chosen passwords instead.
    world.store.delete('StatefulSet', NAMESPACE, NAME);
    await world.settle();
    assert.ok(world.get('StatefulSet', NAME));
  });
}
