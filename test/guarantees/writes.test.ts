/** Retries, conditions, watches and leases keep their promises on every API, and in the commands. */
import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { runStep } from '../../cli/key-sync/run-step.ts';
import { MAX_BYTES } from '../../cli/key-sync/steps.ts';
import type { ApiErrorBody } from '../../client/api/errors.ts';
import type { ApiWatchEvents } from '../../client/api/watches.ts';
import { createClient } from '../../client/client.ts';
import { calls, key } from '../../node/etcd/testing/every-call.ts';
import type { Message } from '../../node/etcd/testing/grpc-client.ts';
import { readEvents } from '../../node/http-api/testing/read-events.ts';
import type { LocalMember } from '../../node/server/member.ts';
import { LONG_TIMEOUT, startTestCluster, startWithFollower } from '../../node/server/testing/test-cluster.ts';
import { proposeAsRoot } from '../../node/server/testing/test-users.ts';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { RequestError } from '../../platform/runtime/request-error.ts';
import { until } from '../harness/until.ts';
import { withDeadline } from '../harness/with-deadline.ts';
import { Caller } from './caller.ts';
import { runCommand } from './run-command.ts';
import { serveAsNode } from './serve-member.ts';

async function connect(t: TestContext, member: LocalMember) {
  const { url } = await serveAsNode(t, member);
  const quorate = (line: string): Promise<string> =>
    withDeadline(line, runCommand(`${line} --endpoints ${url} --timeout 60s`));
  return { url, member, quorate, caller: await Caller.connect(t, url) };
}

async function startAlone(t: TestContext) {
  // A revision with two events then spans two batches.
  const thresholds = { watchBatch: { events: 1, bytes: 1 << 20 } };
  return connect(t, (await startTestCluster(t, 1, { thresholds })).machines[0]!.member);
}

/** In an order in which each has an effect, which a second execution would change or repeat. */
const RETRIED_WRITES: readonly (readonly [route: string, path: string, body?: object | undefined, ifMatch?: string])[] =
  [
    ['PUT /v1/kv/:key', '/v1/kv/a'],
    ['PUT /v1/kv/:key', '/v1/kv/a', undefined, '"2"'],
    ['PUT /v1/kv', '/v1/kv?key=b'],
    ['POST /v1/txn', '/v1/txn', { then: ['c', 'd'].map((name) => ({ put: { key: name, value: '' } })) }],
    ['POST /v1/increment', '/v1/increment', { key: 'n', ttl_seconds: 3600 }],
    ['DELETE /v1/kv/:key', '/v1/kv/a'],
    ['DELETE /v1/kv', '/v1/kv?key=b'],
    ['DELETE /v1/kv', '/v1/kv?prefix=c'],
    ['POST /v1/leases', '/v1/leases', { ttl_seconds: 3600 }],
    ['POST /v1/leases', '/v1/leases', { id: '7', ttl_seconds: 3600 }],
    ['DELETE /v1/leases/:id', '/v1/leases/7'],
    ['POST /v1/compact', '/v1/compact', { revision: 3 }],
    ['PUT /v1/limits', '/v1/limits?prefix=a', { keys: 5 }],
  ];

test('the table of retries has every route that writes keys or leases', () => {
  const writes = Object.entries(calls).filter(
    ([call, [who]]) => !call.startsWith('GET') && who !== 'root' && who !== 'anyone',
  );
  const missing = writes.map(([call]) => call).filter((call) => !RETRIED_WRITES.some(([route]) => route === call));
  assert.deepEqual(missing, ['POST /v1/leases/:id/keepalive']);
});

test('a write with an Idempotency-Key is applied once, and a retry on another member gets the same response', async (t) => {
  const { leader, follower } = await startWithFollower(t);
  const members = [await connect(t, follower.member), await connect(t, leader)];
  for (const [index, [route, path, body, ifMatch]] of RETRIED_WRITES.entries()) {
    const call = `${route.split(' ')[0]} ${path}`;
    const headers = { 'idempotency-key': `write-${index}`, ...(ifMatch && { 'if-match': ifMatch }) };
    const responses: string[] = [];
    for (const { caller } of members) {
      const response = await caller.http(call, body, headers);
      responses.push(`${response.status} ${await response.text()}`);
    }
    assert.match(responses[0]!, /^200 /, call);
    assert.equal(responses[1], responses[0], call);
  }
});

