/** Has a store follow another one over its own APIs, without Raft in between. */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createClient } from '../client/index.ts';
import { startTestApi } from '../node/api/testing/start-test-api.ts';
import { startTestEtcd } from '../node/etcd/testing/start-test-etcd.ts';
import { RequestError } from '../node/server/request-error.ts';
import { until } from '../test/harness/until.ts';
import { type FollowOptions, follow } from './follow.ts';
import { byFollowing } from './freezers.ts';
import { Source } from './source.ts';

const STANDBY = '00000000000000c2';

async function setUp(t: TestContext) {
  const there = await startTestEtcd(t, {}, {}, async ({ headers }) => {
    if (headers.authorization !== 'Bearer secret') throw new RequestError('unauthenticated', 'only administrators');
  });
  const here = await startTestApi(t);
  const position = here.member.position.bind(here.member);
  here.member.position = () => ({ ...position(), clusterId: STANDBY });
  const directory = await mkdtemp(join(tmpdir(), 'quorate-follow-'));
  t.after(() => rm(directory, { recursive: true }));
  const source = new Source({
    endpoints: [there.url],
    credentials: async () => ({ tls: {}, adminToken: 'secret' }),
    user: null,
  });
  t.after(() => source.close());
  const [theirs, ours] = [there, here].map(({ url }) => createClient({ endpoints: [url] })) as [Client, Client];
  const news: string[] = [];
  const run = (more: Partial<FollowOptions> = {}) =>
    follow({
      source,
      cluster: ours,
      directory,
      takeOver: { freezer: byFollowing(theirs, STANDBY) },
      news: (text) => void news.push(text),
      onProgress: () => undefined,
      signal: new AbortController().signal,
      ...more,
    });
  return { there: there.member, here: here.member, theirs, ours, directory, news, run };
}

type Client = ReturnType<typeof createClient>;

/** Runs until the two are at the same revision, then ends as by Ctrl-C. */
async function followUntilSame({ there, here, run }: Awaited<ReturnType<typeof setUp>>): Promise<void> {
  const ending = new AbortController();
  const following = run({ takeOver: null, signal: ending.signal });
  await until('the follower to catch up', () => here.store.revision >= there.store.revision);
  ending.abort();
  assert.equal(await following, null);
}

test('a store is copied with its history since the last compaction, its leases and users, and taken over from', async (t) => {
  const world = await setUp(t);
  const { there, here, theirs, ours, directory, run } = world;
  const lease = await theirs.grantLease(60);
  await theirs.grantLease(600);
  for (const key of ['a', 'b', 'c', 'a', 'b', 'a']) await theirs.put(key, 'x'.repeat(2000));
  await theirs.put('leased', 'x', { lease: lease.id });
  await theirs.delete('c');
  const compacted = there.store.revision;
  await theirs.compact(compacted);
  while (await there.store.compactStep(100));
  await theirs.put('a', 'later');
  await there.propose({ kind: 'ChangeAuth', change: { kind: 'AddRole', name: 'r' } }, { timeoutMs: 1000 });

  const switched = await run();
  assert.equal(switched?.revision, there.store.revision);
  for (let revision = compacted; revision <= there.store.revision; revision += 1) {
    assert.equal((await here.store.hash(revision)).hash, (await there.store.hash(revision)).hash);
  }
  assert.equal(here.store.compactedRevision, compacted);
  assert.deepEqual(new Set([...here.store.leases()].map(({ ttlSeconds }) => ttlSeconds)), new Set([60, 600]));
  assert.deepEqual(here.store.auth.roles, there.store.auth.roles);
  await assert.rejects(theirs.put('a', 'stale'), { code: 'follower' });
  assert.equal((await ours.put('a', 'on')).revision, there.store.revision + 1);
  assert.deepEqual(await readdir(directory), []);
  await assert.rejects(run(), /only one in which nothing was ever written can begin to follow/);
});

test('who follows while another has the cluster take over is told that there is nothing left to do', async (t) => {
  const { there, here, theirs, ours, run } = await setUp(t);
  await theirs.put('a', '1');
  const following = assert.rejects(run({ takeOver: null }), /does not follow this source any more/);
  await until('the follower to catch up', () => here.store.revision >= there.store.revision);
  await ours.followCluster({ source: null, revision: here.store.revision });
  await theirs.put('a', '2');
  await following;
});

test('it goes on where it was ended, even where the source has compacted what came next', async (t) => {
  const world = await setUp(t);
  const { there, here, theirs, news, run } = world;
  for (const key of ['stays', 'goes', 'comes back', 'changes']) await theirs.put(key, '1');
  await followUntilSame(world);
  await theirs.put('stays', '2');
  await followUntilSame(world);
  assert.equal(news.filter((text) => /copying/.test(text)).length, 0);

  await theirs.delete('goes');
  await theirs.delete('comes back');
  await theirs.put('comes back', '2');
  for (const value of ['2', '3', '4']) await theirs.put('changes', value);
  await theirs.compact(there.store.revision);
  while (await there.store.compactStep(100));
  await theirs.put('late', '1');
  await run();
  assert.match(news.join('\n'), /the source has compacted revision \d+: copying what has changed since/);
  assert.equal((await here.store.hash(0)).hash, (await there.store.hash(0)).hash);
});
