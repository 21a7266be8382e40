// @test {"suite": "core"}

/** Provisioning of RaftUsers: logins, Secrets, quotas and certificates. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import type { RaftUserSpec, UserReason } from '../../operator/api/user.ts';
import { type OperatorCaches, onUserChange } from '../../operator/cache/caches.ts';
import { issueCa, type KeyPair } from '../../operator/certificates/issue.ts';
import type { Stored } from '../../operator/kube/types.ts';
import { type RaftClusterObject, raftClusterKind } from '../../operator/observe/cluster-kind.ts';
import { raftUserKind } from '../../operator/observe/user-kind.ts';
import { encodeSecretData } from '../../operator/users/controller/user-secret.ts';
import { KEY, NAME, NAMESPACE } from './simulation/stored-cluster.ts';
import { available, START_MS, UserWorld } from './user-world.ts';

const DAY_MS = 86_400_000;
const YEAR_MS = 365 * DAY_MS;

test('after a crash at any write, every application gets a working login, and a rotation keeps the previous one', async () => {
  for (let atWrite = 1; atWrite <= 24; atWrite++) {
    const world = new UserWorld({ kind: 'Kill', atWrite });
    world.createUser('orders');
    world.createUser('bills');
    await world.settle();
    assert.ok(world.admits('orders') && world.admits('bills'), `write ${atWrite}`);
    assert.equal(world.readiness('orders')?.reason, 'Ready');
    const before = world.secret('orders-quorate');
    world.delete('Secret', 'orders-quorate');
    await world.settle();
    assert.notEqual(world.secret('orders-quorate')['ETCDCTL_PASSWORD'], before['ETCDCTL_PASSWORD']);
    assert.ok(world.admits('orders') && world.admits('orders', before), `write ${atWrite}`);
    world.delete('Secret', 'orders-quorate');
    await world.settle();
    assert.ok(world.admits('orders') && !world.admits('orders', before), `write ${atWrite}`);
  }
});

test('deleting a RaftUser removes its users and role, and keeps those created manually', async () => {
  const world = new UserWorld();
  world.members.apply({ kind: 'AddRole', role: 'orders' });
  world.members.apply({ kind: 'AddUser', user: 'orders', password: 'mine' });
  world.createUser('orders');
  await world.settle();
  assert.equal(world.members.users.size, 2);
  world.delete(raftUserKind.kind, 'orders');
  await world.settle();
  assert.deepEqual([[...world.members.users.keys()], [...world.members.roles.keys()]], [['orders'], ['orders']]);
});

test('a recreated RaftUser revokes the old password while the old Secret still exists', async () => {
  const world = new UserWorld();
  world.createUser('orders');
  await world.settle();
  const before = world.secret('orders-quorate');
  const { uid } = world.store.get(raftUserKind.kind, NAMESPACE, 'orders')!.metadata;
  world.delete(raftUserKind.kind, 'orders', false);
  world.createUser('orders');
  await world.settle();
  assert.match(world.readiness('orders')!.message, /awaiting garbage collection/);
  world.collect(uid);
  await world.settle();
  assert.ok(world.admits('orders') && !world.admits('orders', before));
});

test('a RaftUser that is recreated between two reconciliations revokes the old password', async () => {
  const world = new UserWorld();
  world.createUser('orders');
  await world.settle();
  const before = world.secret('orders-quorate');
  world.delete(raftUserKind.kind, 'orders');
  world.createUser('orders');
  await world.settle();
  assert.ok(world.admits('orders') && !world.admits('orders', before));
});

test('an unrelated Secret with the same name is never overwritten', async () => {
  const world = new UserWorld();
  const metadata = { namespace: NAMESPACE, name: 'mine' };
  world.store.create({ apiVersion: 'v1', kind: 'Secret', metadata, data: { password: 'bWluZQ==' } });
  world.createUser('orders', { secretName: 'mine' });
  await world.settle();
  assert.deepEqual(world.secret('mine'), { password: 'mine' });
  assert.equal(world.readiness('orders')?.reason, 'SecretTaken');
  world.delete('Secret', 'mine');
  await world.settle();
  assert.ok(world.admits('orders', world.secret('mine')));
});

const limited: Partial<RaftUserSpec> = {
  permissions: [{ prefix: 'orders/', access: 'ReadWrite', limits: { keys: 5 } }],
};
const limitOfOrders = { prefix: 'orders/', keys: 5, bytes: null, writesPerSecond: null };

test('quotas are set and removed with the RaftUser, after a crash at any write', async () => {
  for (let atWrite = 1; atWrite <= 12; atWrite++) {
    const world = new UserWorld({ kind: 'Kill', atWrite });
    world.createUser('orders', limited);
    await world.settle();
    assert.equal(world.readiness('orders')?.reason, 'Ready');
    assert.deepEqual(world.members.limits, [limitOfOrders], `write ${atWrite}`);
    world.delete(raftUserKind.kind, 'orders');
    await world.settle();
    assert.deepEqual([world.members.limits, world.members.roles.size], [[], 0], `write ${atWrite}`);
  }
});

test('a manually set quota is kept, and the RaftUser reports the conflict', async () => {
  const world = new UserWorld();
  const manual = { ...limitOfOrders, keys: 9 };
  world.members.apply({ kind: 'SetLimit', limit: manual });
  world.createUser('orders', limited);
  await world.settle();
  assert.ok(world.admits('orders'));
  assert.equal(world.readiness('orders')?.reason, 'LimitNotSet');
  assert.match(world.readiness('orders')!.message, /The prefix orders\/ has a quota that this RaftUser did not set/);
  assert.deepEqual(world.members.limits, [manual]);
  world.members.apply({ kind: 'RemoveLimit', prefix: 'orders/' });
  await world.settle();
  assert.equal(world.readiness('orders')?.reason, 'Ready');
  assert.deepEqual(world.members.limits, [limitOfOrders]);
});

test('rejected quotas are reported, and the login still works', async () => {
  const world = new UserWorld();
  world.members.limitRefusal = 'too many quotas';
  world.createUser('orders', limited);
  world.createUser('bills');
  await world.settle();
  assert.ok(world.admits('orders'));
  assert.equal(world.readiness('bills')?.reason, 'Ready');
  assert.equal(world.readiness('orders')?.reason, 'LimitNotSet');
  assert.match(world.readiness('orders')!.message, /rejected the limits: too many quotas/);
  world.members.limitRefusal = null;
  await world.settle();
  assert.equal(world.readiness('orders')?.reason, 'Ready');
});

/** A cluster that accepts client certificates from the operator. */
async function worldWithCertificates(): Promise<UserWorld & { readonly ca: KeyPair }> {
  const world = new UserWorld(null, { tls: { client: { mode: 'OperatorManaged', clientCertificates: 'Required' } } });
  const ca = await issueCa('clients', { nowMs: START_MS, lifetimeMs: 10 * YEAR_MS });
  const metadata = { namespace: NAMESPACE, name: `${NAME}-client-ca`, labels: { 'quorate.dev/cluster': NAME } };
  const data = { 'ca.crt': btoa(ca.certificatePem), 'ca.key': btoa(ca.keyPem) };
  world.store.create({ apiVersion: 'v1', kind: 'Secret', metadata, data });
  return Object.assign(world, { ca });
}

