/**
 * Goes through every state that a RaftUser can get into when its operator may die between any two steps, while somebody
 * deletes the Secret, changes the rights, and has the cluster restored from before.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { UserPermission } from '../api/user.ts';
import { ModelUsers } from '../members/testing/model-users.ts';
import { loginOf, roleOf, userPrefix } from './names.ts';
import { namesLeft, nextSteps, removalOf } from './next-steps.ts';
import { permissionsOf } from './permissions.ts';
import { type Login, loginIn, passwordTexts, type SecretTexts } from './secret-data.ts';

const NAME = 'orders';
const role = roleOf(NAME);
const connection = { endpoint: 'http://db.shop.svc:2379', ca: null };
const rights: readonly (readonly UserPermission[])[] = [
  [{ prefix: 'orders/', access: 'ReadWrite' }],
  [
    { prefix: 'orders/', access: 'Read' },
    { key: 'flags', access: 'Read' },
  ],
];

type World = {
  readonly secret: SecretTexts | null;
  readonly users: readonly (readonly [
    string,
    { readonly password: string | null; readonly roles: readonly string[] },
  ])[];
  readonly roles: ReturnType<typeof entriesOfRoles>;
  readonly asked: 0 | 1;
  /** The logins that applications have read, the newest first. */
  readonly read: readonly Login[];
  readonly passwords: number;
};

const entriesOfRoles = (members: ModelUsers) => [...members.roles];

function membersOf(world: World): ModelUsers {
  const members = new ModelUsers();
  members.users = new Map(world.users);
  members.roles = new Map(world.roles);
  return members;
}

/** The world after a pass that dies before this step; all steps are made when there are fewer. */
function pass(world: World, dies: number): World {
  const members = membersOf(world);
  let { secret, passwords } = world;
  const asked = { name: NAME, permissions: rights[world.asked]! };
  const steps = nextSteps(asked, secret, members.stored(userPrefix), connection, {
    kind: 'Password',
    draw: () => `password-${++passwords}`,
  });
  for (const step of steps.slice(0, dies)) {
    if (step.kind === 'WriteSecret') secret = step.texts;
    else members.apply(step.change);
  }
  const login = secret === null ? null : loginIn(secret, NAME);
  const isNew = login !== null && world.read[0]?.user !== login.user;
  return {
    ...world,
    secret,
    users: [...members.users],
    roles: entriesOfRoles(members),
    read: isNew ? [login, ...world.read].slice(0, 2) : world.read,
    passwords,
  };
}

const MANY = 100;
const mine = ['orders-by-hand', { password: 'mine', roles: ['mine'] }] as const;
const start: World = { secret: null, users: [mine], roles: [['mine', []]], asked: 0, read: [], passwords: 0 };

test('whoever dies between two steps, the next pass ends with a login that works, and the one before works on', () => {
  const seen = new Set<string>();
  let level: readonly World[] = [start];
  for (let depth = 0; depth < 7; depth++) {
    const next: World[] = [];
    for (const world of level) {
      const whole = pass(world, MANY);
      const members = membersOf(whole);
      const steps = JSON.stringify(whole);
      assert.ok(members.admits(loginIn(whole.secret!, NAME)!, role), steps);
      for (const login of whole.read) assert.ok(members.admits(login, role), `${login.user} is locked out: ${steps}`);
      assert.deepEqual(members.users.get('orders-by-hand'), mine[1]);
      assert.deepEqual(
        new Set(members.roles.get(role)?.map((one) => JSON.stringify(one))),
        new Set(permissionsOf(rights[whole.asked]!).map((one) => JSON.stringify(one))),
      );
      assert.ok(members.stored(userPrefix).users.size <= 2, steps);
      assert.deepEqual(pass(whole, MANY), whole, 'a second pass finds nothing to do');
      next.push(
        ...Array.from({ length: 8 }, (_, dies) => pass(world, dies)),
        whole,
        { ...world, asked: world.asked === 0 ? 1 : 0 },
        // The Secret is deleted for a new password, once applications have a login that works.
        ...(whole === world || JSON.stringify(whole) === JSON.stringify(world) ? [{ ...world, secret: null }] : []),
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

test('a cluster that is restored from before the last password gets the user of the Secret again', () => {
  const first = pass(start, MANY);
  const second = pass({ ...first, secret: null }, MANY);
  const restored = pass({ ...second, users: first.users, roles: first.roles }, MANY);
  assert.deepEqual(restored, second);
  const empty = pass({ ...second, users: [], roles: [] }, MANY);
  assert.ok(membersOf(empty).admits(loginIn(second.secret!, NAME)!, role));
});

test('a Secret that somebody has changed beyond recognition gets another user, a moved cluster its address', () => {
  const before = pass(start, MANY);
  const broken = pass({ ...before, secret: { ...before.secret, ETCDCTL_USER: 'root' } }, MANY);
  assert.equal(broken.secret?.['ETCDCTL_USER'], loginOf(NAME, 2));
  const login = loginIn(before.secret!, NAME)!;
  const elsewhere = passwordTexts(login, { endpoint: 'https://old:2379', ca: 'PEM' });
  const steps = nextSteps(
    { name: NAME, permissions: rights[0]! },
    elsewhere,
    membersOf(before).stored(userPrefix),
    connection,
    { kind: 'Password', draw: assert.fail },
  );
  assert.deepEqual(steps, [{ kind: 'WriteSecret', texts: before.secret }]);
});

test('a certificate is of one user without a password, whichever the Secret has', () => {
  const members = new ModelUsers();
  const user = loginOf(NAME, 7);
  const step = (certificate: string, secret: SecretTexts | null): SecretTexts | null => {
    const access = { kind: 'Certificate', user, certificate: { certificate, key: 'key' } } as const;
    const asked = { name: NAME, permissions: rights[0]! };
    let written = secret;
    for (const one of nextSteps(asked, secret, members.stored(userPrefix), connection, access)) {
      if (one.kind === 'WriteSecret') written = one.texts;
      else members.apply(one.change);
    }
    return written;
  };
  const first = step('first', null);
  assert.ok(members.admits({ user, password: null }, role));
  assert.equal(step('first', first), first);
  assert.equal(step('second', first)?.['tls.crt'], 'second');
  assert.deepEqual([...members.users.keys()], [user]);
  for (const change of removalOf(NAME, members.stored(userPrefix))) members.apply(change);
  assert.equal(members.users.size + members.roles.size, 0);
});

test('what is left of a RaftUser that is gone is found by its name alone, and removed', () => {
  const members = membersOf(pass(start, MANY));
  const stored = members.stored('');
  assert.deepEqual(namesLeft(stored, new Set([NAME])), []);
  assert.deepEqual(namesLeft(stored, new Set(['order', 'orders-2'])), [NAME]);
  for (const change of removalOf(NAME, stored)) members.apply(change);
  assert.deepEqual([...members.users.keys(), ...members.roles.keys()], ['orders-by-hand', 'mine']);
});

test('permissions: reading and writing the same keys is both, and an empty prefix is all keys', () => {
  const access = (asked: readonly UserPermission[]) => permissionsOf(asked).map((one) => Object.values(one).join(' '));
  assert.deepEqual(
    access([
      { prefix: 'a', access: 'Read' },
      { prefix: 'a', access: 'Write' },
      { key: 'a', access: 'Read' },
      { prefix: '', access: 'Read' },
    ]),
    ['ReadWrite YQ== Yg==', 'Read YQ== ', 'Read AA== AA=='],
  );
});
