/**
 * RaftUsers of a simulated cluster: an operator that is killed after any of its writes, to the API server or to members, is
 * followed by another, which knows only what is stored.
 */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import type { RaftUserSpec, UserReason } from '../../operator/api/user.ts';
import { type OperatorCaches, onUserChange } from '../../operator/caches.ts';
import { issueCa, type KeyPair } from '../../operator/certificates/issue.ts';
import { secretKind } from '../../operator/kube/kinds.ts';
import type { Stored } from '../../operator/kube/types.ts';
import { ModelUsers } from '../../operator/members/testing/model-users.ts';
import type { Members } from '../../operator/members/types.ts';
import { type RaftClusterObject, raftClusterKind } from '../../operator/observe/cluster-kind.ts';
import { type RaftUserObject, raftUserKind } from '../../operator/observe/user-kind.ts';
import { UserController } from '../../operator/user-controller.ts';
import { ObjectStore } from './simulation/object-store.ts';
import { type Fault, Gate, SimApi } from './simulation/sim-api.ts';
import { StaleCache } from './simulation/stale-cache.ts';
import { KEY, NAME, NAMESPACE } from './simulation/stored-cluster.ts';

const START_MS = Date.parse('2026-03-10T12:00:30Z');
const DAY_MS = 86_400_000;
const YEAR_MS = 365 * DAY_MS;
const available = {
  conditions: [{ type: 'Available', status: 'True' }],
  members: [{ name: 'c-0', role: 'Leader', ready: true }],
};