test('a certificate is issued only for a supported version, and is renewed for any before it expires', async () => {
  const world = await worldWithCertificates();
  world.patch('RaftCluster', NAME, { status: { currentVersion: '0.1.0' } });
  world.createUser('orders', { authentication: 'Certificate' });
  await world.settle();
  assert.equal(world.readiness('orders')?.reason, 'CertificateNotTaken');
  assert.deepEqual(world.secret('orders-quorate'), {});
  world.patch('RaftCluster', NAME, { status: { currentVersion: '0.13.0' } });
  await world.settle();
  assert.equal(world.readiness('orders')?.reason, 'Ready');
  const first = new X509Certificate(world.secret('orders-quorate')['tls.crt']!);
  assert.ok(first.verify(new X509Certificate(world.ca.certificatePem).publicKey));
  assert.ok(world.admitsCertificate(first));
  world.patch('RaftCluster', NAME, { status: { currentVersion: '0.11.0' } });
  world.nowMs = 59 * DAY_MS;
  await world.settle();
  assert.equal(world.secret('orders-quorate')['tls.crt'], first.toString());
  world.nowMs = 61 * DAY_MS;
  await world.settle();
  assert.notEqual(world.secret('orders-quorate')['tls.crt'], first.toString());
});

test('a recreated RaftUser revokes the old certificate', async () => {
  const world = await worldWithCertificates();
  const certificate = (): X509Certificate => new X509Certificate(world.secret('orders-quorate')['tls.crt']!);
  world.createUser('orders', { authentication: 'Certificate' });
  await world.settle();
  const before = certificate();
  world.delete(raftUserKind.kind, 'orders');
  world.createUser('orders', { authentication: 'Certificate' });
  await world.settle();
  assert.ok(world.admitsCertificate(certificate()) && !world.admitsCertificate(before));
});

