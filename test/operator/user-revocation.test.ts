// @test {"suite": "core"}

/** A revoked credential stops working in every state of the cluster, and a valid one keeps working. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeSecretData } from '../../operator/users/controller/user-secret.ts';
import { passwordTexts } from '../../operator/users/secret-data.ts';
import { NAME, NAMESPACE } from './simulation/stored-cluster.ts';
import { available, UserWorld } from './user-world.ts';

const USER = 'orders@shop';
const SECRET = 'orders-quorate@shop';
const allowShop = { users: { allowedNamespaces: [{ name: 'shop' }] } };

async function worldWithUser(): Promise<UserWorld> {
  const world = new UserWorld(null, allowShop);
  world.members.isAuthEnabled = true;
  world.createUser(USER);
  await world.settle();
  assert.ok(world.admits(USER));
  return world;
}

async function rotate(world: UserWorld, secret = SECRET): Promise<void> {
  world.delete('Secret', secret);
  await world.settle();
}

const deleting = { deletionTimestamp: '2026-03-10T12:00:00Z', finalizers: ['quorate.dev/test'] };
const patchCluster = (patch: Record<string, unknown>) => (world: UserWorld) => world.patch('RaftCluster', NAME, patch);
const clusterStates: Readonly<Record<string, (world: UserWorld) => void>> = {
  healthy: () => undefined,
  paused: patchCluster({ spec: { paused: true } }),
  'deleted but protected': patchCluster({ metadata: deleting, spec: { deletionProtection: true } }),
  'being deleted': patchCluster({ metadata: deleting }),
  'reported as unavailable': patchCluster({ status: { conditions: [{ type: 'Available', status: 'False' }] } }),
  'restricted to certificates': patchCluster({
    spec: { tls: { client: { mode: 'OperatorManaged', clientCertificates: 'Required' } } },
  }),
  'behind a webhook that rejects Secrets': (world) => void world.refusedKinds.add('Secret'),
  'behind a webhook that rejects status updates': (world) => void world.refusedKinds.add('RaftUser'),
};

function unblock(world: UserWorld): void {
  world.refusedKinds.clear();
  const spec = { paused: false, tls: null };
  world.patch('RaftCluster', NAME, { metadata: { deletionTimestamp: null }, spec, status: available });
}

const revocations: Readonly<Record<string, (world: UserWorld) => void>> = {
  'deleting the RaftUser': (world) => world.delete('RaftUser', USER),
  'recreating the RaftUser': (world) => {
    world.delete('RaftUser', USER);
    world.createUser(USER);
  },
  'disallowing the namespace': patchCluster({ spec: { users: null } }),
  'editing the password': (world) =>
    world.patch('Secret', SECRET, { data: encodeSecretData({ ETCDCTL_PASSWORD: 'edited' }) }),
  'supplying a password': (world) => {
    world.createSecret('mine@shop', { password: 'supplied' });
    world.patch('RaftUser', USER, { spec: { passwordSecretRef: { name: 'mine', key: 'password' } } });
  },
};

for (const [state, enter] of Object.entries(clusterStates)) {
  for (const [revocation, revoke] of Object.entries(revocations)) {
    test(`${revocation} revokes the password in a cluster that is ${state}, also after a restore`, async () => {
      const world = await worldWithUser();
      const leaked = world.secret(SECRET);
      const restore = world.backUp();
      enter(world);
      await world.settle();
      assert.ok(world.admits(USER, leaked));
      revoke(world);
      await world.settle();
      assert.ok(!world.admits(USER, leaked));
      unblock(world);
      for (const event of [() => undefined, restore]) {
        event();
        await world.settle();
        assert.ok(!world.admits(USER, leaked));
        const isActive = revocation !== 'deleting the RaftUser' && revocation !== 'disallowing the namespace';
        assert.equal(world.admits(USER), isActive);
        if (isActive) assert.equal(world.readiness(USER)?.reason, 'Ready');
      }
    });
  }

  test(`a second rotation and narrower permissions take effect in a cluster that is ${state}`, async () => {
    const world = await worldWithUser();
    const first = world.secret(SECRET);
    await rotate(world);
    const second = world.secret(SECRET);
    enter(world);
    await rotate(world);
    assert.deepEqual([world.admits(USER, first), world.admits(USER, second)], [false, true]);
    world.patch('RaftUser', USER, { spec: { permissions: [{ prefix: 'orders/', access: 'Read' }] } });
    await world.settle();
    assert.deepEqual(
      world.members.roles.get(`raftuser/${USER}`)?.map(({ access }) => access),
      ['Read'],
    );
  });
}

test('a paused cluster gets no new logins or permissions', async () => {
  const world = await worldWithUser();
  const before = structuredClone([world.members.users, world.members.roles]);
  clusterStates['paused']!(world);
  await world.settle();
  const permissions = ['orders/', 'bills/'].map((prefix) => ({ prefix, access: 'ReadWrite' }));
  world.patch('RaftUser', USER, { spec: { permissions } });
  world.createUser('bills');
  await world.settle();
  assert.deepEqual([world.members.users, world.members.roles], before);
  assert.equal(world.readiness('bills')?.reason, 'ClusterPaused');
});

test('a deleted but protected cluster still provisions RaftUsers', async () => {
  const world = await worldWithUser();
  clusterStates['deleted but protected']!(world);
  await world.settle();
  world.createUser('bills');
  await world.settle();
  assert.ok(world.admits('bills'));
  assert.equal(world.readiness('bills')?.reason, 'Ready');
});

test('a RaftUser that is recreated while no member is ready loses the old login when they return', async () => {
  const world = await worldWithUser();
  const leaked = world.secret(SECRET);
  world.patch('RaftCluster', NAME, { status: { conditions: [], members: [] } });
  await world.settle();
  revocations['recreating the RaftUser']!(world);
  await world.settle();
  assert.equal(world.readiness(USER)?.reason, 'ClusterUnavailable');
  unblock(world);
  await world.settle();
  assert.ok(world.admits(USER) && !world.admits(USER, leaked));
  assert.notEqual(world.secret(SECRET)['ETCDCTL_USER'], leaked['ETCDCTL_USER'], 'open streams know a user by its name');
});

test('a password edited in the Secret while authentication is disabled and the operator is down is applied', async () => {
  const world = await worldWithUser();
  world.members.isAuthEnabled = false;
  revocations['editing the password']!(world);
  world.restartOperator();
  await world.settle();
  assert.match(world.secret(SECRET)['QUORATE_USER']!, /:edited$/);
  assert.ok(world.admits(USER));
});

test("the next resync restores the Secret's password after a direct change in the cluster", async () => {
  const world = await worldWithUser();
  world.members.apply({ kind: 'SetPassword', user: world.secret(SECRET)['ETCDCTL_USER']!, password: 'other' });
  world.nowMs += (await world.settle())!;
  await world.settle();
  assert.ok(world.admits(USER));
});

/** Adds logins the way the previous operator release did, and returns their Secret data. */
function addReleasedLogins(world: UserWorld, ...numbers: number[]): Record<string, string>[] {
  const role = 'raftuser/orders';
  world.members.apply({ kind: 'AddRole', role });
  return numbers.map((number) => {
    const login = { user: `${role}/${number}`, password: `released-${number}` };
    world.members.apply({ kind: 'AddUser', ...login });
    world.members.apply({ kind: 'GiveRole', user: login.user, role });
    return passwordTexts(login, { endpoint: `http://${NAME}.${NAMESPACE}.svc:2379`, ca: null });
  });
}

