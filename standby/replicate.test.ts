// @test {"suite": "integration"}

/** One member follows another over the real HTTP and gRPC APIs. */

import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { QuorateError } from '../client/errors.ts';
import { createClient } from '../client/index.ts';
import { operation } from '../client/keys/transaction.ts';
import { startTestEtcd } from '../node/etcd/testing/start-test-etcd.ts';
import { startTestApi } from '../node/http-api/testing/start-test-api.ts';
import { LONG_TIMEOUT } from '../node/server/testing/test-cluster.ts';
import { hashAuth } from '../node/store/cluster/auth/auth-hash.ts';
import { BY_MEMBER } from '../node/store/cluster/auth/proposer.ts';
import { commandClock } from '../platform/runtime/clock.ts';
import { until } from '../test/harness/until.ts';
import { SourceIncomplete, SourceUnavailable } from './errors/error.ts';
import { isFailbackApproved } from './fencing/failback-approval.ts';
import { GrpcConnection } from './grpc/grpc-connection.ts';
import { grpcSource } from './grpc/grpc-source.ts';
import { type ReplicationOptions, replicate } from './replicate.ts';
import { allowRecopy } from './replication/allow-recopy.ts';
import { TUNING } from './session/session.ts';
import { skippingClock } from './testing/skipping-clock.ts';

const STANDBY = '00000000000000c2';

async function setUp(t: TestContext) {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-follow-'));
  const tokenFile = `${directory}.token`;
  await writeFile(tokenFile, 'secret');
  t.after(() => Promise.all([rm(directory, { recursive: true }), rm(tokenFile)]));
  const there = await startTestEtcd(t, {}, { adminAuth: { tokenFile, certificateNames: null } });
  const here = await startTestApi(t);
  const position = here.member.position.bind(here.member);
  here.member.position = () => ({ ...position(), clusterId: STANDBY });
  const cluster = here.member.cluster;
  here.member.cluster = async (options) => ({ ...(await cluster(options)), clusterId: STANDBY });
  const [theirs, ours] = [there, here].map(({ url }) =>
    createClient({ endpoints: [url], token: 'secret', allowStandby: true }),
  ) as [Client, Client];
  const source = grpcSource({
    endpoints: [there.url],
    admin: theirs,
    credentials: async () => ({ tls: {}, adminToken: 'secret' }),
    user: null,
    usesClientCertificate: false,
    directory,
    onProgress: () => {},
  });
  const warnings: string[] = [];
  const messages: string[] = [];
  const run = (more: Partial<ReplicationOptions> = {}) =>
    replicate({
      source,
      standby: ours,
      mode: 'Switch',
      connectTimeoutMs: 60_000,
      clock: commandClock,
      onMessage: (text) => void messages.push(text),
      onWarning: (text) => void warnings.push(text),
      onProgress: () => undefined,
      signal: new AbortController().signal,
      ...more,
    });
  return { there: there.member, here: here.member, theirs, ours, source, directory, messages, warnings, run };
}

type Client = ReturnType<typeof createClient>;

/** Follows until the standby is in sync at the source's revision, then stops as on Ctrl-C. */
async function followUntilSame({ there, here, run }: Awaited<ReturnType<typeof setUp>>): Promise<void> {
  const ending = new AbortController();
  const following = run({ mode: 'Follow', signal: ending.signal });
  await until(
    'the standby to be in sync',
    () => here.store.revision === there.store.revision && here.store.replication.role.state === 'Following',
  );
  ending.abort();
  assert.equal(await following, null);
}

