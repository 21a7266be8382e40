// @test {"suite": "integration"}

/** Tests that a lock reports every loss, and only real ones. */
import assert from 'node:assert/strict';
import { createSecretKey } from 'node:crypto';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { enableAuth } from '../../node/etcd/testing/enable-auth.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { pick, randomFrom } from '../../node/raft/testing/random.ts';
import { JwtTokens } from '../../node/server/auth/jwt-tokens.ts';
import { SimpleTokens, type Tokens } from '../../node/server/auth/user-tokens.ts';
import { until } from '../../test/harness/until.ts';
import { seed } from '../../test/seed.ts';
import { isTransientError } from '../calls/retry.ts';
import { createClient } from '../client.ts';
import type { QuorateError } from '../errors.ts';
import { compare, operation } from '../keys/transaction.ts';
import { FakeMember, failure, json } from '../testing/fake-member.ts';
import { mockTime } from '../testing/mock-time.ts';
import { pooledFetch } from '../testing/pooled-fetch.ts';
import { campaign } from './election.ts';
import { acquireLock, type Lock, tryLock, withLock } from './lock.ts';
import { getMonitor } from './lock-monitor.ts';

const TTL_MS = 10_000;

/** No timer fires, so neither a renewal nor a poll can notice a loss. */
async function startWithoutTimers(t: TestContext) {
  const { url } = await startTestApi(t);
  const startMs = performance.now();
  const time = mockTime(t);
  time.advance(Math.ceil(startMs));
  const send = pooledFetch(t, 8);
  const fetch = t.mock.fn(send);
  return { time, send, fetch, client: createClient({ endpoints: [url], fetch }) };
}

test(`withLock rejects exactly if the lock was lost before the job returned (seed ${seed})`, async (t) => {
  const { client, time, fetch } = await startWithoutTimers(t);
  const rival = createClient({ endpoints: client.endpoints, fetch });
  const commit = ({ key, fence }: Lock) =>
    client.txn({
      if: [compare.createRevision(key, '=', fence)],
      then: [operation.put('result', '1'), operation.delete(key)],
    });
  const recreate = (lock: Lock) => rival.delete(lock.key).then(() => client.put(lock.key, ''));
  const random = randomFrom(seed);
  const leaseOf = ({ key }: Lock) => key.split('/')[1]!;
  const prefixOf = ({ key }: Lock) => key.replace(/\d+$/, '');
  const clear = (lock: Lock) =>
    client.put(`${prefixOf(lock)}state`, '').then(() => client.deletePrefix(prefixOf(lock)));
  const deleteRange = (key: string, range_end: string) => client.txn({ then: [{ delete: { key, range_end } }] });
  const jobs: readonly (readonly [outcome: string, job: (lock: Lock) => unknown])[] = [
    ['done', () => time.block(random() * (TTL_MS - 1))],
    ['done', (lock) => client.put(lock.key, 'new value', { lease: leaseOf(lock) })],
    ['done', (lock) => lock.unlock().then(() => time.block(TTL_MS))],
    ['done', (lock) => void lock.unlock()],
    ['lease_lost', () => time.block((1 + random()) * TTL_MS)],
    ['done', (lock) => client.delete(lock.key)],
    ['done', commit],
    ['done', clear],
    ['done', (lock) => clear(lock).then(() => clear(lock))],
    ['done', (lock) => clear(lock).then(() => time.block(TTL_MS))],
    ['done', (lock) => commit(lock).then(({ revision }) => rival.compact(revision))],
    ['done', (lock) => client.put(lock.key, 'new value', { lease: leaseOf(lock) }).then(() => clear(lock))],
    ['done', () => client.deleteAll()],
    ['done', (lock) => client.txn({ then: [{ delete: { key_base64: btoa(prefixOf(lock)), prefix: true } }] })],
    ['done', ({ key }) => deleteRange(key, 'k')],
    ['done', () => deleteRange('a', '\0')],
    ['done', () => assert.rejects(client.txn({ then: [null as never] }), { code: 'invalid_request' })],
    ['lease_lost', (lock) => rival.delete(lock.key).then(() => clear(lock))],
    ['lease_lost', (lock) => rival.revokeLease(leaseOf(lock)).then(() => clear(lock))],
    ['lease_lost', (lock) => client.put(lock.key, 'without a lease').then(() => clear(lock))],
    ['lease_lost', (lock) => Promise.resolve(time.block(TTL_MS)).then(() => clear(lock))],
    [
      'lease_lost',
      ({ key }) =>
        client
          .put('a', '')
          .then(() => deleteRange('a', key))
          .then(() => rival.delete(key)),
    ],
    [
      'lease_lost',
      ({ key }) =>
        client.txn({ else: [operation.delete(key)], then: [operation.put('a', '')] }).then(() => rival.delete(key)),
    ],
    [
      'done',
      ({ key }) => client.txn({ if: [compare.absent(key)], else: [{ txn: { then: [operation.delete(key)] } }] }),
    ],
    ['lease_lost', (lock) => rival.delete(lock.key)],
    ['lease_lost', (lock) => rival.delete(lock.key).then(() => client.delete(lock.key))],
    ['lease_lost', (lock) => rival.delete(lock.key).then(() => commit(lock))],
    ['lease_lost', (lock) => recreate(lock).then(() => client.delete(lock.key))],
    ['lease_lost', (lock) => client.revokeLease(leaseOf(lock))],
    ['lease_lost', (lock) => client.delete(lock.key).then(() => client.put(lock.key, '', { lease: leaseOf(lock) }))],
  ];
  for (const [at, [expected, job]] of [...jobs, ...jobs.map(() => pick(random, jobs))].entries()) {
    const outcome = await withLock(client, `job-${at}`, (_, lock) => job(lock)).then(
      () => 'done',
      (error: QuorateError) => error.code,
    );
    assert.equal(outcome, expected, String(job));
  }
});

