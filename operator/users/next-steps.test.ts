/** Explores the states that a RaftUser reaches through operator crashes, Secret deletions, permission changes and restores. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type RaftUserStatus, raftUserSpec, type UserPermission } from '../api/user.ts';
import { ModelUsers } from '../members/testing/model-users.ts';
import { firstLogin, isLoginOf, loginOf, nextLogin, parseUserId, roleOf, userIdOf, userPrefix } from './names.ts';
import {
  type Credential,
  fullRemoval,
  orphanedIds,
  provisioningSteps,
  revocationSteps,
  type UserState,
} from './next-steps.ts';
import { permissionsOf } from './permissions.ts';
import { type Login, loginIn, passwordTexts, type SecretTexts } from './secret-data.ts';

const NAME = 'orders';
const UID = 'uid-1';
const role = roleOf(NAME);
const connection = { endpoint: 'http://db.shop.svc:2379', ca: null };
const permissionSets: readonly (readonly UserPermission[])[] = [
  [{ prefix: 'orders/', access: 'ReadWrite' }],
  [
    { prefix: 'orders/', access: 'Read' },
    { key: 'flags', access: 'Read' },
  ],
];

type Entries<M> = M extends Map<infer K, infer V> ? readonly (readonly [K, V])[] : never;

type World = {
  readonly secret: SecretTexts | null;
  readonly status: RaftUserStatus;
  readonly users: Entries<ModelUsers['users']>;
  readonly roles: Entries<ModelUsers['roles']>;
  readonly permissionSet: 0 | 1;
  /** The logins that applications have read, newest first. */
  readonly read: readonly Login[];
  readonly passwords: number;
};

function membersOf(world: World): ModelUsers {
  const members = new ModelUsers();
  members.users = new Map(world.users);
  members.roles = new Map(world.roles);
  return members;
}

/** The world after a reconciliation that crashes after this many steps. */
function reconcile(world: World, crashAfter = Number.POSITIVE_INFINITY, certificate?: string): World {
  const members = membersOf(world);
  let { secret, status, passwords } = world;
  const spec = raftUserSpec.parse({ clusterName: 'db', authentication: certificate ? 'Certificate' : 'Password' });
  const state = (): UserState => ({
    user: { id: NAME, namespace: 'shop', name: NAME, uid: UID, resourceVersion: '1', generation: 1, spec, status },
    permissions: permissionSets[world.permissionSet]!,
    secret: secret && { texts: secret, isOwned: true, hasCurrentMetadata: true },
    suppliedPassword: null,
    stored: members.stored(userPrefix),
    wasStandby: false,
    nowMs: 0,
  });
  const credential: Credential = certificate
    ? { kind: 'Certificate', certificate: { certificate, key: 'key' } }
    : { kind: 'Password', generate: () => `password-${passwords + 1}` };
  let stepsLeft = crashAfter;
  for (const plan of [() => revocationSteps(state()), () => provisioningSteps(state(), connection, credential)]) {
    for (const step of plan().slice(0, stepsLeft)) {
      stepsLeft--;
      if (step.kind === 'ChangeUsers') members.apply(step.change);
      else if (step.kind === 'RecordLogins') status = { logins: [...step.logins] };
      else [secret, passwords] = [step.texts, passwords + 1];
    }
  }
  const login = secret === null ? null : loginIn(secret, NAME);
  const isNew = login !== null && world.read[0]?.user !== login.user;
  const read = isNew ? [login, ...world.read].slice(0, 2) : world.read;
  return { ...world, secret, status, users: [...members.users], roles: [...members.roles], read, passwords };
}

const manual = ['orders-manual', { password: 'mine', roles: ['mine'] }] as const;
const start: World = {
  secret: null,
  status: {},
  users: [manual],
  roles: [['mine', []]],
  permissionSet: 0,
  read: [],
  passwords: 0,
};
const rotate = (world: World): World => reconcile({ ...world, secret: null });

