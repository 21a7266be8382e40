/** Tests which value a registration writes when it repairs its key. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import type { Bytes } from '../bytes.ts';
import { createClient } from '../client.ts';
import { after, before, type Intercept, passOn, refusal, Scenario, silence } from '../testing/scenario.ts';
import { register } from './registration.ts';

const KEY = 'service';
const TTL_MS = 10_000;
const [GRANT, TXN, READ] = ['POST /v1/leases', 'POST /v1/txn', 'GET /v1/kv'];

/** Leaves the reads of the repair as the only source of values. */
const withoutWatch =
  (intercept: Intercept = passOn): Intercept =>
  (request, send) =>
    request.route === 'GET /v1/watch' ? silence(request) : intercept(request, send);

async function start(t: TestContext, intercept: Intercept = passOn) {
  const scenario = await Scenario.start(t);
  const { direct } = scenario;
  const link = scenario.connect();
  link.intercept = intercept;
  const codes: string[] = [];
  const registration = await register(link.client, KEY, 'up', { onError: ({ code }) => codes.push(code) });
  t.after(() => void registration.release().catch(() => undefined));
  await scenario.settle();
  const set = async (value: Bytes) => {
    const item = await direct.update(KEY, () => value);
    await scenario.settle();
    return item;
  };
  const lease = (await direct.get(KEY))!.lease!;
  /** Waits until the key has a lease other than `old`. */
  const repaired = async (old: string | null = lease, client = direct) => {
    await scenario.passUntil(async () => ((await client.get(KEY))?.lease ?? old) !== old);
    return (await client.get(KEY))!;
  };
  /** The registration loses its lease, while the member still has it. */
  const outage = async (meanwhile: () => unknown = () => {}): Promise<void> => {
    link.switchTo(null);
    await scenario.pass(TTL_MS);
    await meanwhile();
    link.switchTo(scenario.api.url);
  };
  return { scenario, direct, link, codes, lease, registration, set, repaired, outage };
}

test('an updated value returns byte for byte, after each expiry of the key', async (t) => {
  const { scenario, set, outage, repaired } = await start(t);
  const value = Uint8Array.of(255, 0, 254);
  let { lease } = (await set(value))!;
  for (let count = 0; count < 2; count++) {
    await outage(() => scenario.expireLeases());
    const item = await repaired(lease);
    assert.deepEqual([...item.valueBytes], [...value]);
    lease = item.lease;
  }
});

test('an updated value survives the revocation of a lease that the client believes alive', async (t) => {
  const { scenario, set, repaired } = await start(t);
  await set('draining');
  await scenario.expireLeases();
  assert.equal((await repaired()).value, 'draining');
});

test('a value that was updated during the outage moves to the new lease', async (t) => {
  const { set, outage, repaired } = await start(t, withoutWatch());
  await outage(() => set('draining'));
  assert.equal((await repaired()).value, 'draining');
});

test('an update that overtakes the move to a new lease is kept', async (t) => {
  const { direct, link, outage, repaired } = await start(t, withoutWatch());
  await outage();
  link.intercept = withoutWatch(before(TXN, () => direct.update(KEY, () => 'draining')));
  assert.equal((await repaired()).value, 'draining');
});

test('a value that the repair has read survives an expiry just before the write', async (t) => {
  const { direct, link, lease, set, outage, repaired } = await start(t, withoutWatch());
  await outage(() => set('draining'));
  link.intercept = withoutWatch(before(TXN, () => direct.revokeLease(lease)));
  assert.equal((await repaired()).value, 'draining');
});

test('a failed write with a new lease does not make an expiry look like a deletion', async (t) => {
  const { scenario, link, set, outage, repaired } = await start(t);
  await set('draining');
  await outage(() => scenario.expireLeases());
  let failureCount = 0;
  link.intercept = ({ route }, send) => (route === TXN && failureCount++ < 2 ? refusal(507, 'no_space') : send());
  assert.equal((await repaired()).value, 'draining');
  assert.equal((await scenario.direct.leases()).length, 1);
});

test('a deletion while the lease lives restores the registered value for good', async (t) => {
  const { scenario, direct, link, lease, set, outage, repaired } = await start(t);
  await set('draining');
  // The watch breaks before it can report the write.
  link.intercept = withoutWatch(before(TXN, () => link.switchTo(scenario.api.url)));
  await direct.delete(KEY);
  const item = await repaired(null);
  assert.deepEqual([item.value, item.lease], ['up', lease]);
  await outage(() => scenario.expireLeases());
  assert.equal((await repaired()).value, 'up');
});

test("a repair's late response does not replace a newer value", async (t) => {
  const { scenario, direct, link, outage, repaired } = await start(t);
  const response = Promise.withResolvers<void>();
  link.intercept = after(TXN, () => response.promise);
  await direct.delete(KEY);
  await repaired(null);
  await direct.update(KEY, () => 'draining');
  await scenario.settle();
  response.resolve();
  await scenario.settle();
  await outage(() => scenario.expireLeases());
  assert.equal((await repaired()).value, 'draining');
});