test('withLock resolves if the job continues until its own deletion has aborted the signal', async (t) => {
  const client = createClient({ endpoints: [(await startTestApi(t)).url] });
  const revoke = t.mock.method(client, 'revokeLease');
  await withLock(
    client,
    'jobs/7',
    async (signal, lock) => {
      await Promise.all([once(signal, 'abort'), client.deletePrefix('jobs/7/')]);
      await lock.unlock();
    },
    { ttlSeconds: 3600 },
  );
  await revoke.mock.calls[0]!.result;
});

for (const [isLost, history, expected] of [
  [true, 'compacted', 'lease_lost'],
  [true, 'slow', 'lease_lost'],
  [false, 'slow', 'done'],
] as const) {
  test(`an own deletion ${isLost ? 'after' : 'without'} a loss ends in ${expected} if the history is ${history}`, async (t) => {
    const { client, time, send, fetch } = await startWithoutTimers(t);
    const rival = createClient({ endpoints: client.endpoints, fetch });
    t.mock.method(client, 'revokeLease', async () => ({ revision: 0 }));
    fetch.mock.mockImplementation((url, init) => {
      if (history === 'slow' && (url as string).includes('revision=')) time.advance(1_500);
      return send(url, init);
    });
    const outcome = await withLock(client, 'job', async (_, { key }) => {
      await client.put('job/state', '');
      if (isLost) await rival.delete(key);
      const { revision } = await client.deletePrefix('job/');
      if (history === 'compacted') await rival.compact(revision);
      return 'done';
    }).catch((error: QuorateError) => error.code);
    assert.equal(outcome, expected);
  });
}

for (const [delayMs, isAborted] of [
  [999, false],
  [1000, true],
] as const) {
  test(`an own deletion that responds ${delayMs} ms after its event is ${isAborted ? '' : 'not '}canceled`, async (t) => {
    const { client, time, fetch } = await startWithoutTimers(t);
    const lock = await acquireLock(client, 'job');
    const response = Promise.withResolvers<Response>();
    fetch.mock.mockImplementationOnce(() => response.promise);
    const deleting = client.deletePrefix('job/', { signal: lock.lost });
    // The release that follows must not outlive the member.
    t.mock.method(client, 'revokeLease', async () => ({ revision: 0 }));
    getMonitor(client).reportDeparture(lock.key);
    await setImmediate();
    time.advance(delayMs);
    await setImmediate();
    assert.equal(lock.lost.aborted, isAborted);
    response.resolve(Response.json({ revision: lock.fence + 1, deleted: 1 }));
    await deleting;
    await setImmediate();
    assert.ok(lock.lost.aborted);
  });
}

test('the final read and the release share one second, and the result stands if they hang', async (t) => {
  const { client, time, fetch } = await startWithoutTimers(t);
  const reading = Promise.withResolvers<void>();
  const hang = () => {
    reading.resolve();
    return new Promise<Response>(() => undefined);
  };
  const result = withLock(client, 'job', () => {
    fetch.mock.mockImplementation(hang);
    return 'done';
  });
  await reading.promise;
  for (const stepMs of [1_000, 1]) {
    time.advance(stepMs);
    await setImmediate();
  }
  assert.equal(await Promise.race([result, Promise.resolve('still waiting')]), 'done');
  assert.equal(fetch.mock.calls.at(-1)?.arguments[1]?.method, 'DELETE');
});

test('a job that has deleted just its own key waits only one second for the history', async (t) => {
  const { client, time, send, fetch } = await startWithoutTimers(t);
  t.mock.method(client, 'revokeLease', async () => ({ revision: 0 }));
  const reading = Promise.withResolvers<void>();
  fetch.mock.mockImplementation((url, init) =>
    /[?&]revision=/.test(url as string) ? new Promise<Response>(() => reading.resolve()) : send(url, init),
  );
  const result = withLock(client, 'job', (_, { key }) => client.delete(key).then(() => 'done'));
  await reading.promise;
  time.advance(1_000);
  await setImmediate();
  assert.equal(await Promise.race([result, Promise.resolve('still waiting')]), 'done');
});