for (const hasSecret of [true, false]) {
  test(`logins of the previous operator release survive the upgrade ${hasSecret ? 'unchanged' : 'during a rotation'}`, async () => {
    for (let atWrite = 1; atWrite <= 8; atWrite++) {
      const world = new UserWorld({ kind: 'Kill', atWrite });
      world.members.isAuthEnabled = true;
      const [previous, current] = addReleasedLogins(world, 1, 2);
      world.createUser('orders');
      world.patch('RaftUser', 'orders', {
        status: { conditions: [{ type: 'Ready', status: 'True', reason: 'Ready' }] },
      });
      const { uid } = world.get('RaftUser', 'orders').metadata;
      const ownerReferences = [{ kind: 'RaftUser', name: 'orders', uid, controller: true }];
      const labels = { 'quorate.dev/cluster': NAME };
      if (hasSecret) world.createSecret('orders-quorate', current!, { labels, ownerReferences });
      await world.settle();
      if (hasSecret) {
        assert.deepEqual(world.secret('orders-quorate'), current);
        assert.ok(world.admits('orders', previous) && world.admits('orders', current), `write ${atWrite}`);
        await rotate(world, 'orders-quorate');
      }
      assert.equal(world.secret('orders-quorate')['ETCDCTL_USER'], 'raftuser/orders/3');
      assert.deepEqual(
        [previous, current, undefined].map((secret) => world.admits('orders', secret)),
        [false, true, true],
      );
    }
  });
}