test('a switchover copies the history since the last compaction, the leases and the users', async (t) => {
  const world = await setUp(t);
  const { there, here, theirs, ours, directory, run } = world;
  const lease = await theirs.grantLease(60);
  await theirs.grantLease(600);
  for (const key of ['a', 'b', 'c', 'a', 'b', 'a']) await theirs.put(key, 'x'.repeat(2000));
  await theirs.put('leased', 'x', { lease: lease.id });
  await theirs.delete('c');
  const compacted = there.store.revision;
  await theirs.compact(compacted);
  while (await there.store.background.compactStep(100));
  await theirs.put('a', 'later');
  for (const change of [
    { kind: 'AddRole', name: 'r' },
    { kind: 'AddRole', name: 'a' },
    { kind: 'GrantPermission', name: 'r', permission: { right: 'Write', key: 'eg==', rangeEnd: null } },
    { kind: 'GrantPermission', name: 'r', permission: { right: 'Read', key: 'YQ==', rangeEnd: 'AA==' } },
    { kind: 'AddUser', name: 'u', passwordHash: `$2a$10$${'x'.repeat(53)}` },
    { kind: 'AddUser', name: 'Certificate', passwordHash: null },
    { kind: 'GrantRole', name: 'u', role: 'r' },
    { kind: 'GrantRole', name: 'u', role: 'a' },
  ] as const) {
    await there.propose({ kind: 'ChangeAuth', change }, { ...LONG_TIMEOUT, proposer: BY_MEMBER });
  }

  const switched = await run();
  assert.equal(switched?.revision, there.store.revision);
  for (let revision = compacted; revision <= there.store.revision; revision += 1) {
    assert.equal((await here.store.reads.hash(revision)).hash, (await there.store.reads.hash(revision)).hash);
  }
  assert.equal(here.store.compactedRevision, compacted);
  assert.deepEqual(new Set([...here.store.leases()].map(({ ttlSeconds }) => ttlSeconds)), new Set([60, 600]));
  assert.deepEqual(new Set(here.store.auth.roles[1]!.permissions), new Set(there.store.auth.roles[1]!.permissions));
  assert.equal((await ours.followed()).auth_hash, hashAuth(there.store.auth));
  assert.ok(isFailbackApproved(await theirs.followed()));
  await assert.rejects(theirs.put('a', 'stale'), { code: 'replaced' });
  assert.equal((await ours.put('a', 'on')).revision, there.store.revision + 1);
  assert.deepEqual(await readdir(directory), []);
  await assert.rejects(run(), /has been promoted and no longer follows/);
});

test('a follower exits when another command promotes the standby', async (t) => {
  const { there, here, theirs, ours, run } = await setUp(t);
  await theirs.put('a', '1');
  const following = assert.rejects(run({ mode: 'Follow' }), /has been promoted and no longer follows/);
  await until('the write to arrive', () => here.store.revision === there.store.revision);
  await ours.followCluster({ source: null, revision: here.store.revision });
  await theirs.put('a', '2');
  await following;
});

test('promoting a copy leaves alone a source that is electing a leader', async (t) => {
  const { there, here, theirs, ours, source, run } = await setUp(t);
  await theirs.put('a', '1');
  const following = assert.rejects(run({ mode: 'Follow' }), /has been promoted and no longer follows/);
  await until('the write to arrive', () => here.store.revision === there.store.revision);
  const { mock } = t.mock.method(source, 'connect');
  mock.mockImplementationOnce(() => Promise.reject(new SourceUnavailable('etcdserver: no leader')));
  await ours.changeReplication({ kind: 'FailOver', source: (await ours.followed()).source, incomplete: true });
  await theirs.put('a', '2');
  await following;
  await theirs.put('a', '3');
});

test('following resumes after an interruption, even if the source has compacted the next revision', async (t) => {
  const world = await setUp(t);
  const { there, here, theirs, messages, run } = world;
  for (const key of ['stays', 'goes', 'comes back', 'changes']) await theirs.put(key, '1');
  await followUntilSame(world);
  await theirs.put('stays', '2');
  await followUntilSame(world);
  assert.equal(messages.filter((text) => /copying/.test(text)).length, 0);

  await theirs.delete('goes');
  await theirs.delete('comes back');
  await theirs.put('comes back', '2');
  for (const value of ['2', '3', '4']) await theirs.put('changes', value);
  await theirs.compact(there.store.revision);
  while (await there.store.background.compactStep(100));
  await theirs.put('late', '1');
  await run();
  assert.match(messages.join('\n'), /the source has compacted revision \d+: copying what has changed since/);
  assert.equal((await here.store.reads.hash(0)).hash, (await there.store.reads.hash(0)).hash);
});

