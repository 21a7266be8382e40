// @test {"releaseOnly": true}

/** A standby that a release has created keeps working through the upgrade, with either version of `quorate follow`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClient } from '../../client/index.ts';
import { INCREMENT_FORMAT } from '../../node/formats/data-formats.ts';
import { lastRelease, releases } from '../../tools/release/releases.ts';
import { Program, run, start } from '../cli/testing/program.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { programOf, releasedTree } from './released-tree.ts';
import { assertHasKeys, writeData } from './sample-data.ts';
import { administrator, assertHasUsers, enableUsers, ROOT } from './sample-users.ts';

test(`a standby of ${lastRelease.version} is upgraded, and takes over from a source of that release`, async (t) => {
  const released = programOf(await releasedTree(lastRelease));
  const [source, standby] = await Promise.all([LocalCluster.form(1, [], released), LocalCluster.form(1, [], released)]);
  t.after(() => Promise.all([source.remove(), standby.remove()]));
  const member = standby.members[0]!;
  const args = ['follow', source.members[0]!.url, `--endpoints=${member.url}`];
  const replicate = async (key: string, follower: Program): Promise<void> => {
    await using _running = follower;
    await source.client().put(key, 'x');
    // A standby refuses reads until its first copy is complete.
    await until(`${key} to arrive`, () => standby.client(undefined, { allowStandby: true }).get(key), {
      retryOnError: true,
    });
    await assert.rejects(standby.client().get(key), { code: 'follower', message: /allowStandby/ });
    await source.client().put(key, 'newer');
    const both = () => createClient({ endpoints: [member.url, ...source.urls], timeoutMs: 60_000 });
    assert.equal((await both().get(key))?.value, 'newer');
    assert.ok((await both().txn({ if: [{ key, value: 'newer' }] })).succeeded);
    await both().put(key, 'x');
  };
  await replicate('released follower', new Program(released, args, {}));
  await replicate('new follower', start(args));
  await standby.stop(member);
  standby.restart(member);
  await replicate('released follower, new member', new Program(released, args, {}));

  const switched = await run([...args, '--switchover']);
  assert.equal(switched.code, 0, switched.stderr);
  assert.equal(await standby.client().count(), 3);
  await standby.client().put('promoted', 'x');
  await assert.rejects(source.client().put('stale', 'x'), { code: 'replaced' });
});

test(`switchovers and failbacks work between this tree and ${lastRelease.version}, with either command`, async (t) => {
  const released = programOf(await releasedTree(lastRelease));
  let [primary, standby] = await Promise.all([LocalCluster.form(1, [], released), LocalCluster.form(1)]);
  t.after(() => Promise.all([primary.remove(), standby.remove()]));
  const role = await fetch(`${primary.members[0]!.url}/v3/auth/role/add`, { method: 'POST', body: '{"name":"r"}' });
  assert.equal(role.status, 200);
  // Every step reverses the direction, and each switchover but the first starts with a failback.
  const steps = [
    { command: 'new', compacts: false },
    // Only the approval that the previous step stored, in a member of either release, permits these two failbacks.
    { command: 'new', compacts: true },
    { command: 'new', compacts: true },
    { command: 'released', compacts: true },
    { command: 'released', compacts: false },
    { command: 'new', compacts: false },
    { command: 'released', compacts: false },
  ];
  for (const [step, { command, compacts }] of steps.entries()) {
    const { revision } = await primary.client().put('step', String(step));
    if (compacts) await primary.client().compact(revision);
    const args = ['follow', primary.members[0]!.url, `--endpoints=${standby.members[0]!.url}`, '--switchover'];
    await using switching = command === 'new' ? start(args) : new Program(released, args, {});
    const { code, stderr } = await switching.ended;
    assert.equal(code, 0, `step ${step}: ${stderr}`);
    assert.equal((await standby.client().get('step'))?.value, String(step));
    await assert.rejects(primary.client().put('stale', 'x'), { code: 'replaced' });
    await assert.rejects(primary.client().get('step'), { code: 'replaced' });
    [primary, standby] = [standby, primary];
  }
});

test('after an increment, a switchover still returns the keys, leases and users to an older release', async (t) => {
  const release = releases.findLast(({ newestFormat }) => newestFormat < INCREMENT_FORMAT)!;
  const released = programOf(await releasedTree(release));
  const [source, standby] = await Promise.all([LocalCluster.form(1), LocalCluster.form(1, [], released)]);
  t.after(() => Promise.all([source.remove(), standby.remove()]));
  const kept = await writeData(source.client());
  await source.client().increment('visits', 1, { ttlSeconds: 600 });
  const { lease } = (await source.client().get('visits'))!;
  await enableUsers(source.urls[0]!);

  const logins = ['--source-user', '--user'].map((flag) => `${flag}=${ROOT.name}:${ROOT.password}`);
  const switched = await run(['follow', source.urls[0]!, `--endpoints=${standby.urls[0]}`, '--switchover', ...logins]);
  assert.equal(switched.code, 0, switched.stderr);
  await standby.stop(standby.members[0]!);
  standby.restart(standby.members[0]!, released);
  await standby.settled();

  const client = administrator(standby.urls);
  await assertHasKeys(client, kept);
  await assertHasUsers(standby.urls[0]!);
  assert.equal((await client.get('visits'))?.value, '1');
  assert.deepEqual((await client.lease(lease!, { keys: true })).keys, ['visits']);
  await client.put('promoted', 'x');
});