test('the Ready condition explains blockers, and warns while authentication is disabled', async () => {
  const reasonWith = async (spec: object, status: object = available): Promise<UserReason | undefined> => {
    const world = new UserWorld(null, spec, status);
    world.createUser('orders');
    await world.settle();
    assert.equal(world.members.users.size, 0);
    return world.readiness('orders')?.reason;
  };
  assert.equal(await reasonWith({ paused: true }), 'ClusterPaused');
  const follow = { clusterID: 'aa', state: 'Following' };
  assert.equal(await reasonWith({}, { ...available, follow }), 'ClusterUnavailable');
  const client = { mode: 'OperatorManaged', clientCertificates: 'Required' };
  assert.equal(await reasonWith({ tls: { client } }), 'CertificateRequired');

  const world = new UserWorld();
  world.createUser('orders');
  await world.settle();
  assert.match(world.readiness('orders')!.message, /not enforced, because spec\.authentication .* is Disabled/);
  world.patch('RaftCluster', NAME, { spec: { authentication: null } });
  await world.settle();
  assert.equal(world.readiness('orders')!.reason, 'AuthenticationPending');
  await world.members.setAuthentication(true);
  await world.settle();
  assert.equal(world.readiness('orders')!.message, 'The application logs in with the Secret orders-quorate.');
  world.store.delete(raftClusterKind.kind, NAMESPACE, NAME);
  await world.settle();
  assert.equal(world.readiness('orders')?.reason, 'ClusterMissing');
});

test('a switchover triggers a reconciliation, which removes users that have no RaftUser', async () => {
  const world = new UserWorld();
  await world.settle();
  const follow = (state: 'Following' | 'TakenOver') =>
    world.store.patch(raftClusterKind.kind, NAMESPACE, NAME, { status: { follow: { clusterID: 'c2', state } } });
  follow('Following');
  world.members.apply({ kind: 'AddRole', role: 'raftuser/of-another' });
  await world.settle();
  assert.equal(world.members.roles.size, 1);
  const before = world.store.get(raftClusterKind.kind, NAMESPACE, NAME) as unknown as Stored<RaftClusterObject>;
  follow('TakenOver');
  const after = world.store.get(raftClusterKind.kind, NAMESPACE, NAME) as unknown as Stored<RaftClusterObject>;
  await world.settle();
  assert.equal(world.members.roles.size, 0);

  const keys: string[] = [];
  const silent = { onChange: () => undefined };
  const clusters = {
    onChange: (listen: (change: object) => void) => listen({ namespace: NAMESPACE, name: NAME, before, after }),
  };
  onUserChange({ clusters, users: null, secrets: silent } as unknown as OperatorCaches, (key) => keys.push(key));
  assert.deepEqual(keys, [KEY]);
});

