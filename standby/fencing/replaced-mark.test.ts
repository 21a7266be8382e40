// @test {"suite": "integration"}

/** What a real member serves behind a fence, and after `quorate follow` has marked it as replaced. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DirectoryDestination } from '../../backup/destination/directory.ts';
import { archiveLog } from '../../backup/log/archiver.ts';
import { AuthApi } from '../../client/gateway/auth-api.ts';
import { createClient } from '../../client/index.ts';
import { readLogChunks } from '../../node/data-directory/log/chunk-codec.ts';
import { startTestEtcd } from '../../node/etcd/testing/start-test-etcd.ts';
import { LONG_TIMEOUT, startWithFollower } from '../../node/server/testing/test-cluster.ts';
import { changeAuth, ENABLE } from '../../node/server/testing/test-users.ts';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { etcdClusterId } from '../../node/store/cluster/etcd-ids.ts';
import { replacementNote } from '../../node/store/cluster/replication/replaced.ts';
import type { ReplicationChange } from '../../node/store/commands/replication-state.ts';
import { nextBatch } from '../../node/store/watch/next-batch.ts';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { type ClusterAdmin, clusterIdOf } from '../clusters/cluster.ts';
import { approveFailback } from './failback-approval.ts';
import { markReplaced } from './replaced-mark.ts';

const SUCCESSOR = '00000000000000c2';
const KEY = Buffer.from('k');
const REPLACED = { code: 'replaced', message: /replaced by cluster 00000000000000c2/ };
const WATCH_TYPES = ['etcdserverpb.WatchRequest', 'etcdserverpb.WatchResponse'] as const;

function successorIn(state: 'Following' | 'Promoted'): ClusterAdmin {
  return {
    cluster: async () => ({ cluster_id: SUCCESSOR }),
    followed: async () => ({ source: null, replication: { state } }),
  } as unknown as ClusterAdmin;
}

async function startFenced(t: TestContext) {
  const etcd = await startTestEtcd(t);
  const client = createClient({ endpoints: [etcd.url], allowStandby: true });
  const { id: lease } = await client.grantLease(600);
  const { revision } = await client.put('k', 'old');
  const cluster = await clusterIdOf(client);
  const fence = (attempt: number) =>
    client.changeReplication({ kind: 'Fence', cluster, successor: SUCCESSOR, attempt });
  await fence(3);
  const mark = () => markReplaced(client, successorIn('Promoted'));
  return { etcd, client, lease, revision, fence, mark };
}

async function sizeOf(snapshot: Promise<{ readonly chunks: AsyncIterable<Uint8Array> }>): Promise<number> {
  return countOf((await snapshot).chunks);
}

async function countOf(items: AsyncIterable<unknown>): Promise<number> {
  let count = 0;
  for await (const _ of items) count += 1;
  return count;
}

test('a fenced cluster is marked only once its successor is promoted', async (t) => {
  const { client, mark } = await startFenced(t);
  await markReplaced(client, successorIn('Following'));
  assert.equal((await client.get('k'))?.value, 'old');
  assert.equal((await client.readiness()).ready, true);
  await mark();
  await assert.rejects(client.get('k'), REPLACED);
  assert.equal((await client.readiness()).ready, false);
  assert.equal((await client.status()).replication?.replaced, true);
});

test('a replaced cluster still serves the reads that rescue its data, and those of a failback', async (t) => {
  const { etcd, client, revision, mark } = await startFenced(t);
  await mark();
  assert.equal((await client.get('k', { revision }))?.value, 'old');
  assert.equal((await client.get('k', { consistency: 'serializable' }))?.value, 'old');
  assert.ok((await sizeOf(client.snapshot({ consistency: 'serializable' }))) > 0);
  const { header } = await etcd.call('KV/Range', 'RangeRequest', { key: Buffer.of(0) });
  assert.equal(Number(header.revision), revision);
  await client.keysHash(revision);
});

test('the mark ends open watches and refuses new ones, on both APIs', async (t) => {
  const { etcd, client, mark } = await startFenced(t);
  const watch = client.watch({ key: 'k' });
  await watch.start();
  const ended = assert.rejects(countOf(watch), REPLACED);
  const stream = etcd.client.open('/etcdserverpb.Watch/Watch', WATCH_TYPES);
  stream.send({ create_request: { key: KEY } });
  assert.equal((await stream.next()).created, true);

  await mark();
  await ended;
  assert.match((await stream.next()).cancel_reason, REPLACED.message);
  stream.send({ create_request: { key: KEY } });
  assert.match((await stream.next()).cancel_reason, REPLACED.message);
  await assert.rejects(client.watch({ key: 'k' }).start(), REPLACED);
});

test('an open watch of a client that knows both clusters resumes on the successor', async (t) => {
  const { etcd, mark } = await startFenced(t);
  const successor = await startTestEtcd(t);
  const theirs = createClient({ endpoints: [successor.url] });
  await theirs.put('k', 'old');
  const watch = createClient({ endpoints: [etcd.url, successor.url], allowStandby: true }).watch({ key: 'k' });
  await watch.start();
  await mark();
  await theirs.put('k', 'new');
  const batches = watch[Symbol.asyncIterator]();
  assert.equal((await batches.next()).value?.events[0]?.item.value, 'new');
  await batches.return?.();
});

test('a read-only transaction of a client that knows both clusters moves to the successor', async (t) => {
  const { etcd, mark } = await startFenced(t);
  const successor = await startTestEtcd(t);
  await createClient({ endpoints: [successor.url] }).put('k', 'new');
  await mark();
  const client = createClient({ endpoints: [etcd.url, successor.url] });
  const { succeeded } = await client.txn({ if: [{ key: 'k', value: 'new' }], then: [{ get: { key: 'k' } }] });
  assert.equal(succeeded, true);
});

test('a write moves to the successor, although a quota of the replaced cluster would refuse it', async (t) => {
  const { etcd, client, mark } = await startFenced(t);
  await client.setLimit('k', { keys: 1 });
  const successor = await startTestEtcd(t);
  await mark();
  await createClient({ endpoints: [etcd.url, successor.url] }).put('k2', 'new');
  assert.equal((await createClient({ endpoints: [successor.url] }).get('k2'))?.value, 'new');
});

test('a write whose response was lost before the switchover gets its stored response, and is not repeated', async (t) => {
  const [etcd, successor] = [await startTestEtcd(t), await startTestEtcd(t)];
  const admin = createClient({ endpoints: [etcd.url] });
  const written = await admin.put('k', 'once', { idempotencyKey: 'first' });
  await admin.changeReplication({ kind: 'Fence', cluster: await clusterIdOf(admin), successor: SUCCESSOR, attempt: 1 });
  await markReplaced(admin, successorIn('Promoted'));
  const client = createClient({ endpoints: [etcd.url, successor.url] });
  assert.deepEqual(await client.put('k', 'once', { idempotencyKey: 'first' }), written);
  assert.equal(await createClient({ endpoints: [successor.url] }).count(), 0);
});

for (const promotion of [
  { kind: 'Promote', epoch: 1, revision: 1 },
  { kind: 'FailOver', source: SUCCESSOR, incomplete: false },
] as const) {
  test(`a retry that reaches the successor first is not applied again, unless it began long after the ${promotion.kind}`, async (t) => {
    const { url } = await startTestEtcd(t);
    const admin = createClient({ endpoints: [url] });
    await admin.changeReplication({ kind: 'Attach', source: SUCCESSOR, epoch: 1 });
    await admin.changeReplication({ kind: 'Synced', epoch: 1, revision: 1, age_ms: 0 });
    await admin.changeReplication(promotion);
    const putAfterLostResponse = () => {
      let attempts = 0;
      const lossy: typeof fetch = async (target, init) => {
        attempts += 1;
        if (attempts === 1) throw new TypeError('fetch failed', { cause: { code: 'ECONNRESET' } });
        return fetch(target, init);
      };
      return createClient({ endpoints: [url], fetch: lossy }).put('k', 'v');
    };
    await assert.rejects(putAfterLostResponse(), { code: 'outcome_unknown', status: 409 });
    assert.equal(await admin.count(), 0);
    const { now } = Date;
    t.mock.method(Date, 'now', () => now() + 60_000);
    await putAfterLostResponse();
    assert.equal(await admin.count(), 1);
  });
}

test('a user whose password or permission only the successor knows gets there, and the old password still logs in', async (t) => {
  const [etcd, successor] = [await startTestEtcd(t), await startTestEtcd(t)];
  const admin = createClient({ endpoints: [etcd.url] });
  await admin.put('k', 'old');
  for (const [{ call, member }, password] of [
    [etcd, 'old'],
    [successor, 'new'],
  ] as const) {
    await call('Auth/UserAdd', 'AuthUserAddRequest', { name: 'root', password });
    await changeAuth(member, { kind: 'GrantRole', name: 'root', role: 'root' }, ENABLE);
  }
  const old = createClient({ endpoints: [etcd.url], user: 'root', password: 'old' });
  await old.changeReplication({ kind: 'Fence', cluster: await clusterIdOf(old), successor: SUCCESSOR, attempt: 1 });
  await markReplaced(old, successorIn('Promoted'));
  const options = { endpoints: [etcd.url, successor.url], user: 'root', password: 'new' };
  await createClient(options).put('k', 'new');
  await new AuthApi(options).change('role/add', { name: 'added' });
  assert.ok(successor.member.auth().roles.some(({ name }) => name === 'added'));
  const { token } = await successor.call('Auth/Authenticate', 'AuthenticateRequest', { name: 'root', password: 'new' });
  assert.equal((await createClient({ endpoints: options.endpoints, token }).get('k'))?.value, 'new');

  const serializable = { consistency: 'serializable' } as const;
  const rescuer = (password: string) => createClient({ endpoints: [etcd.url], user: 'root', password });
  assert.equal((await rescuer('old').get('k', serializable))?.value, 'old');
  await assert.rejects(rescuer('new').get('k', serializable), { code: 'replaced', message: /authentication failed/ });
});

test('the log of a replaced cluster ends after its last write, and the archiver then learns the cause', async (t) => {
  const { client, mark } = await startFenced(t);
  const open = await client.log(2);
  await mark();
  const { applied } = await client.status();
  // The leader may still append a sample of its clock.
  for (const { chunks } of [open, await client.log(2)])
    assert.ok((await Array.fromAsync(readLogChunks(chunks))).flat().at(-1)!.index >= applied!);
  const problem = Promise.withResolvers<string | null>();
  const stop = new AbortController();
  const archiving = archiveLog({
    client,
    destination: new DirectoryDestination(createTestDirectory(t)),
    readKeys: async () => [],
    takeBackup: () => new Promise(() => {}),
    onMessage: () => {},
    onProblem: (task, text) => task === 'log' && problem.resolve(text),
    signal: stop.signal,
  });
  assert.match(String(await problem.promise), REPLACED.message);
  stop.abort();
  await archiving;
});

test('a lagging member refuses a read that arrived before the mark did, and ends its watches', async (t) => {
  const { leader, follower, network } = await startWithFollower(t);
  const change = (change: ReplicationChange) =>
    leader.propose({ kind: 'Replicate', change, wallMs: 0 }, { ...LONG_TIMEOUT, proposer: BY_MEMBER });
  await follower.member.readBarrier(LONG_TIMEOUT);
  const watch = await follower.member.watch({ key: KEY, rangeEnd: null, startRevision: 0, returnPrevious: false });
  network.links.set(follower.id, 'Lagging');
  await change({ kind: 'Fence', cluster: etcdClusterId(leader.position()), successor: SUCCESSOR, attempt: 1 });
  await change({ kind: 'TrustProcess', epoch: 1, process: replacementNote(SUCCESSOR, 1) });
  const reading = follower.member.leases({ ...LONG_TIMEOUT, consistency: 'linearizable' });
  network.heal();
  await assert.rejects(reading, REPLACED);
  await assert.rejects(async () => nextBatch(watch), REPLACED);
});

test('an approved failback is a mark, which a repeated command keeps', async (t) => {
  const { client, mark } = await startFenced(t);
  const fenced = await client.followed();
  await approveFailback(client, fenced, fenced.replication!.epoch);
  const approved = await client.followed();
  await assert.rejects(client.get('k'), REPLACED);
  await mark();
  assert.deepEqual(await client.followed(), approved);
});

for (const note of ['mark', 'approval']) {
  test(`an old ${note} does not apply to the fence of a later switchover`, async (t) => {
    const { client, fence, mark } = await startFenced(t);
    const fenced = await client.followed();
    await (note === 'mark' ? mark() : approveFailback(client, fenced, fenced.replication!.epoch));
    await client.followCluster({ source: null, revision: null });
    await client.put('k', 'new');
    await fence(4);
    assert.equal((await client.get('k'))?.value, 'new');
  });
}
