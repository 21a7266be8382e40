import assert from 'node:assert/strict';
import { createHook } from 'node:async_hooks';
import test from 'node:test';
import { PLACEHOLDER_TOKEN } from '../../../../client/api/placeholder-token.ts';
import { until } from '../../../../test/harness/until.ts';
import { logAuthFailures } from '../../../server/auth/failure-log.ts';
import { enableAuth } from '../../testing/enable-auth.ts';
import { GrpcClient } from '../../testing/grpc-client.ts';
import { hashWithBcrypt } from './bcrypt.ts';

const PATH = '/etcdserverpb.Auth/Authenticate';
const TYPES = ['etcdserverpb.AuthenticateRequest', 'etcdserverpb.AuthenticateResponse'] as const;
const APP = { name: 'app', password: 'right' };

test('queued logins take turns by client, and end only at the deadline of the client', async (t) => {
  const etcd = await enableAuth(t);
  await etcd.asRoot('UserAdd', 'AuthUserAddRequest', APP);
  const { logins } = etcd.member.admission;
  while (logins.tryAcquire());
  const order: string[] = [];
  const logIn = (client: GrpcClient, name: string) => client.call(PATH, TYPES, APP).then(() => order.push(name));
  const burst = Array.from({ length: 4 }, () => logIn(etcd.client, 'burst'));
  await until(() => logins.waitingCount === 4);

  const impatient = etcd.client.open(PATH, TYPES, { 'grpc-timeout': '20m' });
  impatient.send(APP);
  impatient.end();
  assert.match((await impatient.ended).message, /too many logins are queued|deadline exceeded/);

  const other = logIn(await GrpcClient.connect(t, etcd.url, {}), 'other');
  await until(() => logins.waitingCount === 5);
  // Let far more than the member's request timeout pass.
  const now = performance.now.bind(performance);
  t.mock.method(performance, 'now', () => now() + 20_000);
  logins.release();
  await Promise.all([...burst, other]);
  assert.deepEqual(order, ['burst', 'other', 'burst', 'burst', 'burst']);
});

test('a password can be given as a bcrypt hash of a bounded cost', async (t) => {
  const etcd = await enableAuth(t);
  const hash = await hashWithBcrypt('right', 4);
  await etcd.asRoot('UserAdd', 'AuthUserAddRequest', { name: 'app', hashedPassword: btoa(hash) });
  await etcd.client.call(PATH, TYPES, APP);
  await assert.rejects(etcd.client.call(PATH, TYPES, { ...APP, password: '' }), /invalid user ID or password/);
  for (const refused of [hash.replace('$04$', '$13$'), hash.slice(0, -1), 'scrypt$1048576$8$1$a$b']) {
    const request = { name: 'app', hashedPassword: btoa(refused) };
    await assert.rejects(etcd.asRoot('UserChangePassword', 'AuthUserChangePasswordRequest', request), /bcrypt hash/);
  }
});

test('failed logins and rejected tokens are logged at a limited rate, without secrets', async (t) => {
  const etcd = await enableAuth(t);
  await etcd.asRoot('UserAdd', 'AuthUserAddRequest', APP);
  const lines: Record<string, unknown>[] = [];
  logAuthFailures(etcd.member.admission, (_level, event, fields) => void lines.push({ event, ...fields }));
  const token = `${await etcd.tokenOf('app', 'right')}secret`;
  await assert.rejects(etcd.client.call(PATH, TYPES, { ...APP, password: 'secret' }), /invalid user ID or password/);
  for (const sent of [PLACEHOLDER_TOKEN, token])
    await etcd.request('/v1/kv/a', { headers: { authorization: `Bearer ${sent}` } });
  await until(() => lines.length === 2);
  for (let n = 0; n < 10; n += 1) await etcd.as(token, 'KV/Range', 'RangeRequest', { key: Buffer.from('a') });
  assert.deepEqual(
    lines.map(({ event }) => event),
    ['login_failed', ...Array(5).fill('token_rejected')],
  );
  for (const { client, user } of lines) assert.match(`${user} ${client}`, /^app 127\.0\.0\.1:\d+$/);
  assert.doesNotMatch(JSON.stringify(lines), /secret/);
});

test('a burst of identical logins costs one password hash, and a password change applies immediately', async (t) => {
  const etcd = await enableAuth(t);
  await etcd.asRoot('UserAdd', 'AuthUserAddRequest', APP);
  let hashes = 0;
  const hook = createHook({
    init: (_id, type) => {
      if (type === 'SCRYPTREQUEST') hashes += 1;
    },
  }).enable();
  t.after(() => hook.disable());
  await Promise.all(Array.from({ length: 10 }, () => etcd.client.call(PATH, TYPES, APP)));
  assert.equal(hashes, 1);
  await etcd.asRoot('UserChangePassword', 'AuthUserChangePasswordRequest', { ...APP, password: 'new' });
  await assert.rejects(etcd.client.call(PATH, TYPES, APP), /authentication failed/);
});