test('a RaftUser adopts its Secret restored without an owner, and the saved login works again', async () => {
  for (let atWrite = 1; atWrite <= 16; atWrite++) {
    const world = new UserWorld({ kind: 'Kill', atWrite });
    world.createUser('orders');
    await world.settle();
    const saved = world.secret('orders-quorate');
    const { labels } = world.get('Secret', 'orders-quorate').metadata;
    world.delete('RaftUser', 'orders');
    await world.settle();
    world.createSecret('orders-quorate', saved, { labels });
    world.createUser('orders');
    await world.settle();
    assert.equal(world.readiness('orders')?.reason, 'Ready');
    assert.ok(world.admits('orders', saved), `write ${atWrite}`);
    world.delete('RaftUser', 'orders');
    assert.deepEqual(world.secret('orders-quorate'), {}, 'the adopted Secret is deleted with its owner');
  }
});

test('a restored certificate Secret is adopted, and gets a certificate for the new UID', async () => {
  const world = await worldWithCertificates();
  world.createUser('orders', { authentication: 'Certificate' });
  await world.settle();
  const saved = world.secret('orders-quorate');
  const { labels } = world.get('Secret', 'orders-quorate').metadata;
  world.delete('RaftUser', 'orders');
  world.createSecret('orders-quorate', saved, { labels });
  world.createUser('orders', { authentication: 'Certificate' });
  await world.settle();
  assert.ok(world.admitsCertificate(new X509Certificate(world.secret('orders-quorate')['tls.crt']!)));
  assert.ok(!world.admitsCertificate(new X509Certificate(saved['tls.crt']!)));
});

test("another RaftUser's login and the cluster's own Secrets are never adopted", async () => {
  const world = new UserWorld();
  world.createUser('bills');
  await world.settle();
  const { labels } = world.get('Secret', 'bills-quorate').metadata;
  world.createSecret('orders-quorate', world.secret('bills-quorate'), { labels });
  world.createUser('orders');
  const ownerReferences = [{ kind: 'RaftCluster', name: NAME, uid: 'cluster', controller: true }];
  world.createSecret('token', { token: 'secret' }, { labels, ownerReferences });
  world.createUser('stock', { secretName: 'token' });
  await world.settle();
  assert.equal(world.readiness('orders')?.reason, 'SecretTaken');
  assert.match(world.readiness('stock')!.message, /belongs to RaftCluster/);
  assert.doesNotMatch(world.readiness('stock')!.message, /delete/);
  assert.equal(world.members.users.size, 1);
});

test('secretTemplate survives a rotation, follows the spec, and keeps labels from other sources', async () => {
  const world = new UserWorld();
  const metadata = () => world.get('Secret', 'orders-quorate').metadata;
  world.createUser('orders', { secretTemplate: { labels: { team: 'shop' }, annotations: { mirror: 'yes' } } });
  await world.settle();
  world.delete('Secret', 'orders-quorate');
  await world.settle();
  assert.deepEqual([metadata().labels?.['team'], metadata().annotations?.['mirror']], ['shop', 'yes']);
  const login = world.secret('orders-quorate');
  world.patch('Secret', 'orders-quorate', { metadata: { labels: { manual: 'kept' } } });
  world.patch('RaftUser', 'orders', { spec: { secretTemplate: { labels: { team: 'sales' }, annotations: null } } });
  await world.settle();
  assert.deepEqual([metadata().labels?.['team'], metadata().annotations?.['mirror']], ['sales', undefined]);
  world.patch('RaftUser', 'orders', { spec: { secretTemplate: null } });
  await world.settle();
  assert.deepEqual([metadata().labels?.['team'], metadata().labels?.['manual']], [undefined, 'kept']);
  assert.deepEqual([metadata().annotations, world.secret('orders-quorate')], [{}, login]);
});