test('a candidate whose lease expires while it reads the queue is elected only with a new lease', async (t) => {
  const { client, time, send, fetch } = await startWithoutTimers(t);
  const grant = t.mock.method(client, 'holdLease');
  // The grant and the put come first.
  fetch.mock.mockImplementationOnce(time.slowFetch(TTL_MS, send), 2);
  assert.equal(await campaign(client, 'leader', async () => grant.mock.callCount()), 2);
});

const secret = createSecretKey(Buffer.alloc(32, 1));
const tokenKinds = {
  simple: () => new SimpleTokens(),
  jwt: () => new JwtTokens({ method: 'HS256', signingKey: secret, verifyingKey: secret, ttlMs: 3_600_000 }),
};
const app = { user: 'app', password: 'app-secret' };
const longTtl = { ttlSeconds: 3600 };

async function startWithUser(t: TestContext, tokens: Tokens) {
  const etcd = await enableAuth(t, tokens);
  await etcd.asRoot('UserAdd', 'AuthUserAddRequest', { name: app.user, password: app.password });
  await etcd.asRoot('UserGrantRole', 'AuthUserGrantRoleRequest', { user: app.user, role: 'root' });
  // Concurrent changes would outdate each other.
  let lastChange: Promise<unknown> = Promise.resolve();
  const addUser = (name: string) => {
    const request = { name, options: { no_password: true } };
    lastChange = lastChange.then(() => etcd.asRoot('UserAdd', 'AuthUserAddRequest', request));
    return lastChange;
  };
  return { etcd, endpoints: [etcd.url], addUser };
}

for (const [kind, createTokens] of Object.entries(tokenKinds)) {
  test(`with ${kind} tokens, locks survive 100 changes of other users, but not a new password (seed ${seed})`, async (t) => {
    const { etcd, endpoints, addUser } = await startWithUser(t, createTokens());
    const random = randomFrom(seed);
    let changeCount = 0;
    const fetch: typeof globalThis.fetch = async (address, init) => {
      // Otherwise the release of a lost lock would keep retrying after the member has stopped.
      if (t.signal.aborted) return new Response(null, { status: 410 });
      if (changeCount < 100 && random() < 0.4)
        await Promise.all([1, 2, 3, 4].map(() => addUser(`other-${changeCount++}`)));
      return globalThis.fetch(address, init);
    };
    const client = createClient({ endpoints, ...app, fetch });
    const held = await Promise.all(['a', 'b', 'c', 'd'].map((name) => acquireLock(client, name, longTtl)));
    const waiting = acquireLock(client, 'a', longTtl);
    while (changeCount < 100) await (await tryLock(client, 'brief', longTtl))!.unlock();
    await addUser('last');
    for (const { lost } of held) lost.throwIfAborted();
    await held[0]!.unlock();
    const { lost } = await waiting;
    await etcd.asRoot('UserChangePassword', 'AuthUserChangePasswordRequest', { name: app.user, password: 'new' });
    await until(() => lost.aborted);
    await until(() => held.slice(1).every((lock) => lock.lost.aborted));
    assert.equal(lost.reason.cause.code, 'unauthenticated');
  });
}

test('an outdated token that the client cannot replace ends the wait', async (t) => {
  const { etcd, endpoints, addUser } = await startWithUser(t, tokenKinds.jwt());
  const fixed = await etcd.tokenOf(app.user, app.password);
  await addUser('other');
  for (const token of [fixed, () => fixed])
    await assert.rejects(acquireLock(createClient({ endpoints, token }), 'job'), { code: 'auth_outdated' });
});

test('changes of users that outlast a call are a transient failure', async (t) => {
  const refuse = async () => Response.json({ error: { code: 'auth_outdated', message: 'old' } }, { status: 409 });
  const fetch = mockTime(t).slowFetch(30_000, refuse);
  let tokenCount = 0;
  const client = createClient({ endpoints: ['http://127.0.0.1:1'], fetch, token: () => `token-${tokenCount++}` });
  await assert.rejects(
    client.get('a'),
    (error: QuorateError) => error.code === 'auth_outdated' && isTransientError(error),
  );
});

test('lockOutageTimeoutMs also covers a failing login', async () => {
  const noLeader = json(503, { code: 14, message: 'etcdserver: no leader' });
  const refusal = failure(401, 'unauthenticated');
  await using member = await FakeMember.start((response, asked) =>
    (asked.path === '/v3/auth/authenticate' ? noLeader : refusal)(response, asked),
  );
  const client = createClient({ endpoints: [member.url], ...app, lockOutageTimeoutMs: 0 });
  await assert.rejects(acquireLock(client, 'job'), { code: 'no_leader' });
  assert.equal(member.asked.length, 2);
  // The shared login outlives the call, so end it.
  member.respond(refusal);
  await assert.rejects(client.get('a'), { code: 'unauthenticated' });
});