class World {
  readonly store = new ObjectStore(() => new Date(START_MS).toISOString());
  readonly events: string[] = [];
  readonly members: ModelUsers = new ModelUsers((change) => this.#gate.write(change));
  /** The authority of clients' certificates; null where members speak plain HTTP. */
  ca: KeyPair | null = null;
  isOfOldVersion = false;
  nowMs = 0;
  #gate: Gate;
  #controller!: UserController;
  #caches: readonly StaleCache<never>[] = [];
  #passwords = 0;

  constructor(fault: Fault = null, spec: object = {}, status: object = available) {
    const { apiVersion, kind } = raftClusterKind;
    this.store.create({ apiVersion, kind, metadata: { namespace: NAMESPACE, name: NAME }, spec, status });
    this.#gate = this.#start(fault);
  }

  ask(name: string, spec: Partial<RaftUserSpec> = {}): void {
    const { apiVersion, kind } = raftUserKind;
    const metadata = { namespace: NAMESPACE, name };
    const permissions = [{ prefix: `${name}/`, access: 'ReadWrite' }];
    const given = { clusterName: NAME, permissions, authentication: 'Password', ...spec };
    this.store.create({ apiVersion, kind, metadata, spec: given });
  }

  /** Deletes an object, and what it owns, as Kubernetes does a while later. */
  delete(kind: string, name: string, isCollected = true): void {
    const { uid } = this.store.get(kind, NAMESPACE, name)!.metadata;
    this.store.delete(kind, NAMESPACE, name);
    if (isCollected) this.collect(uid);
  }

  collect(uid: string): void {
    for (const { metadata } of this.store.list('Secret'))
      if (metadata.ownerReferences?.some((owner) => owner.uid === uid))
        this.store.delete('Secret', NAMESPACE, metadata.name);
  }

  /** Lets passes be made until nothing changes any more. */
  async settle(): Promise<void> {
    const state = () =>
      JSON.stringify([
        [...this.store.objects.values()],
        [...this.members.users],
        [...this.members.roles],
        this.members.limits,
      ]);
    for (let still = 0; still < 2; ) {
      const before = state();
      await this.#controller.reconcile(KEY).catch(() => undefined);
      if (this.#gate.isDead) this.#gate = this.#start(null);
      // Caches hear of a change only after the pass that comes next.
      still = state() === before ? still + 1 : 0;
      for (const cache of this.#caches) cache.catchUp();
    }
  }

  secret(name: string): Record<string, string> {
    const data = (this.store.get('Secret', NAMESPACE, name)?.['data'] ?? {}) as Record<string, string>;
    return Object.fromEntries(
      Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64').toString()]),
    );
  }

  /** Whether the application of this RaftUser can log in, and may do what its role permits. */
  admits(name: string, secret: Record<string, string> = this.secret(`${name}-quorate`)): boolean {
    const login = { user: secret['ETCDCTL_USER']!, password: secret['ETCDCTL_PASSWORD']! };
    return this.members.admits(login, `raftuser/${name}`);
  }

  /** Whether the user whom a certificate names is there, and may do what the role of `orders` permits. */
  admitsCertificate({ subject }: X509Certificate): boolean {
    const user = /CN=(.*)/.exec(subject)![1]!;
    return this.members.admits({ user, password: null }, 'raftuser/orders');
  }

  finding(name: string): { readonly reason: UserReason; readonly message: string } | undefined {
    const user = this.store.get(raftUserKind.kind, NAMESPACE, name) as unknown as RaftUserObject;
    const [condition] = user.status?.conditions ?? [];
    return condition && { reason: condition.reason as UserReason, message: condition.message };
  }

  #start(fault: Fault): Gate {
    const gate = new Gate(
      () => 0,
      () => undefined,
    );
    gate.fault = fault;
    const admission = {
      refusedKinds: new Set<string>(),
      mutated: (_: string, written: Record<string, unknown>) => written,
      wrote: () => undefined,
    };
    const api = new SimApi(this.store, gate, admission, new Map(), () => ({ outcome: 'Absent' }));
    const clusters = new StaleCache(raftClusterKind, this.store, null);
    const users = new StaleCache(raftUserKind, this.store, null);
    const secrets = new StaleCache(secretKind, this.store, 'quorate.dev/cluster');
    this.#caches = [clusters, users, secrets] as unknown as readonly StaleCache<never>[];
    this.#controller = new UserController({
      operatorName: 'quorate-system/quorate-operator',
      api,
      caches: { clusters, users, secrets },
      leadership: { isLeader: true, validUntilMs: Number.POSITIVE_INFINITY },
      clock: { nowMs: () => 0, wallMs: () => START_MS + this.nowMs, after: () => ({ cancel: () => undefined }) },
      log: { write: () => undefined, child: () => assert.fail(), flush: () => undefined },
      events: { record: (_, { reason, message }) => void this.events.push(`${reason}: ${message}`) },
      membersOf: async () =>
        ({
          users: () => this.members,
          status: async () => (this.isOfOldVersion ? {} : { auth_enabled: false }),
        }) as unknown as Members,
      caOf: async () => this.ca?.certificatePem ?? null,
      newPassword: () => `password-${++this.#passwords}`,
    });
    return gate;
  }
}