for (const isAuthEnabled of [true, false]) {
  const mode = `with authentication ${isAuthEnabled ? 'enabled' : 'disabled'}`;

  test(`passwordSecretRef sets the password, and a change replaces it, ${mode}`, async () => {
    const world = new UserWorld();
    world.members.isAuthEnabled = isAuthEnabled;
    world.createUser('orders', { passwordSecretRef: { name: 'mine', key: 'pw' } });
    await world.settle();
    assert.deepEqual([world.readiness('orders')?.reason, world.members.users.size], ['PasswordMissing', 0]);
    world.createSecret('mine', { pw: 'first' });
    assert.ok((await world.settle())! <= 60_000, 'the Secret is polled');
    const first = world.secret('orders-quorate');
    assert.equal(first['ETCDCTL_PASSWORD'], 'first');
    assert.ok(world.admits('orders'));

    world.delete('Secret', 'orders-quorate');
    await world.settle();
    world.patch('Secret', 'mine', { data: encodeSecretData({ pw: 'second' }) });
    await world.settle();
    assert.equal(world.secret('orders-quorate')['QUORATE_USER'], `${first['ETCDCTL_USER']}:second`);
    assert.deepEqual([...world.members.users.values()], [{ password: 'second', roles: ['raftuser/orders'] }]);

    world.delete('Secret', 'mine');
    await world.settle();
    assert.equal(world.readiness('orders')?.reason, 'PasswordMissing');
    assert.ok(world.admits('orders'));
  });

  test(`rootPasswordSecretRef sets the root password without any RaftUser, ${mode}`, async () => {
    const world = new UserWorld();
    world.members.isAuthEnabled = isAuthEnabled;
    await world.settle();
    world.patch('RaftCluster', NAME, { spec: { users: { rootPasswordSecretRef: { name: 'root' } } } });
    await world.settle();
    assert.match(world.events.at(-1)!, /^RootPasswordNotSet: The Secret root .* key password/);
    world.createSecret('root', { password: 'first' });
    assert.ok((await world.settle())! <= 60_000, 'the Secret is polled');
    assert.equal(world.members.users.get('root')?.password, 'first');
    world.patch('Secret', 'root', { data: encodeSecretData({ password: 'second' }) });
    await world.settle();
    assert.equal(world.members.users.get('root')?.password, 'second');
    assert.equal(world.events.filter((event) => event.startsWith('RootPasswordSet')).length, 2);
  });
}

test('a RaftUser in another namespace works only while the RaftCluster allows that namespace', async () => {
  const world = new UserWorld();
  const allow = (...names: string[]) =>
    world.patch('RaftCluster', NAME, { spec: { users: { allowedNamespaces: names.map((name) => ({ name })) } } });
  const users = ['orders', 'orders@shop', 'orders@outlet'];
  for (const user of users) world.createUser(user);
  await world.settle();
  assert.equal(world.readiness('orders@shop')?.reason, 'NamespaceNotAllowed');
  assert.deepEqual([world.secret('orders-quorate@shop'), world.members.users.size], [{}, 1]);

  allow('shop', 'outlet');
  await world.settle();
  assert.ok(users.every((user) => world.admits(user) && world.readiness(user)?.reason === 'Ready'));
  assert.equal(world.members.roles.size, 3);
  assert.match(world.secret('orders-quorate@shop')['ETCDCTL_ENDPOINTS']!, new RegExp(`//${NAME}\\.${NAMESPACE}\\.svc`));

  allow('outlet');
  await world.settle();
  assert.deepEqual(
    users.map((user) => world.admits(user)),
    [true, false, true],
  );
  assert.equal(world.readiness('orders@shop')?.reason, 'NamespaceNotAllowed');
  world.delete('RaftUser', 'orders@outlet');
  await world.settle();
  assert.deepEqual([[...world.members.roles.keys()], world.admits('orders')], [['raftuser/orders'], true]);
});

