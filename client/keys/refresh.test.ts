import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { isMarkedLease, markedLeaseId } from '../api/marked-leases.ts';
import { toBytes } from '../bytes.ts';
import type { Client } from '../client.ts';
import type { PutOptions } from '../options.ts';
import { after, before, type Link, refusal, Scenario } from '../testing/scenario.ts';

const KEY = 'sessions/42';
const TTL = { ttlSeconds: 60 };
const [TXN, GRANT, RENEW, PUT] = [
  'POST /v1/txn',
  'POST /v1/leases',
  'POST /v1/leases/ID/keepalive',
  `PUT /v1/kv/${KEY}`,
];

/** The client has written `KEY` with `TTL`, and `lease` is its lease. */
async function start(t: TestContext) {
  const scenario = await Scenario.start(t, { limits: { maxRequestBytes: 100 } });
  const { direct } = scenario;
  const link = scenario.connect();
  await link.client.put(KEY, 'old', TTL);
  link.sent.length = 0;
  const readLease = async () => (await direct.get(KEY))!.lease!;
  return { scenario, direct, link, client: link.client, readLease, lease: await readLease() };
}

function takeRoutes({ sent }: Link): string[] {
  return sent.splice(0).map(({ route }) => route.replace(/\d{16,}/, 'ID'));
}

test('a refresh renews the lease, and then writes with it', async (t) => {
  const { direct, link, client, lease, readLease } = await start(t);
  for (const options of [{}, { idempotencyKey: null }, { ifAbsent: false }]) {
    await client.put(KEY, 'new', { ...TTL, ...options });
    assert.deepEqual(takeRoutes(link), [TXN, RENEW, PUT]);
  }
  assert.equal((await client.put(KEY, 'last', { ...TTL, prev: true })).previous?.value, 'new');
  assert.equal(await readLease(), lease);
  assert.deepEqual(await direct.leases(), [{ id: lease, ttl_seconds: 60 }]);
});

test('a new client refreshes too, and its check of the write changes nothing', async (t) => {
  const { scenario, direct, lease } = await start(t);
  const link = scenario.connect();
  const { modRevision } = (await direct.get(KEY))!;
  assert.equal((await link.client.put(KEY, 'new', TTL)).revision, modRevision + 1);
  assert.deepEqual(takeRoutes(link), [TXN, TXN, RENEW, PUT]);
  assert.deepEqual(await direct.leases(), [{ id: lease, ttl_seconds: 60 }]);
});

test('a binary key with a binary value is refreshed', async (t) => {
  const { scenario, direct } = await start(t);
  const bytes = Uint8Array.of(0xff, 0);
  for (let n = 0; n < 2; n++) await scenario.connect().client.put(bytes, bytes, TTL);
  assert.equal((await direct.leases()).length, 2);
});

const foreignLeases: Record<string, (direct: Client) => Promise<string>> = {
  'a shared lease': async (direct) => (await direct.grantLease(60)).id,
  "another key's lease": (direct) => direct.put('other', '', TTL).then(async () => (await direct.get('other'))!.lease!),
  'a lease with another TTL': (direct) =>
    direct.put(KEY, '', { ttlSeconds: 59 }).then(async () => (await direct.get(KEY))!.lease!),
};

for (const [name, grant] of Object.entries(foreignLeases)) {
  test(`a put neither renews nor revokes ${name}`, async (t) => {
    const { direct, link, client, readLease } = await start(t);
    const lease = await grant(direct);
    await direct.put(KEY, '', { lease });
    await client.put(KEY, 'new', TTL);
    assert.deepEqual(takeRoutes(link), [TXN, GRANT, PUT]);
    assert.notEqual(await readLease(), lease);
  });
}

test('a put does not write with its own lease if a standby has shortened it', async (t) => {
  const { direct, client, readLease } = await start(t);
  const id = String(markedLeaseId(toBytes(KEY), TTL.ttlSeconds, 'standby'));
  await direct.grantLease(1, { id });
  await direct.put(KEY, 'old', { lease: id });
  await client.put(KEY, 'new', TTL);
  assert.equal((await direct.keepAlive(await readLease())).ttlSeconds, TTL.ttlSeconds);
});

test('a put with a condition or an idempotency key grants a marked lease, and renews none', async (t) => {
  const { direct, link, client, readLease } = await start(t);
  for (const unmet of [{ ifAbsent: true }, { ifRevision: 0 }, { ifRevision: 99 }])
    await assert.rejects(client.put(KEY, 'new', { ...TTL, ...unmet }), { code: 'precondition_failed' });
  const { modRevision } = (await direct.get(KEY))!;
  for (const options of [{ ifRevision: modRevision }, { idempotencyKey: 'mine' }] as PutOptions[]) {
    await client.put(KEY, 'new', { ...TTL, ...options });
    assert.ok(isMarkedLease(BigInt(await readLease())));
  }
  assert.ok(!takeRoutes(link).includes(RENEW));
  assert.equal((await direct.leases()).length, 3);
});