for (const hasLease of [true, false]) {
  test(`a value ${hasLease ? "under another client's lease" : 'without a lease'} is never adopted`, async (t) => {
    const { scenario, direct, codes, outage, repaired } = await start(t);
    await direct.put(KEY, 'foreign', hasLease ? { ttlSeconds: 600 } : {});
    await scenario.passUntil(() => codes.includes('precondition_failed'));
    await outage(() => direct.delete(KEY));
    assert.equal((await repaired()).value, 'up');
  });
}

test('a value under an earlier lease is not adopted after a restore', async (t) => {
  const backup = await startTestApi(t);
  backup.member.machine.stopClock();
  const { scenario, link, lease, set, repaired } = await start(t);
  const restored = createClient({ endpoints: [backup.url], fetch: scenario.fetch });
  await restored.grantLease(600, { id: lease });
  await restored.put(KEY, 'from the backup', { lease });
  await set('draining');
  // The client never learns whether its write with the second lease was applied.
  const hasSecondLease = () => link.sent.filter(({ route }) => route === GRANT).length > 1;
  link.intercept = (request, send) => (request.route === TXN && hasSecondLease() ? silence(request) : send());
  await scenario.expireLeases();
  await scenario.passUntil(hasSecondLease);
  link.intercept = passOn;
  link.switchTo(backup.url);
  assert.equal((await repaired(lease, restored)).value, 'draining');
});

test("a repair does not overwrite another client's write that has the same revision after a restore", async (t) => {
  const backup = await startTestApi(t);
  const { scenario, link, codes, outage } = await start(t, withoutWatch());
  const restored = createClient({ endpoints: [backup.url], fetch: scenario.fetch });
  assert.equal((await restored.put(KEY, 'foreign')).revision, (await scenario.direct.get(KEY))?.modRevision);
  await outage();
  link.intercept = withoutWatch(before(GRANT, () => link.switchTo(backup.url)));
  await scenario.passUntil(async () => codes.includes('precondition_failed') || (await restored.get(KEY))!.version > 1);
  assert.equal((await restored.get(KEY))?.value, 'foreign');
});

test('an undisturbed registration writes once, and reports each takeover once', async (t) => {
  const { scenario, direct, link, codes, lease, set } = await start(t);
  link.sent.length = 0;
  await set('draining');
  assert.deepEqual(link.sent, []);
  for (const expectedCount of [1, 2]) {
    for (const value of ['foreign', 'still foreign']) await direct.put(KEY, value).then(() => scenario.settle());
    assert.equal(codes.length, expectedCount);
    await direct.put(KEY, 'returned', { lease }).then(() => scenario.settle());
  }
  assert.ok(!link.sent.some(({ route }) => route === TXN));
});

test('failing repairs back off to one in five seconds at least, and a release ends them silently', async (t) => {
  const { scenario, direct, link, codes, registration } = await start(t);
  link.intercept = ({ route }, send) => (route === READ ? refusal(403, 'permission_denied') : send());
  await direct.delete(KEY);
  await scenario.pass(30_000);
  assert.ok(codes.length >= 11 && codes.length <= 18, `${codes.length} attempts`);
  link.intercept = (request, send) => (request.route === READ ? silence(request) : send());
  await scenario.pass(5_000);
  codes.length = 0;
  await registration.release();
  assert.deepEqual([codes, await direct.leases()], [[], []]);
});

test('the first write replaces a lease that has expired, unless the time is over', async (t) => {
  const scenario = await Scenario.start(t);
  const link = scenario.connect();
  link.intercept = before('PUT', () => scenario.expireLeases().then(() => scenario.clock.block(1_000)));
  await assert.rejects(register(link.client, KEY, 'up', { timeoutMs: 1_000 }), { code: 'lease_not_found' });
  link.intercept = before('PUT', () => scenario.expireLeases());
  await using _ = await register(link.client, KEY, 'up', { ttlSeconds: 30 });
  assert.deepEqual(await scenario.direct.leases(), [{ id: (await scenario.direct.get(KEY))?.lease, ttl_seconds: 30 }]);
});

test('a lease that is lost during the first write is replaced', async (t) => {
  const scenario = await Scenario.start(t);
  const link = scenario.connect({ attemptTimeoutMs: 60_000 });
  const response = Promise.withResolvers<void>();
  link.intercept = (request, send) =>
    request.route.endsWith('keepalive') ? silence(request) : after('PUT', () => response.promise)(request, send);
  const starting = register(link.client, KEY, 'up');
  await scenario.pass(TTL_MS);
  const { lease } = (await scenario.direct.get(KEY))!;
  response.resolve();
  await using _ = await starting;
  await scenario.passUntil(async () => (await scenario.direct.get(KEY))?.lease !== lease);
});

test('the loss of a lease that was already replaced is not reported, and causes no write', async (t) => {
  const { scenario, direct, codes, repaired } = await start(t);
  await scenario.expireLeases();
  const item = await repaired();
  codes.length = 0;
  await scenario.pass(TTL_MS);
  assert.deepEqual([await direct.get(KEY), codes], [item, []]);
});

test('a takeover is reported even if it precedes the first read of the key', async (t) => {
  const scenario = await Scenario.start(t);
  const link = scenario.connect();
  link.intercept = after('PUT', () => scenario.direct.put(KEY, 'foreign'));
  const codes: string[] = [];
  await using _ = await register(link.client, KEY, 'up', { onError: ({ code }) => codes.push(code) });
  await scenario.passUntil(() => codes.includes('precondition_failed'));
});
