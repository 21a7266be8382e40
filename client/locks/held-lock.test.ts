/** Tests the promises of a lock from its acquisition to its release. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { compare, operation } from '../keys/transaction.ts';
import { joinQueue } from '../testing/long-lived-features.ts';
import { after, before, passOn, refusal, Scenario, silence, track } from '../testing/scenario.ts';
import { campaign, observeLeader } from './election.ts';
import { acquireLock, type Lock, lockHolder, tryLock, withLock } from './lock.ts';

const TTL_MS = 10_000;
const [JOIN, READ, REVOKE] = ['PUT /v1/kv/job/', 'GET /v1/kv', 'DELETE /v1/leases/'];

async function start(t: TestContext) {
  const scenario = await Scenario.start(t);
  const link = scenario.connect();
  return { scenario, direct: scenario.direct, link, client: link.client };
}

test('waiters get the lock in order of arrival, each with a higher fence, and without delay', async (t) => {
  const { scenario, direct, link, client } = await start(t);
  // Neither a watch nor a poll reports a release within one client.
  link.intercept = (request, send) => (/watch|txn/.test(request.route) ? silence(request) : send());
  const locks: Lock[] = [];
  for (const value of ['0', '1', '2', '3', '4']) {
    void acquireLock(client, 'job', { value }).then((lock) => locks.push(lock));
    await scenario.settle();
  }
  for (let turn = 0; turn < 5; turn++) {
    const holder = await lockHolder(direct, 'job');
    assert.deepEqual(
      [locks.length, holder?.value, holder?.createRevision],
      [turn + 1, String(turn), locks[turn]!.fence],
    );
    await locks[turn]!.unlock();
    await scenario.settle();
  }
  assert.deepEqual([await direct.leases(), scenario.clock.nextTimerInMs], [[], Number.POSITIVE_INFINITY]);
});

test("the fence admits the holder's writes, also after a repeated join, and rejects a former holder's", async (t) => {
  const { scenario, direct, link, client } = await start(t);
  link.intercept = async ({ route }, send) => {
    if (!route.startsWith(JOIN)) return send();
    await send();
    link.intercept = passOn;
    // The call cannot wait so long, so the waiter makes a new one.
    return Response.json(
      { error: { code: 'timeout', message: '' } },
      { status: 504, headers: { 'retry-after': '61' } },
    );
  };
  const { key, fence } = await scenario.finish(acquireLock(client, 'job'));
  const write = async () =>
    (await direct.txn({ if: [compare.createRevision(key, '=', fence)], then: [operation.put('a', '')] })).succeeded;
  assert.deepEqual([(await direct.get(key))?.version, await write()], [2, true]);
  await scenario.expireLeases();
  assert.equal(await write(), false);
});

test('a lock has a lease of ten seconds and no value, unless its options say otherwise', async (t) => {
  const { direct, client } = await start(t);
  for (const acquire of [acquireLock, tryLock]) {
    for (const [options, expected] of [
      [{}, [10, '']],
      [{ ttlSeconds: 30, value: 'me' }, [30, 'me']],
    ] as const) {
      const lock = await acquire(client, 'job', options);
      assert.deepEqual([(await direct.leases())[0]?.ttl_seconds, (await lockHolder(direct, 'job'))?.value], expected);
      await lock!.unlock();
    }
  }
});

test('a partitioned holder loses the lock one TTL after it sent the last confirmed request', async (t) => {
  for (const route of ['POST /v1/leases', 'keepalive']) {
    await t.test(route, async (t) => {
      const { scenario, link, client } = await start(t);
      let sentAtMs: number | null = null;
      link.intercept = (request, send) => {
        if (sentAtMs !== null && request.route.endsWith('keepalive')) return silence(request);
        if (!request.route.endsWith(route)) return send();
        sentAtMs = request.atMs;
        return send().finally(() => scenario.clock.block(2_000));
      };
      const { lost } = await acquireLock(client, 'job');
      await scenario.passUntil(() => lost.aborted);
      assert.equal(lost.reason.code, 'lease_lost');
      assert.equal(Math.round((performance.now() - sentAtMs!) / 10) * 10, TTL_MS);
    });
  }
});

test('withLock rejects after a loss that its job has not noticed, and campaign returns its result', async (t) => {
  const { scenario, direct, client } = await start(t);
  const losses: ((lock: Lock) => unknown)[] = [
    () => scenario.clock.block(TTL_MS),
    ({ key }) => direct.delete(key),
    ({ key }) => direct.put(key, 'without its lease'),
    ({ key }) => direct.delete(key).then(() => direct.put(key, '', { lease: key.slice(4) })),
    ({ key }) => direct.delete(key).then(() => scenario.pass(1_000)),
    ({ key }) => Promise.resolve(scenario.clock.block(TTL_MS)).then(() => client.delete(key)),
    ({ key }) => client.delete(key).then(() => client.put(key, '', { lease: key.slice(4) })),
  ];
  for (const lose of losses)
    await assert.rejects(
      withLock(client, 'job', (_, lock) => lose(lock)),
      { code: 'lease_lost' },
      String(lose),
    );
  assert.equal(await campaign(client, 'job', ({ key }) => direct.delete(key).then(() => 'led')), 'led');
  assert.deepEqual(await direct.leases(), []);
});

test('withLock resolves after its job has released the lock, whatever follows', async (t) => {
  const { scenario, client } = await start(t);
  const releases: ((lock: Lock) => Promise<unknown>)[] = [
    (lock) =>
      lock
        .unlock()
        .then(() => scenario.pass(TTL_MS))
        .then(() => lock.lost.throwIfAborted()),
    ({ key }) => client.delete(key).then(() => scenario.clock.block(TTL_MS)),
    ({ key, lost }) => client.delete(key).then(() => scenario.passUntil(() => lost.aborted)),
    () =>
      client
        .deletePrefix('job/')
        .then(() => client.put('job/state', ''))
        .then(() => client.deletePrefix('job/')),
  ];
  for (const release of releases) await withLock(client, 'job', (_, lock) => release(lock));
});

test('a deletion that is replayed from before the lock is no release', async (t) => {
  const { direct, client } = await start(t);
  const clear = () => client.deletePrefix('job/', { idempotencyKey: 'earlier' });
  await direct.put('job/state', '');
  await clear();
  await withLock(client, 'job', () => clear().then(() => client.deletePrefix('job/')));
});

test("a deletion's own signal is aborted only after its response, or after a second", async (t) => {
  const { scenario, link, client } = await start(t);
  for (const [delayMs, isAborted] of [
    [900, false],
    [1_100, true],
  ] as const) {
    link.intercept = passOn;
    const { key, lost } = await acquireLock(client, 'job');
    await scenario.pass(300);
    const response = Promise.withResolvers<void>();
    link.intercept = after(`DELETE /v1/kv/${key}`, () => response.promise);
    const deleting = client.delete(key);
    await scenario.pass(delayMs);
    assert.equal(lost.aborted, isAborted);
    response.resolve();
    await deleting;
    await scenario.settle();
    assert.ok(lost.aborted);
  }
});

test('during an outage, the result stands after a second, and the release continues for a TTL', async (t) => {
  const { scenario, direct, link, client } = await start(t);
  const cutOff = (): void => {
    link.intercept = silence;
  };
  const outcome = track(withLock(client, 'job', cutOff));
  await scenario.pass(999);
  assert.equal(outcome(), 'pending');
  await scenario.pass(2);
  assert.equal(outcome(), 'resolved');
  link.sent.length = 0;
  link.intercept = passOn;
  await scenario.pass(TTL_MS - 1_000);
  assert.deepEqual([link.sent.map(({ init }) => init.method), await direct.leases()], [['DELETE'], []]);
});

test('after the deletion of a range, withLock waits 15 seconds for the history, and otherwise one', async (t) => {
  const { scenario, link, client } = await start(t);
  link.intercept = (request, send) => (request.query.has('revision') ? refusal(503, 'no_leader') : send());
  for (const [remove, waitMs, expected] of [
    [(key: string) => client.delete(key), 1_000, 'resolved'],
    [() => client.deletePrefix('job/'), 15_000, 'lease_lost'],
  ] as const) {
    const outcome = track(withLock(client, 'job', (_, { key }) => remove(key), { ttlSeconds: 60 }));
    await scenario.pass(waitMs - 1);
    assert.equal(outcome(), 'pending');
    await scenario.pass(2);
    assert.equal(outcome(), expected);
  }
});

test('a lost lock revokes its lease, so that unlock has nothing to wait for', async (t) => {
  const { scenario, direct, link, client } = await start(t);
  const lock = await acquireLock(client, 'job');
  await direct.delete(lock.key);
  await scenario.passUntil(() => lock.lost.aborted);
  assert.deepEqual(await direct.leases(), []);
  link.intercept = () => refusal(403, 'permission_denied');
  await lock.unlock();
});

test('an unlock that fails still stops the renewals, and never aborts the signal', async (t) => {
  const { scenario, link, client } = await start(t);
  const lock = await acquireLock(client, 'job');
  link.intercept = ({ route }, send) => (route.startsWith(REVOKE) ? refusal(503, 'no_leader') : send());
  const outcome = track(lock.unlock({ timeoutMs: 1_000 }));
  await scenario.pass(1_000);
  assert.deepEqual([outcome(), lock.lost.aborted, scenario.clock.nextTimerInMs], ['no_leader', false, Infinity]);
});

test('a call that does not get the lock leaves neither a key nor a lease', async (t) => {
  const { scenario, direct, link, client } = await start(t);
  const assertOnlyRival = async () => assert.deepEqual([await direct.count(), (await direct.leases()).length], [1, 1]);
  link.intercept = before(JOIN, () => joinQueue(direct, 'job'));
  assert.equal(await tryLock(client, 'job'), null);
  await assertOnlyRival();
  link.sent.length = 0;
  assert.equal(await tryLock(client, 'job'), null);
  assert.deepEqual(
    link.sent.map(({ route }) => route),
    [READ],
  );

  const controller = new AbortController();
  const outcome = track(acquireLock(client, 'job', { signal: controller.signal }));
  await scenario.pass(500);
  controller.abort(new Error('stopped'));
  await scenario.settle();
  assert.equal(outcome(), 'Error: stopped');
  await assertOnlyRival();
});

test('a call whose key is deleted before its turn rejects', async (t) => {
  const { scenario, direct, link, client } = await start(t);
  link.intercept = after(JOIN, () => direct.deletePrefix('job/'));
  for (const acquire of [acquireLock, tryLock])
    await assert.rejects(scenario.finish(acquire(client, 'job')), { code: 'lease_lost' });
});

test('a call that was paused beyond its TTL gets the lock only with a new lease', async (t) => {
  const { scenario, link, client } = await start(t);
  link.intercept = before(READ, () => scenario.clock.block(TTL_MS));
  const { key } = await acquireLock(client, 'job');
  const joins = link.sent.filter(({ route }) => route.startsWith(JOIN));
  assert.deepEqual([joins.length, joins[1]?.route], [2, `PUT /v1/kv/${key}`]);
});

test('the oldest entry leads, whatever its name, and a key that was created again is a new leader', async (t) => {
  const { direct, client } = await start(t);
  for (const id of ['9', '3', '5']) {
    await direct.grantLease(600, { id });
    await direct.put(`job/${id}`, 'same', { lease: id });
  }
  const leaders = observeLeader(client, 'job', { signal: t.signal });
  const next = async () => (await leaders.next()).value?.key;
  assert.deepEqual([await next(), (await lockHolder(client, 'job'))?.key], ['job/9', 'job/9']);
  // After the compaction, the observer sees only that the same key is newer.
  await direct.deletePrefix('job/');
  const { revision } = await direct.put('job/9', 'same', { lease: '9' });
  await direct.compact((await direct.put('other', '')).revision);
  assert.equal((await leaders.next()).value?.createRevision, revision);
});

test('of two entries from one transaction, the first key leads, and the other is a new leader', async (t) => {
  const { direct, client } = await start(t);
  const ids = ['3', '5'];
  for (const id of ids) await direct.grantLease(600, { id });
  await direct.txn({ then: ids.map((lease) => operation.put(`job/${lease}`, 'same', { lease })) });
  const leaders = observeLeader(client, 'job', { signal: t.signal });
  const next = async () => (await leaders.next()).value?.key;
  assert.deepEqual([await next(), (await lockHolder(client, 'job'))?.key], ['job/3', 'job/3']);
  for (const id of ids) await direct.revokeLease(id);
  assert.equal(await next(), 'job/5');
});

test("a failed final read does not hide a loss that preceded the job's own deletion", async (t) => {
  const { scenario, direct, link, client } = await start(t);
  const job = async (lost: AbortSignal, { key }: Lock): Promise<void> => {
    await direct.txn({ then: [operation.delete(key), operation.put('job/state', '')] });
    await client.deletePrefix('job/');
    await scenario.passUntil(() => lost.aborted);
    link.intercept = () => refusal(403, 'permission_denied');
  };
  await assert.rejects(withLock(client, 'job', job), { code: 'lease_lost' });
});

test("the job's first deletion is its release, even if a later one responds sooner", async (t) => {
  const { direct, link, client } = await start(t);
  await withLock(client, 'job', (_, { key }) => {
    link.intercept = after(`DELETE /v1/kv/${key}`, async () => {
      await direct.put('job/state', '');
      await client.deletePrefix('job/');
    });
    return client.delete(key);
  });
});

test('reads of the queue, polls and the final read omit the values, which can be large', async (t) => {
  const { scenario, direct, link, client } = await start(t);
  const holderKey = await joinQueue(direct, 'job', 'large');
  const bodies: string[] = [];
  link.intercept = async (request, send) => {
    if (request.route === 'GET /v1/watch') return refusal(403, 'permission_denied');
    const response = await send();
    const body = await response.text();
    bodies.push(body);
    return new Response(body, { status: response.status, headers: [...response.headers] });
  };
  const outcome = track(withLock(client, 'job', () => {}, { value: 'large' }));
  await scenario.pass(200);
  await direct.delete(holderKey);
  await scenario.passUntil(() => outcome() === 'resolved');
  assert.equal(bodies.filter((body) => body.includes('large')).length, 1, 'only the watch reads its key in full');
});

test('tryLock and lockHolder do not download the data under the name of the lock', async (t) => {
  const { direct, link, client } = await start(t);
  await direct.put('job/data', 'large');
  await joinQueue(direct, 'job', 'holder');
  let bodies = '';
  link.intercept = async (_, send) => {
    const response = await send();
    bodies += await response.clone().text();
    return response;
  };
  assert.deepEqual([await tryLock(client, 'job'), (await lockHolder(client, 'job'))?.value], [null, 'holder']);
  assert.doesNotMatch(bodies, /large/);
});

test('lockHolder reads the holder at the revision of the queue, and starts again if that is compacted', async (t) => {
  const { direct, link, client } = await start(t);
  for (const [isCompacted, expected] of [
    [false, 'first'],
    [true, 'second'],
  ] as const) {
    await direct.deletePrefix('job/');
    const firstKey = await joinQueue(direct, 'job', 'first');
    await joinQueue(direct, 'job', 'second');
    link.intercept = after(READ, async () => {
      link.intercept = passOn;
      const { revision } = await direct.delete(firstKey);
      if (isCompacted) await direct.compact(revision);
    });
    assert.equal((await lockHolder(client, 'job'))?.value, expected);
  }
});