test('a write that times out after it was forwarded reports an unknown outcome', async (t) => {
  const { leader, follower, network } = await startWithFollower(t);
  const { caller } = await connect(t, follower.member);
  network.links.set(follower.id, 'Lagging');
  follower.stopClock();
  const { revision } = leader.position();
  const overHttp = caller.http('PUT /v1/kv/k');
  const overGrpc = caller.open('etcdserverpb.KV/Put', { key }).ended;
  await until('the leader applies both writes', () => leader.position().revision === revision + 2);
  follower.aheadMs += 61_000;
  assert.match(((await (await overHttp).json()) as ApiErrorBody).error.code, /^(timeout|outcome_unknown)$/);
  assert.match((await overGrpc).message, /^etcdserver: request timed out/);
});

test('the etcd API reports every unknown outcome as a timeout, which clients do not retry blindly', async (t) => {
  const { member, caller } = await startAlone(t);
  for (const code of ['timeout', 'outcome_unknown'] as const) {
    t.mock.method(member, 'propose', () => Promise.reject(new RequestError(code, 'injected')), { times: 1 });
    const { message } = await caller.open('etcdserverpb.KV/Put', { key }).ended;
    assert.match(message, /^etcdserver: request timed out/, code);
  }
});

test('a command with a condition changes nothing unless the condition holds', async (t) => {
  const { quorate } = await startAlone(t);
  await quorate('put k first --if-absent');
  await quorate('put k second --if-revision 2');
  for (const line of [
    'put k v --if-absent',
    'put k v --if-revision 2',
    'put k v --if-revision 0',
    'del k --if-revision 2',
  ])
    await assert.rejects(quorate(line), { code: 'precondition_failed' }, line);
  assert.deepEqual([await quorate('get k'), await quorate('get k --revision 2')], ['second', 'first']);
  assert.equal(await quorate('get k --prefix --revision 2'), 'k\tfirst\n');
  assert.match(await quorate('export --revision 2'), /"first"/);
  assert.equal(await quorate('del k --if-revision 3'), 'deleted 1 at revision 4\n');
});

test('a rewind or an import overwrites no key that has changed since it was read', async (t) => {
  const { url, quorate } = await startAlone(t);
  const client = createClient({ endpoints: [url], timeoutMs: LONG_TIMEOUT.timeoutMs });
  for (const value of ['read', 'changed']) await quorate(`put k ${value}`);
  // The largest value does not fit into a transaction.
  const states = [1, MAX_BYTES - 1].map((length) => ({ valueBytes: Buffer.alloc(length), lease: null }));
  for (const wanted of [null, ...states]) {
    for (const modRevision of [0, 2])
      await assert.rejects(runStep(client, [{ key, modRevision, wanted }]), { apiCode: 'precondition_failed' });
  }
  assert.equal(await quorate('get k'), 'changed');
});

test('a command changes no membership that has changed since it was read', async (t) => {
  const { member, quorate } = await startAlone(t);
  const addLearner = (id: number) => {
    const learner = { name: `m${id}`, peerAddress: `127.0.0.1:${id}`, incarnation: String(id).repeat(32) };
    return member.changeMembership({ kind: 'AddLearner', ...learner }, null, { ...LONG_TIMEOUT, proposer: BY_MEMBER });
  };
  await addLearner(2);
  const read = await member.cluster(LONG_TIMEOUT);
  await addLearner(3);
  t.mock.method(member, 'cluster', async () => read);
  for (const line of ['member remove 2', 'member replace-voters 1'])
    await assert.rejects(quorate(line), { code: 'config_index_mismatch' }, line);
});