test('a grant whose ID is taken gets another, and a failed put revokes only that one', async (t) => {
  t.mock.method(Math, 'random', () => 0.5);
  const { direct, link, client, lease } = await start(t);
  await assert.rejects(client.put(KEY, 'new', { ...TTL, ifAbsent: true }), { code: 'precondition_failed' });
  assert.deepEqual(takeRoutes(link).slice(0, 3), [GRANT, GRANT, PUT]);
  assert.deepEqual(await direct.leases(), [{ id: lease, ttl_seconds: 60 }]);
});

test('a repeated call writes once, also if the ID of its grant was taken', async (t) => {
  t.mock.method(Math, 'random', () => 0.5);
  const { scenario, direct, client, lease } = await start(t);
  // The seed of the first put's ID was '0.5'.
  const put = () => client.put(KEY, 'new', { ...TTL, idempotencyKey: '0.5' });
  const first = await put();
  await direct.revokeLease(lease);
  assert.deepEqual(await scenario.finish(put()), first);
  assert.equal((await direct.get(KEY))?.version, 2);
});

for (const [name, route] of Object.entries({ read: TXN, renewal: 'POST /v1/leases/' })) {
  test(`a put grants a lease if a member or a proxy denies the ${name}`, async (t) => {
    const { direct, link, client, readLease } = await start(t);
    for (const deny of [() => refusal(403, 'permission_denied'), () => new Response('no route', { status: 404 })]) {
      const old = await readLease();
      link.intercept = (request, send) => (request.route.startsWith(route) ? deny() : send());
      await client.put(KEY, 'new', TTL);
      assert.notEqual(await readLease(), old);
    }
    assert.equal((await direct.leases()).length, 3);
  });

  test(`a put fails without a grant if the ${name} meets an outage, or takes all of its time`, async (t) => {
    const { scenario, link, client } = await start(t);
    const put = () => scenario.finish(client.put(KEY, 'new', { ...TTL, timeoutMs: 900 }));
    link.intercept = (request, send) => (request.route.startsWith(route) ? refusal(503, 'no_leader') : send());
    await assert.rejects(put(), { code: 'no_leader' });
    link.intercept = after(route, () => scenario.clock.advance(900));
    await assert.rejects(put());
    assert.ok(!takeRoutes(link).some((sent) => sent === GRANT || sent === PUT));
  });
}

for (const [name, route] of Object.entries({ renewal: 'POST /v1/leases/', write: PUT })) {
  test(`a put grants a lease if the key expires just before the ${name}`, async (t) => {
    const { scenario, direct, link, client, readLease } = await start(t);
    link.intercept = before(route, () => scenario.expireLeases());
    await client.put(KEY, 'new', TTL);
    assert.deepEqual(await direct.leases(), [{ id: await readLease(), ttl_seconds: 60 }]);
  });
}

test('refused puts renew the old value at most once, and never revoke its lease', async (t) => {
  const { scenario, direct, link, client, lease } = await start(t);
  const countRenewals = async (one: Link) => {
    await assert.rejects(one.client.put(KEY, 'x'.repeat(101), TTL), { code: 'too_large' });
    return takeRoutes(one).filter((route) => route === RENEW).length;
  };
  assert.equal(await countRenewals(scenario.connect()), 0);
  assert.equal(await countRenewals(link), 1);
  for (let n = 0; n < 2; n++) {
    scenario.clock.advance(100_000);
    await client.put('other', '', TTL);
    link.sent.length = 0;
    assert.equal(await countRenewals(link), 0);
  }
  assert.equal((await direct.get(KEY))?.value, 'old');

  await client.put(KEY, 'new', TTL);
  assert.equal((await direct.get(KEY))?.lease, lease);
  scenario.clock.advance(120_000);
  link.sent.length = 0;
  await client.put(KEY, 'new', TTL);
  assert.deepEqual(takeRoutes(link), [TXN, RENEW, PUT]);
});

test('a deleted key can be restored with its lease, which can still be renewed', async (t) => {
  const { client, lease, readLease } = await start(t);
  await client.delete(KEY);
  await client.put(KEY, 'old', { lease });
  await client.keepAlive(lease);
  await client.put(KEY, 'new', TTL);
  assert.equal(await readLease(), lease);
});
