// @test {"releaseOnly": true}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { acquireLock, createClient, QuorateError } from '../../client/index.ts';
import { waitMs } from '../../client/wait.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { run, start } from './testing/program.ts';

test('one client writes, reads and holds a lock through a rolling restart, a switchover, a failback and a failover', async () => {
  await using ends = new AsyncDisposableStack();
  const [east, west] = await Promise.all([LocalCluster.form(3), LocalCluster.form(1)]);
  for (const cluster of [east, west]) ends.defer(() => cluster.remove());
  const follow = (source: LocalCluster, standby: LocalCluster, ...flags: string[]) => [
    ...['follow', source.urls.join(), `--endpoints=${standby.urls.join()}`],
    ...flags,
  ];
  const succeed = async (args: string[]) => {
    const ended = await run(args);
    assert.equal(ended.code, 0, ended.stderr);
    return ended;
  };
  let follower = ends.use(start(follow(east, west)));
  await follower.printed('following from revision');

  const client = createClient({ endpoints: [...west.urls, ...east.urls], timeoutMs: 60_000 });
  const lock = await acquireLock(client, 'lock', { ttlSeconds: 120 });
  let writes = 0;
  const writeAndRead = async (): Promise<void> => {
    const key = `k/${++writes}`;
    const isAcknowledged = await client.put(key, 'x').then(
      () => true,
      // A write that is in doubt at a promotion cannot be retried.
      (error: unknown) =>
        error instanceof QuorateError && error.status === 409 && error.code === 'outcome_unknown'
          ? false
          : Promise.reject(error),
    );
    const version = (await client.get(key))?.version ?? 0;
    assert.ok(version === 1 || (version === 0 && !isAcknowledged), `${key} has version ${version}`);
    if (version === 0) await client.put(key, 'x');
  };
  const underLoad = async (step: () => Promise<unknown>): Promise<void> => {
    let isDone = false;
    const load = async (): Promise<void> => {
      while (!isDone) await writeAndRead().then(() => waitMs(100));
    };
    await Promise.all([load(), step().finally(() => (isDone = true))]);
    await writeAndRead();
    assert.equal(await client.count({ prefix: 'k/' }), writes);
    await client.keepAlive((await client.leases())[0]!.id);
    lock.lost.throwIfAborted();
  };

  await underLoad(async () => {
    for (const member of [...east.members]) {
      await east.stop(member);
      east.restart(member);
      await until('the member', async () => (await east.client([member]).readiness()).ready, { retryOnError: true });
    }
  });
  follower.child.kill('SIGTERM');
  await follower.ended;
  await underLoad(() => succeed(follow(east, west, '--switchover')));
  await underLoad(() => succeed(follow(west, east, '--switchover')));

  follower = ends.use(start(follow(east, west)));
  await follower.printed('following from revision');
  const { revision } = await client.followed();
  await until('the standby to catch up', async () => (await west.client().followed()).revision === revision);
  const get = ['get', 'k/1', `--endpoints=${client.endpoints.join()}`, '--timeout=60s'];
  assert.equal((await succeed(get)).stderr, '');
  for (const member of east.members) await east.kill(member);
  assert.match((await succeed(get)).stderr, /reading from .* a standby/);
  await underLoad(() => succeed(['follow', '--failover', '--yes', `--endpoints=${west.urls.join()}`]));
  await follower.printed('waiting for the source');
  for (const member of [...east.members]) east.restart(member);
  assert.equal((await follower.ended).code, 0);
  await assert.rejects(east.client().put('k/0', 'lost'), { code: 'replaced' });
  await underLoad(async () => {
    await west.stop(west.members[0]!);
    west.restart(west.members[0]!);
  });
  await lock.unlock();
});
