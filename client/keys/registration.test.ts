import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { until } from '../../test/harness/until.ts';
import { type Client, createClient } from '../client.ts';
import type { QuorateErrorCode } from '../errors.ts';
import { rejectLogin, SwitchedLink } from '../testing/switched-link.ts';
import { register } from './registration.ts';

const KEY = 'services/api/a';
/** No lease with this TTL expires or is renewed during a test. */
const LONG = { ttlSeconds: 600 };

async function start(t: TestContext) {
  const api = await startTestApi(t);
  const codes: QuorateErrorCode[] = [];
  const onError = ({ code }: { code: QuorateErrorCode }) => codes.push(code);
  return { api, link: new SwitchedLink(api.url), direct: createClient({ endpoints: [api.url] }), codes, onError };
}

const untilValue = (client: Client, value: string) =>
  until(`the value ${value}`, async () => (await client.get(KEY))?.value === value);
const leaseOf = async (client: Client) => (await client.get(KEY))!.lease!;

test('the first put replaces any value, and disposal leaves nothing behind', async (t) => {
  const { api, direct, codes, onError } = await start(t);
  await direct.put(KEY, 'of a crashed process');
  {
    await using _ = await register(direct, KEY, 'mine', { ...LONG, onError });
    assert.equal((await direct.get(KEY))?.value, 'mine');
    assert.deepEqual(await direct.leases(), [{ id: await leaseOf(direct), ttl_seconds: 600 }]);
    await until(() => api.member.watchesOpen === 1);
  }
  assert.deepEqual([await direct.count(), await direct.leases(), codes], [0, [], []]);
  await until(() => api.member.watchesOpen === 0);
});

test('a deleted key and a revoked lease are repaired without waiting for a renewal', async (t) => {
  const { direct } = await start(t);
  await using _ = await register(direct, KEY, 'mine', LONG);
  const lease = await leaseOf(direct);
  await direct.delete(KEY);
  await untilValue(direct, 'mine');
  assert.equal(await leaseOf(direct), lease);
  await direct.revokeLease(lease);
  await untilValue(direct, 'mine');
  assert.notEqual(await leaseOf(direct), lease);
});

test('a registration outlasts an outage that is longer than its TTL', async (t) => {
  const { api, link, direct, codes, onError } = await start(t);
  await using _ = await register(link.client, KEY, 'mine', { ttlSeconds: 1, onError });
  link.switchTo(null);
  await until(async () => codes.includes('lease_lost') && (await direct.count()) === 0);
  link.switchTo(api.url);
  await untilValue(direct, 'mine');
});

test('a restore that brings back an earlier lease moves the key to a live one', async (t) => {
  const { link, direct } = await start(t);
  const restored = createClient({ endpoints: [(await startTestApi(t)).url] });
  await using _ = await register(link.client, KEY, 'mine', LONG);
  const lease = await leaseOf(direct);
  await restored.grantLease(600, { id: lease });
  await restored.put(KEY, 'from the backup', { lease });
  await direct.revokeLease(lease);
  await untilValue(direct, 'mine');
  link.switchTo(restored.endpoints[0]!);
  await untilValue(restored, 'mine');
  assert.notEqual(await leaseOf(restored), lease);
});

test('of two registrations of one key, the later one wins until it is released', async (t) => {
  const { direct, codes, onError } = await start(t);
  await using first = await register(direct, KEY, 'first', { ...LONG, onError });
  await using second = await register(direct, KEY, 'second', LONG);
  await until(() => codes.length > 0);
  assert.equal((await direct.get(KEY))?.version, 2);
  await second.release();
  await untilValue(direct, 'first');
  assert.deepEqual(codes, ['precondition_failed']);

  await using _ = await register(direct, KEY, 'third', LONG);
  const third = await direct.get(KEY);
  await first.release();
  assert.deepEqual([await direct.get(KEY), (await direct.leases()).length], [third, 1]);
});

test('a repair does not overwrite a successor that registers just before it', async (t) => {
  const { api, direct, codes, onError } = await start(t);
  const overtake: typeof fetch = async (url, init) => {
    if ((url as string).includes('/v1/txn')) await direct.put(KEY, 'successor');
    return fetch(url, init);
  };
  const client = createClient({ endpoints: [api.url], fetch: overtake });
  await using _ = await register(client, KEY, 'mine', { ...LONG, onError });
  await direct.delete(KEY);
  await until(() => codes.includes('precondition_failed'));
  assert.equal((await direct.get(KEY))?.value, 'successor');
});

test('a registration resumes after a permanent error', async (t) => {
  const { api, link, direct, codes, onError } = await start(t);
  await using _ = await register(link.client, KEY, 'mine', { ...LONG, onError });
  link.switchTo(rejectLogin);
  await until(() => codes.includes('unauthenticated'));
  await direct.delete(KEY);
  link.switchTo(api.url);
  await untilValue(direct, 'mine');
});

test('a release during an outage stops the retries, and can be repeated', async (t) => {
  const { api, link, direct } = await start(t);
  const registration = await register(link.client, KEY, 'mine', LONG);
  link.switchTo(null);
  await assert.rejects(registration.release({ timeoutMs: 10 }), { code: 'unreachable' });
  await direct.delete(KEY);
  link.switchTo(api.url);
  await registration.release();
  assert.deepEqual([await direct.count(), await direct.leases()], [0, []]);
});

test('a failed first put rejects, and revokes its lease', async (t) => {
  const { direct } = await start(t);
  await assert.rejects(register(direct, KEY, 'x'.repeat(2 ** 21), LONG), { code: 'too_large' });
  await until(async () => (await direct.leases()).length === 0);
  await assert.rejects(register(direct, KEY, 'mine', { ttl: 5 } as object), /unknown option 'ttl'/);
  await assert.rejects(register(direct, '', 'mine'), /must not be empty/);
});
