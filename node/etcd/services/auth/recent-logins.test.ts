import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecentLogins } from './recent-logins.ts';

const LOGIN = { name: 'app', password: 'right', storedHash: 'first' };
const accept = async () => true;
const reject = async () => false;

test('a success applies for a minute, to the same user, password and stored hash', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const logins = new RecentLogins();
  await logins.verify(LOGIN, accept);
  for (const change of [{ name: 'other' }, { password: 'wrong' }, { storedHash: 'second' }, { storedHash: null }]) {
    assert.equal(await logins.verify({ ...LOGIN, ...change }, reject), false);
  }
  assert.equal(await logins.verify(LOGIN, reject), true);
  t.mock.timers.tick(60_000);
  assert.equal(await logins.verify(LOGIN, reject), false);
});

test('rejections and errors are not retained', async () => {
  const logins = new RecentLogins();
  await logins.verify(LOGIN, reject);
  await assert.rejects(
    logins.verify(LOGIN, () => Promise.reject(new Error('out of memory'))),
    /out of memory/,
  );
  assert.equal(await logins.verify(LOGIN, accept), true);
});