test('a former leader of an election can neither proclaim nor resign for its successor', async (t) => {
  const { member, caller, quorate } = await startAlone(t);
  await proposeAsRoot(member, { kind: 'LeaseGrant', id: 7n, ttlSeconds: 3600 });
  const ask = (method: string, request: Message) => caller.grpc(`v3electionpb.Election/${method}`, request);
  const campaign = (value: string) => ask('Campaign', { name: key, lease: 7, value: Buffer.from(value) });
  const { leader } = await campaign('first');
  await ask('Resign', { leader });
  assert.ok((await campaign('second'))['leader'].rev > leader.rev, 'the fencing token grows');
  await assert.rejects(ask('Proclaim', { leader, value: key }), /not leader/);
  await ask('Resign', { leader });
  assert.equal(await quorate('get k/7'), 'second');
});

test('a watch starts at its revision on every API, keeps a revision together, and fails after a compaction', async (t) => {
  const { url, caller, quorate } = await startAlone(t);
  await quorate('put k0 v');
  await caller.http('POST /v1/txn', { then: ['k1', 'k2'].map((name) => ({ put: { key: name, value: 'v' } })) });
  await quorate('del k0');
  const watchFrom = (start_revision: number) =>
    caller.open('etcdserverpb.Watch/Watch', { create_request: { key, range_end: Buffer.from('l'), start_revision } });

  const stream = watchFrom(3);
  await stream.next();
  const { events } = await stream.next();
  assert.deepEqual(
    events.slice(0, 2).map(({ kv }: Message) => `${kv.key}`),
    ['k1', 'k2'],
  );
  for (const [query, headers] of [
    ['&start_revision=3', {}],
    ['&start_revision=1', { 'last-event-id': '2' }],
  ] as const) {
    const reader = await readEvents(t, `${url}/v1/watch?prefix=k${query}`, headers);
    assert.equal((await reader.next()).id, '2');
    const batches = [await reader.next(), await reader.next()].map(({ id, data }) => [
      id,
      (data as ApiWatchEvents).events.length,
    ]);
    assert.deepEqual(batches, [
      ['3', 2],
      ['4', 1],
    ]);
  }
  assert.equal(await quorate('watch k --prefix --start-revision 3 --count 2'), '3\tput\tk1\tv\n3\tput\tk2\tv\n');

  await quorate('compact 4');
  assert.equal((await caller.http('GET /v1/watch?prefix=k&start_revision=3')).status, 410);
  const late = watchFrom(3);
  await late.next();
  assert.equal(Number((await late.next())['compact_revision']), 4);
});

test('a lease lasts for its TTL after a renewal on any API and member, and then deletes its keys', async (t) => {
  const { machines } = await startTestCluster(t, 3);
  const leader = machines.find(({ member }) => member.replica!.leader.isSelf)!;
  const follower = machines.find((one) => one !== leader)!;
  const ttlMs = 3_600_000;
  const remainingMs = async (): Promise<number> => (await leader.member.timeToLive(7n, LONG_TIMEOUT)).remainingMs;
  await proposeAsRoot(leader.member, { kind: 'LeaseGrant', id: 7n, ttlSeconds: ttlMs / 1000 });
  const members = [await connect(t, leader.member), await connect(t, follower.member)];
  const { quorate } = members[0]!;
  await quorate('put k v --lease 7');
  await quorate('put k2 v --ttl 3600');
  for (const { caller, quorate: onMember } of members) {
    const renewals = [
      () => caller.grpc('etcdserverpb.Lease/LeaseKeepAlive', { ID: 7 }),
      () => caller.http('POST /v1/leases/7/keepalive'),
      () => onMember('lease keep-alive 7 --once'),
    ];
    for (const renew of renewals) {
      leader.leadFor(ttlMs / 2);
      await renew();
      assert.ok((await remainingMs()) > 0.9 * ttlMs, String(renew));
    }
  }
  assert.equal(await quorate('get k'), 'v');
  await until('both keys expire', async () => {
    leader.leadFor(ttlMs);
    return (await quorate('get k --prefix')) === '';
  });
});