test('a delete that is larger than a request arrives, both by the watch and by a later copy', async (t) => {
  const world = await setUp(t);
  const { there, here, theirs, ours, run } = world;
  const putMany = async (prefix: string): Promise<void> => {
    for (let n = 0; n < 60; n += 1) await theirs.put(`${prefix}${String(n).padEnd(1000, '.')}`, '');
  };
  await putMany('watched/');
  await putMany('compacted/');
  await followUntilSame(world);
  const tuning = { ...TUNING, requestBytes: 10_000 };
  const replays = t.mock.method(ours, 'replay');
  await theirs.deletePrefix('watched/');
  await followUntilSame({ ...world, run: (more) => run({ ...more, tuning }) });
  await theirs.deletePrefix('compacted/');
  await theirs.put('last', '1');
  await theirs.compact(there.store.revision);
  while (await there.store.background.compactStep(1000));
  // This source reports no start time, and has deleted the standby's newest key.
  await assert.rejects(run({ tuning }), /--allow-recopy/);
  await allowRecopy(ours, async () => {});
  await run({ tuning });
  assert.equal(here.store.stats().keyCount, 1);
  assert.ok(replays.mock.calls.every(({ arguments: [body] }) => body.length < tuning.requestBytes));
});

test('a follower waits beyond the connection timeout for a source that is still copying', async (t) => {
  const { run } = await setUp(t);
  const stop = new AbortController();
  let attempts = 0;
  const connect = () => {
    if (++attempts === 3) stop.abort();
    return Promise.reject(new SourceIncomplete());
  };
  const source = { connect } as unknown as ReplicationOptions['source'];
  const clock = skippingClock();
  assert.equal(await run({ source, clock, connectTimeoutMs: 0, signal: stop.signal }), null);
});

test("the user is warned that the source's quotas are not replicated", async (t) => {
  const { theirs, warnings, run } = await setUp(t);
  await theirs.put('team/a', '1');
  await theirs.setLimit('team/', { keys: 5 });
  await run();
  assert.match(warnings.join('\n'), /^the source has per-prefix quotas, which are not replicated[^\n]*$/);
});

test('a follower whose certificate the standby rejects reports the cause and the remedy', async (t) => {
  const { run } = await setUp(t);
  const denied = new QuorateError('permission_denied', 'its common name must be a user (see --admin-certificates)');
  const standby = { followed: () => Promise.reject(denied) } as unknown as Client;
  await assert.rejects(run({ standby }), { name: 'FollowError', message: /users of its source.*--token-file/ });
});

for (const [cause, error] of [
  ['a full standby', new QuorateError('no_space', 'nearly full')],
  ['a full local disk', Object.assign(new Error('no space'), { code: 'ENOSPC' })],
  ['a lack of file descriptors', Object.assign(new Error('too many open files'), { code: 'EMFILE' })],
] as const) {
  test(`following outlasts ${cause}, but a switchover does not wait for it`, async (t) => {
    const { run } = await setUp(t);
    const stop = new AbortController();
    const source = { connect: () => Promise.reject(error) } as unknown as ReplicationOptions['source'];
    const skip = t.mock.fn((_ms: number) => stop.abort());
    assert.equal(await run({ source, mode: 'Follow', clock: skippingClock(skip), signal: stop.signal }), null);
    assert.equal(skip.mock.calls[0]!.arguments[0], 30_000);
    await assert.rejects(run({ source }), error);
  });
}

test('pages of the source stay small where large values follow small ones', async (t) => {
  const { theirs, source, run } = await setUp(t);
  await theirs.txn({ then: Array.from({ length: 20 }, (_, at) => operation.put(`a/${at}`, 'x')) });
  for (let at = 0; at < 18; at += 1) await theirs.put(`b/${at}`, 'x'.repeat(1_000_000));
  const calls = t.mock.method(GrpcConnection.prototype, 'callUndecoded');
  const { revision } = (await run())!;
  for (const { result } of calls.mock.calls) assert.ok((await result!).length < 6_000_000);

  // Keys that the standby lacks give no hint of their size.
  const connection = await source.connect();
  const page = await connection
    .range({ from: Buffer.from('b'), to: null, revision, limit: 24, keysOnly: false })
    .finally(() => connection.close());
  assert.deepEqual([page.items.length, page.hasMore], [3, true]);
});