test('changes to a RaftUser or its Secret in another namespace trigger the cluster that it refers to', async () => {
  const world = new UserWorld(null, { users: { allowedNamespaces: [{ name: 'shop' }] } });
  world.createUser('orders@shop');
  await world.settle();
  const deletionOf = (before: object) => ({
    onChange: (listen: (change: object) => void) => listen({ namespace: 'shop', before, after: null }),
  });
  const caches = {
    clusters: { onChange: () => undefined },
    users: deletionOf(world.get('RaftUser', 'orders@shop')),
    secrets: deletionOf(world.get('Secret', 'orders-quorate@shop')),
  };
  const keys: string[] = [];
  onUserChange(caches as unknown as OperatorCaches, (key) => keys.push(key));
  assert.deepEqual(keys, [KEY, KEY]);
});

test('a namespace gets permissions and quotas only within its allowed prefixes', async () => {
  const world = new UserWorld(null, { users: { allowedNamespaces: [{ name: 'shop', prefixes: ['orders/'] }] } });
  const outside = [
    { prefix: 'orders', access: 'Read' },
    { prefix: '', access: 'Read' },
    { key: 'flags', access: 'Read' },
    { prefix: 'bills/', access: 'Write', limits: { keys: 1 } },
  ] as const;
  world.createUser('orders@shop', { permissions: [...limited.permissions!, ...outside] });
  await world.settle();
  assert.equal(world.readiness('orders@shop')?.reason, 'PermissionNotAllowed');
  const granted = () => world.members.roles.get('raftuser/orders@shop')?.map(({ key }) => atob(key));
  assert.deepEqual([granted(), world.members.limits], [['orders/'], [limitOfOrders]]);
  world.patch('RaftCluster', NAME, { spec: { users: { allowedNamespaces: [{ name: 'shop', prefixes: [] }] } } });
  await world.settle();
  assert.deepEqual([granted(), world.members.limits], [[], []]);
});

test('a fixed user name survives a lost Secret, and a password change during a pause reaches the Secret', async () => {
  const world = new UserWorld();
  world.members.isAuthEnabled = true;
  world.createSecret('mine', { pw: 'first\n' });
  world.createUser('orders', { passwordSecretRef: { name: 'mine', key: 'pw' }, fixedUserName: true });
  await world.settle();
  assert.match(world.readiness('orders')!.message, /ends with a newline/);
  world.delete('Secret', 'orders-quorate');
  await world.settle();
  world.patch('RaftCluster', NAME, { spec: { paused: true } });
  world.patch('Secret', 'mine', { data: encodeSecretData({ pw: 'second' }) });
  await world.settle();
  assert.equal(world.secret('orders-quorate')['QUORATE_USER'], 'raftuser/orders/1:second');
  assert.ok(world.admits('orders'));
});

test("a RaftUser is not Ready while the cluster's policy blocks its namespace", async () => {
  const world = new UserWorld(null, { users: { allowedNamespaces: [{ name: 'shop' }] } });
  const from = [{ podSelector: {} }, { namespaceSelector: { matchLabels: { team: 'a' } } }];
  const metadata = { namespace: NAMESPACE, name: NAME, labels: { 'quorate.dev/cluster': NAME } };
  const spec = { podSelector: {}, ingress: [{ from, ports: [{ port: 2379 }] }] };
  world.store.create({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec });
  world.store.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', labels: { team: 'b' } } });
  for (const user of ['orders', 'orders@shop']) world.createUser(user);
  await world.settle();
  assert.equal(world.readiness('orders')!.reason, 'Ready');
  assert.equal(world.readiness('orders@shop')!.reason, 'NamespaceBlocked');
  assert.ok(world.admits('orders@shop'));
  world.store.patch('Namespace', '', 'shop', { metadata: { labels: { team: 'a' } } });
  await world.settle();
  assert.equal(world.readiness('orders@shop')!.reason, 'Ready');
});
