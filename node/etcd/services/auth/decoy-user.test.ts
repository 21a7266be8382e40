import assert from 'node:assert/strict';
import test from 'node:test';
import { Worker } from 'node:worker_threads';
import { changeAuth } from '../../../server/testing/test-users.ts';
import { type AuthState, NO_AUTH, type User } from '../../../store/commands/auth-state.ts';
import { enableAuth } from '../../testing/enable-auth.ts';
import { decoyUserFor } from './decoy-user.ts';

/** The etcd hash of the password `a`. */
const OF_ETCD = '$2a$10$k87L/MF28Q673VKh8/cPi.SUl7MU/rWuSiIDDFayrKk/1tBsSQu4u';

const userWith = (passwordHash: string | null, n: number): User => ({
  name: `u${n}`,
  passwordHash,
  roles: [],
  changedAt: 1,
});
const stateOf = (...hashes: (string | null)[]): AuthState => ({
  ...NO_AUTH,
  tokenKey: 'a2V5',
  users: hashes.map(userWith),
});
const names = Array.from({ length: 1000 }, (_, n) => `name-${n}`);

test('unknown names map to the existing users uniformly', () => {
  const state = stateOf('scrypt$1', OF_ETCD, null, 'scrypt$2', 'scrypt$3');
  const likeThoseOfEtcd = names.filter((name) => decoyUserFor(name, state) === OF_ETCD).length;
  assert.ok(likeThoseOfEtcd > 200 && likeThoseOfEtcd < 300, `${likeThoseOfEtcd} of 1000 where one of four users is`);
  assert.equal(decoyUserFor('a', stateOf(null)), null);
});

test('adding a user changes the decoy hash type of very few names', () => {
  const hashes = Array.from({ length: 50 }, (_, n) => (n % 2 === 0 ? OF_ETCD : 'scrypt$1'));
  const [before, after] = [stateOf(...hashes), stateOf('scrypt$1', ...hashes)];
  const changed = names.filter((name) => decoyUserFor(name, before) !== decoyUserFor(name, after)).length;
  assert.ok(changed < 30, `${changed} of 1000`);
});

test('a login with a name that has no password fails after the same work as for a user imported from etcd', async (t) => {
  const etcd = await enableAuth(t);
  const options = { no_password: true };
  await etcd.asRoot('UserAdd', 'AuthUserAddRequest', { name: 'by-certificate', options });
  const change = { kind: 'ChangePassword', name: 'root', passwordHash: OF_ETCD } as const;
  await changeAuth(etcd.member, change);
  // Each bcrypt comparison is one message to a worker thread.
  const { mock } = t.mock.method(Worker.prototype, 'postMessage');
  for (const [name, password] of [
    ['root', 'wrong'],
    ['unknown', 'a'],
    ['by-certificate', 'a'],
  ] as const) {
    mock.resetCalls();
    await assert.rejects(etcd.tokenOf(name, password), /invalid user ID or password/);
    const tasks = mock.calls.map((call): unknown => call.arguments[0]);
    assert.deepEqual(tasks, [{ password, stored: OF_ETCD }], name);
  }
  assert.ok(await etcd.tokenOf('root', 'a'));
});