test('after a crash between any two steps, the next reconciliation leaves the current and the previous login working', () => {
  const seen = new Set<string>();
  let level: readonly World[] = [start];
  for (let depth = 0; depth < 7; depth++) {
    const next: World[] = [];
    for (const world of level) {
      const done = reconcile(world);
      const members = membersOf(done);
      const dump = JSON.stringify(done);
      assert.ok(members.admits(loginIn(done.secret!, NAME)!, role), dump);
      for (const login of done.read) assert.ok(members.admits(login, role), `${login.user} is locked out: ${dump}`);
      assert.deepEqual(members.users.get('orders-manual'), manual[1]);
      assert.deepEqual(new Set(members.roles.get(role)), new Set(permissionsOf(permissionSets[done.permissionSet]!)));
      assert.ok(members.stored(userPrefix).users.size <= 2, dump);
      assert.deepEqual(reconcile(done), done, 'a second reconciliation changes nothing');
      next.push(
        ...Array.from({ length: 9 }, (_, steps) => reconcile(world, steps)),
        done,
        { ...world, permissionSet: world.permissionSet === 0 ? 1 : 0 },
        // Users rotate the password only after the current login works.
        ...(dump === JSON.stringify(world) ? [{ ...world, secret: null }] : []),
      );
    }
    level = next.filter((world) => {
      const text = JSON.stringify(world);
      if (seen.has(text)) return false;
      seen.add(text);
      return true;
    });
  }
  assert.ok(seen.size > 100, `${seen.size} states`);
});

test("a cluster restored from before the last rotation gets the Secret's login again", () => {
  const first = reconcile(start);
  const second = rotate(first);
  assert.deepEqual(reconcile({ ...second, users: first.users, roles: first.roles }), second);
  const empty = reconcile({ ...second, users: [], roles: [] });
  assert.ok(membersOf(empty).admits(loginIn(second.secret!, NAME)!, role));
});

test('a restore does not bring back a login that rotations revoked, with or without the Secret', () => {
  const first = reconcile(start);
  const third = rotate(rotate(first));
  for (const secret of [third.secret, null]) {
    const restored = reconcile({ ...third, secret, users: first.users, roles: first.roles });
    assert.ok(!membersOf(restored).admits(loginIn(first.secret!, NAME)!, role));
    assert.ok(membersOf(restored).admits(loginIn(restored.secret!, NAME)!, role));
  }
});

test('a Secret with a foreign user name gets a new login, and an outdated endpoint is corrected', () => {
  const before = reconcile(start);
  const login = loginIn(before.secret!, NAME)!;
  const broken = reconcile({ ...before, secret: { ...before.secret, ETCDCTL_USER: 'root' } });
  assert.equal(broken.secret?.['ETCDCTL_USER'], nextLogin(NAME, login.user));
  const moved = reconcile({ ...before, secret: passwordTexts(login, { endpoint: 'https://old:2379', ca: 'PEM' }) });
  assert.deepEqual([moved.secret, moved.users], [before.secret, before.users]);
});

test('all certificates of a RaftUser share one login without a password', () => {
  const user = firstLogin(NAME, UID);
  const first = reconcile({ ...start, users: [], roles: [] }, undefined, 'first');
  assert.ok(membersOf(first).admits({ user, password: null }, role));
  assert.equal(reconcile(first, undefined, 'first').secret, first.secret);
  const second = reconcile(first, undefined, 'second');
  assert.equal(second.secret?.['tls.crt'], 'second');
  const members = membersOf(second);
  assert.deepEqual([...members.users.keys()], [user]);
  for (const change of fullRemoval(NAME, members.stored(userPrefix))) members.apply(change);
  assert.equal(members.users.size + members.roles.size, 0);
});

test('the users and role of a deleted RaftUser are found by name and removed', () => {
  const members = membersOf(reconcile(start));
  const stored = members.stored('');
  assert.deepEqual(orphanedIds(stored, new Set([NAME])), []);
  assert.deepEqual(orphanedIds(stored, new Set(['order', 'orders-2', 'orders@other'])), [NAME]);
  for (const change of fullRemoval(NAME, stored)) members.apply(change);
  assert.deepEqual([...members.users.keys(), ...members.roles.keys()], ['orders-manual', 'mine']);
});

test('user IDs are unique across namespaces, and every generated login name is recognized', () => {
  const names = [
    { namespace: 'db', name: 'a.b' },
    { namespace: 'a', name: 'b' },
    { namespace: 'b', name: 'a' },
  ];
  const ids = names.map((name) => userIdOf(name, 'db'));
  assert.deepEqual(ids, ['a.b', 'b@a', 'a@b']);
  assert.deepEqual(
    ids.map((id) => parseUserId(id, 'db')),
    names,
  );
  assert.ok(isLoginOf(NAME, nextLogin(NAME, loginOf(NAME, 999_999_999))));
});

test('Read and Write for the same keys merge, and an empty prefix matches all keys', () => {
  const permissions = permissionsOf([
    { prefix: 'a', access: 'Read' },
    { prefix: 'a', access: 'Write' },
    { key: 'a', access: 'Read' },
    { prefix: '', access: 'Read' },
  ]);
  assert.deepEqual(
    permissions.map((one) => Object.values(one).join(' ')),
    ['ReadWrite YQ== Yg==', 'Read YQ== ', 'Read AA== AA=='],
  );
});