test("the source's newest login survives a switchover, but only for a RaftUser that was created before it", async () => {
  const world = new UserWorld(null, {}, { ...available, follow: { clusterID: 'aa', state: 'Following' } });
  const [older, newest] = addReleasedLogins(world, 4, 5);
  world.createUser('orders');
  await world.settle();
  assert.equal(world.members.users.size, 2, "a standby keeps its source's users");
  world.patch('RaftCluster', NAME, { status: { follow: { state: 'TakenOver' } } });
  await world.settle();
  assert.deepEqual(
    [older, newest, undefined].map((secret) => world.admits('orders', secret)),
    [false, true, true],
  );
  const own = world.secret('orders-quorate');
  world.delete('RaftUser', 'orders');
  world.createUser('orders');
  await world.settle();
  assert.ok(!world.admits('orders', newest) && !world.admits('orders', own));
});

test("an operator that does not lead, or whose lease has expired, or that is not the cluster's, revokes nothing", async () => {
  for (const disqualify of [
    (world: UserWorld) => Object.assign(world.leadership, { isLeader: false }),
    (world: UserWorld) => Object.assign(world.leadership, { validUntilMs: 0 }),
    patchCluster({ status: { operator: { name: 'a/b' } } }),
  ]) {
    const world = await worldWithUser();
    const login = world.secret(SECRET);
    disqualify(world);
    world.updateCaches();
    world.delete('RaftUser', USER);
    await world.settle();
    assert.ok(world.admits(USER, login));
  }
});

test('a lease that expires during a reconciliation stops it before the next change of users', async (t) => {
  const world = await worldWithUser();
  const change = t.mock.method(world.members, 'change', async () => {
    world.leadership.validUntilMs = 0;
  });
  world.delete('RaftUser', USER);
  await world.settle();
  assert.equal(change.mock.callCount(), 1);
});

test('a login is kept if only the cache lacks its RaftUser', async () => {
  const world = await worldWithUser();
  const login = world.secret(SECRET);
  const objects = [...world.store.objects];
  world.delete('RaftUser', USER);
  world.updateCaches();
  for (const [key, object] of objects) world.store.objects.set(key, object);
  await world.settle();
  assert.ok(world.admits(USER, login));
});

test('a password from an outdated cache is never applied', async (t) => {
  const world = await worldWithUser();
  const { data } = world.get('Secret', SECRET);
  revocations['editing the password']!(world);
  world.updateCaches();
  world.patch('Secret', SECRET, { data });
  const change = t.mock.method(world.members, 'change');
  await world.settle();
  assert.deepEqual(change.mock.calls, []);
});

test('a permission from an outdated cache is never granted', async (t) => {
  const world = await worldWithUser();
  const { spec } = world.get('RaftUser', USER);
  const permissions = ['orders/', 'bills/'].map((prefix) => ({ prefix, access: 'ReadWrite' }));
  world.patch('RaftUser', USER, { spec: { permissions } });
  world.updateCaches();
  world.patch('RaftUser', USER, { spec });
  const change = t.mock.method(world.members, 'change');
  await world.settle();
  assert.deepEqual(change.mock.calls, []);
});