test('whoever is killed after any write, each application gets a login that works, and renewing one locks nobody out', async () => {
  for (let atWrite = 1; atWrite <= 24; atWrite++) {
    const world = new World({ kind: 'Kill', atWrite });
    world.ask('orders');
    world.ask('bills');
    await world.settle();
    assert.ok(world.admits('orders') && world.admits('bills'), `write ${atWrite}`);
    assert.equal(world.finding('orders')?.reason, 'Ready');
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

test('users made by hand stay; those of a RaftUser go with it, whoever was away meanwhile', async () => {
  const world = new World();
  world.members.apply({ kind: 'AddRole', role: 'orders' });
  world.members.apply({ kind: 'AddUser', user: 'orders', password: 'mine' });
  world.ask('orders');
  await world.settle();
  assert.equal(world.members.users.size, 2);
  world.delete(raftUserKind.kind, 'orders');
  await world.settle();
  assert.deepEqual([[...world.members.users.keys()], [...world.members.roles.keys()]], [['orders'], ['orders']]);
});

test('a RaftUser that is made anew does not let in who knew the password of the one before', async () => {
  const world = new World();
  world.ask('orders');
  await world.settle();
  const before = world.secret('orders-quorate');
  const { uid } = world.store.get(raftUserKind.kind, NAMESPACE, 'orders')!.metadata;
  world.delete(raftUserKind.kind, 'orders', false);
  world.ask('orders');
  await world.settle();
  assert.match(world.finding('orders')!.message, /of before is still being deleted/);
  world.collect(uid);
  await world.settle();
  assert.ok(world.admits('orders') && !world.admits('orders', before));
});

test('a RaftUser that is made anew while no operator runs has no login of the one before', async () => {
  const world = new World();
  world.ask('orders');
  await world.settle();
  const before = world.secret('orders-quorate');
  world.delete(raftUserKind.kind, 'orders');
  world.ask('orders');
  await world.settle();
  assert.ok(world.admits('orders') && !world.admits('orders', before));
});

test("somebody else's Secret is never overwritten, and the RaftUser says what to do", async () => {
  const world = new World();
  const metadata = { namespace: NAMESPACE, name: 'mine' };
  world.store.create({ apiVersion: 'v1', kind: 'Secret', metadata, data: { password: 'bWluZQ==' } });
  world.ask('orders', { secretName: 'mine' });
  await world.settle();
  assert.deepEqual(world.secret('mine'), { password: 'mine' });
  assert.equal(world.finding('orders')?.reason, 'SecretTaken');
  world.delete('Secret', 'mine');
  await world.settle();
  assert.ok(world.admits('orders', world.secret('mine')));
});

const limited: Partial<RaftUserSpec> = {
  permissions: [{ prefix: 'orders/', access: 'ReadWrite', limits: { keys: 5 } }],
};
const limitOfOrders = { prefix: 'orders/', keys: 5, bytes: null, writesPerSecond: null };

test('limits come with the RaftUser and go with it, whoever is killed after any write', async () => {
  for (let atWrite = 1; atWrite <= 12; atWrite++) {
    const world = new World({ kind: 'Kill', atWrite });
    world.ask('orders', limited);
    await world.settle();
    assert.equal(world.finding('orders')?.reason, 'Ready');
    assert.deepEqual(world.members.limits, [limitOfOrders], `write ${atWrite}`);
    world.delete(raftUserKind.kind, 'orders');
    await world.settle();
    assert.deepEqual([world.members.limits, world.members.roles.size], [[], 0], `write ${atWrite}`);
  }
});

test('a limit that somebody has set by hand stays, and the RaftUser tells why it has none', async () => {
  const world = new World();
  const byHand = { ...limitOfOrders, keys: 9 };
  world.members.apply({ kind: 'SetLimit', limit: byHand });
  world.ask('orders', limited);
  await world.settle();
  assert.ok(world.admits('orders'));
  assert.equal(world.finding('orders')?.reason, 'LimitNotSet');
  assert.match(world.finding('orders')!.message, /The prefix orders\/ has a limit that is not of this RaftUser/);
  assert.deepEqual(world.members.limits, [byHand]);
  world.members.apply({ kind: 'RemoveLimit', prefix: 'orders/' });
  await world.settle();
  assert.equal(world.finding('orders')?.reason, 'Ready');
  assert.deepEqual(world.members.limits, [limitOfOrders]);
});

test('members that know no limits, or refuse one, are told of, and the application logs in all the same', async () => {
  const world = new World();
  world.members.limits = null;
  world.ask('orders', limited);
  world.ask('bills');
  await world.settle();
  assert.ok(world.admits('orders'));
  assert.equal(world.finding('bills')?.reason, 'Ready');
  assert.match(world.finding('orders')!.message, /a version that knows no limits/);
  world.members.limits = [];
  world.members.limitRefusal = 'bring all members to this version first';
  await world.settle();
  assert.equal(world.finding('orders')?.reason, 'LimitNotSet');
  assert.match(world.finding('orders')!.message, /refuses the limits: bring all members to this version first/);
  world.members.limitRefusal = null;
  await world.settle();
  assert.equal(world.finding('orders')?.reason, 'Ready');
});

/** A cluster that takes certificates of the operator's. */
async function worldWithCertificates(): Promise<World & { readonly ca: KeyPair }> {
  const world = new World(null, { tls: { client: { mode: 'OperatorManaged', clientCertificates: 'Required' } } });
  const ca = await issueCa('clients', { nowMs: START_MS, lifetimeMs: 10 * YEAR_MS });
  const metadata = { namespace: NAMESPACE, name: `${NAME}-client-ca`, labels: { 'quorate.dev/cluster': NAME } };
  const data = { 'ca.crt': btoa(ca.certificatePem), 'ca.key': btoa(ca.keyPem) };
  world.store.create({ apiVersion: 'v1', kind: 'Secret', metadata, data });
  return Object.assign(world, { ca });
}

test('a certificate is made once no member takes it for an administrator, and again before it ends', async () => {
  const world = await worldWithCertificates();
  world.isOfOldVersion = true;
  world.ask('orders', { authentication: 'Certificate' });
  await world.settle();
  assert.equal(world.finding('orders')?.reason, 'CertificateNotTaken');
  assert.deepEqual(world.secret('orders-quorate'), {});
  world.isOfOldVersion = false;
  await world.settle();
  assert.equal(world.finding('orders')?.reason, 'Ready');
  const first = new X509Certificate(world.secret('orders-quorate')['tls.crt']!);
  assert.ok(first.verify(new X509Certificate(world.ca.certificatePem).publicKey));
  assert.ok(world.admitsCertificate(first));
  world.nowMs = 59 * DAY_MS;
  await world.settle();
  assert.equal(world.secret('orders-quorate')['tls.crt'], first.toString());
  world.nowMs = 61 * DAY_MS;
  await world.settle();
  assert.notEqual(world.secret('orders-quorate')['tls.crt'], first.toString());
});

test('a RaftUser that is made anew does not let in who has copied the certificate of the one before', async () => {
  const world = await worldWithCertificates();
  const certificate = (): X509Certificate => new X509Certificate(world.secret('orders-quorate')['tls.crt']!);
  world.ask('orders', { authentication: 'Certificate' });
  await world.settle();
  const before = certificate();
  world.delete(raftUserKind.kind, 'orders');
  world.ask('orders', { authentication: 'Certificate' });
  await world.settle();
  assert.ok(world.admitsCertificate(certificate()) && !world.admitsCertificate(before));
});

test('a RaftUser says why it cannot be ready, and what holds until users are needed', async () => {
  const reasonWith = async (spec: object, status: object = available): Promise<UserReason | undefined> => {
    const world = new World(null, spec, status);
    world.ask('orders');
    await world.settle();
    assert.equal(world.members.users.size, 0);
    return world.finding('orders')?.reason;
  };
  assert.equal(await reasonWith({ paused: true }), 'ClusterPaused');
  const follow = { clusterID: 'aa', state: 'Following' };
  assert.equal(await reasonWith({}, { ...available, follow }), 'ClusterUnavailable');
  const client = { mode: 'OperatorManaged', clientCertificates: 'Required' };
  assert.equal(await reasonWith({ tls: { client } }), 'CertificateRequired');

  const world = new World();
  world.ask('orders');
  await world.settle();
  assert.match(world.finding('orders')!.message, /Until spec\.authentication .* is Enabled, everybody/);
  await world.members.setAuthentication(true);
  await world.settle();
  assert.equal(world.finding('orders')!.message, 'The application logs in with the Secret orders-quorate.');
  world.store.delete(raftClusterKind.kind, NAMESPACE, NAME);
  await world.settle();
  assert.equal(world.finding('orders')?.reason, 'ClusterMissing');
});

test('a cluster that has taken over is looked at again, and keeps no users of RaftUsers that are not there', async () => {
  const world = new World();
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

  const told: string[] = [];
  const silent = { onChange: () => undefined };
  const clusters = {
    onChange: (listen: (change: object) => void) => listen({ namespace: NAMESPACE, name: NAME, before, after }),
  };
  onUserChange({ clusters, users: null, secrets: silent } as unknown as OperatorCaches, (key) => told.push(key));
  assert.deepEqual(told, [KEY]);
});
