/** A stream follows its credential: it continues while that holds, and ends when it no longer does. */

import assert from 'node:assert/strict';
import { createSecretKey } from 'node:crypto';
import test, { type TestContext } from 'node:test';
import { JwtTokens } from '../../../server/auth/jwt-tokens.ts';
import { SimpleTokens, type Tokens } from '../../../server/auth/user-tokens.ts';
import { changeAuth } from '../../../server/testing/test-users.ts';
import { Code } from '../../grpc/status.ts';
import { bearer, enableAuth } from '../../testing/enable-auth.ts';
import type { Message } from '../../testing/grpc-client.ts';
import { hashWithBcrypt } from './bcrypt.ts';

const key = Buffer.from('k');
const WATCH_TYPES = ['etcdserverpb.WatchRequest', 'etcdserverpb.WatchResponse'] as const;
const MINUTE_MS = 60_000;

async function start(t: TestContext, tokens?: Tokens) {
  const etcd = await enableAuth(t, tokens);
  const passwordHash = await hashWithBcrypt('imported', 4);
  await changeAuth(
    etcd.member,
    { kind: 'AddUser', name: 'app', passwordHash },
    { kind: 'GrantRole', name: 'app', role: 'root' },
  );
  const asRoot = async (path: string, type: string, request: Message): Promise<void> =>
    assert.equal((await etcd.as(await etcd.tokenOf('root', 'secret'), path, type, request)).code, Code.Ok);
  return {
    etcd,
    put: () => asRoot('KV/Put', 'PutRequest', { key }),
    /** Returns whether the call has changed the auth state. */
    async setPassword(fields: Message): Promise<boolean> {
      const { revision } = etcd.member.auth();
      await asRoot('Auth/UserChangePassword', 'AuthUserChangePasswordRequest', { name: 'app', ...fields });
      return etcd.member.auth().revision !== revision;
    },
    async watch(token: string) {
      const stream = etcd.client.open('/etcdserverpb.Watch/Watch', WATCH_TYPES, { token });
      stream.send({ create_request: { key } });
      return { stream, created: await stream.next() };
    },
  };
}

test('setting the same password again keeps tokens and watches', async (t) => {
  const { etcd, put, setPassword, watch } = await start(t);
  assert.equal(await setPassword({ password: 'imported' }), false);
  assert.equal(await setPassword({ password: 'same' }), true);
  const token = await etcd.tokenOf('app', 'same');
  const { stream } = await watch(token);
  assert.equal(await setPassword({ password: 'same' }), false);
  await put();
  assert.equal((await stream.next())['events'].length, 1);
  assert.equal((await watch(token)).created['canceled'], false);
});

test('another hash of the same password is a change, and so is a password that bcrypt cannot tell apart', async (t) => {
  const { setPassword } = await start(t);
  const long = 'x'.repeat(72);
  const hashed = async (): Promise<Message> => ({ hashedPassword: btoa(await hashWithBcrypt(`${long}a`, 4)) });
  const first = await hashed();
  const changes: boolean[] = [];
  for (const fields of [first, first, await hashed(), { password: `${long}b` }, { password: `${long}b` }])
    changes.push(await setPassword(fields));
  assert.deepEqual(changes, [true, false, true, true, false]);
});

test('a password is compared with the state that a quorum has confirmed', async (t) => {
  const { etcd } = await start(t);
  const { member } = etcd;
  const readBarrier = member.readBarrier.bind(member);
  const catchUp: typeof readBarrier = async (options) => {
    await changeAuth(member, { kind: 'ChangePassword', name: 'app', passwordHash: null });
    return readBarrier(options);
  };
  t.mock.method(member, 'readBarrier', catchUp, { times: 1 });
  await etcd.asRoot('UserChangePassword', 'AuthUserChangePasswordRequest', { name: 'app', password: 'imported' });
  await assert.doesNotReject(etcd.tokenOf('app', 'imported'));
});

for (const trigger of ['an event', 'a new watch'] as const) {
  test(`after a password change, ${trigger} ends the whole stream, and the old token opens no other`, async (t) => {
    const { etcd, put, setPassword, watch } = await start(t);
    const token = await etcd.tokenOf('app', 'imported');
    const { stream } = await watch(token);
    await setPassword({ password: 'new' });
    if (trigger === 'an event') await put();
    else stream.send({ create_request: { key } });
    assert.equal(await stream.nextOrEnd(), null);
    assert.equal((await stream.ended).code, Code.Unavailable);
    assert.match((await watch(token)).created['cancel_reason'], /invalid auth token/);
  });
}

const secret = createSecretKey(Buffer.alloc(32, 'k'));
for (const [type, tokens] of [
  ['simple', new SimpleTokens()],
  ['jwt', new JwtTokens({ method: 'HS256', signingKey: secret, verifyingKey: secret, ttlMs: 10 * MINUTE_MS })],
] as const) {
  test(`a short-lived ${type} token ends its streams, and an ordinary one does not`, async (t) => {
    t.mock.timers.enable({ apis: ['Date'], now: Date.now() });
    const { etcd, put, watch } = await start(t, tokens);
    const login = await etcd.request('/v3/auth/authenticate', {
      method: 'POST',
      headers: { 'grpc-metadata-short-lived-token': 'true' },
      body: JSON.stringify({ name: 'app', password: 'imported' }),
    });
    const { token } = (await login.json()) as { token: string };
    const events = await etcd.request('/v1/watch?key=k', { headers: bearer(token) });
    const short = await watch(token);
    const ordinary = await watch(await etcd.tokenOf('app', 'imported'));
    const putAfter = async (minutes: number): Promise<void> => {
      t.mock.timers.tick(minutes * MINUTE_MS);
      await put();
      assert.equal((await ordinary.stream.next())['events'].length, 1);
    };
    await putAfter(4);
    assert.equal((await short.stream.next())['events'].length, 1);
    await putAfter(1);
    assert.equal(await short.stream.nextOrEnd(), null);
    assert.deepEqual((await events.text()).match(/^event: (events|failure)/gm), ['event: events', 'event: failure']);
    await putAfter(60);
  });
}
