// @test {"suite": "core"}

/** Scripted incidents on the simulated clusters, without random faults. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { followedToJson } from '../../node/http-api/json/replication-json.ts';
import { del, put } from '../../node/store/testing/store-under-test.ts';
import { drainMicrotasks, synchronously } from '../simulation/scheduler.ts';
import { Commands, type Run } from './commands.ts';
import { Invariants } from './invariants.ts';
import { type Backup, Site } from './site.ts';
import { World } from './world.ts';

const RECENT_REVISIONS = 6;

class Scene {
  readonly world = new World('scenario');
  readonly a: Site;
  readonly b = new Site(this.world, 'B', 'bbbbbbbb00000002', 'Quorate');
  readonly second = new Site(this.world, 'D', 'dddddddd00000004', 'Quorate');
  readonly invariants: Invariants;
  readonly unrelated: Site;
  readonly commands: Commands;

  constructor(kind: Site['kind']) {
    this.a = new Site(this.world, 'A', 'aaaaaaaa00000001', kind);
    this.unrelated = new Site(this.world, 'C', 'cccccccc00000003', kind);
    this.invariants = new Invariants(this.world, [this.a, this.b], this.second, this.unrelated);
    this.commands = new Commands(this.world, this.invariants, { requestBytes: 100, recentRevisions: RECENT_REVISIONS });
  }

  get output(): string {
    return this.world.trace.join('\n');
  }

  /** Replaces A with B. */
  async promote(by: 'switchover' | 'failover'): Promise<void> {
    const { a, b, commands } = this;
    const run = by === 'failover' ? commands.failOver(a, b, false) : commands.follow(a, b, 'Switch');
    assert.equal(await this.errorOf(run), 'none');
  }

  /** Rolls back the replaced A, which removes its fence. */
  async rollBack(volumes: Backup): Promise<void> {
    this.invariants.unfenced.add(this.b);
    await this.a.restart(volumes);
  }

  async putAndCompact(site: Site, key: string): Promise<void> {
    await this.put(site, key);
    await site.apply({ kind: 'Compact', revision: site.store.revision });
  }

  async addRole(site: Site, name: string): Promise<void> {
    await site.apply({ kind: 'ChangeAuth', change: { kind: 'AddRole', name } });
  }

  async until(holds: () => boolean): Promise<void> {
    while (!holds()) await this.world.sleep(5);
  }

  async errorOf(run: Run): Promise<string> {
    await this.until(() => run.error !== undefined);
    return run.error ?? 'none';
  }

  async put(site: Site, ...keys: readonly string[]): Promise<void> {
    for (const key of keys) assert.equal((await site.apply(put(key, 'x'))).kind, 'Put');
  }

  /** Follows until the standby has reported that it is in sync, and then stops the follower. */
  async sync(source: Site, standby: Site): Promise<void> {
    const run = this.commands.follow(source, standby, 'Follow');
    await this.until(() => followedToJson(standby.store).replication?.synced?.revision === source.store.revision);
    this.commands.kill(run);
  }
}

function scenario(kind: Site['kind'], script: (scene: Scene) => Promise<void>): Promise<void> {
  return synchronously(() => {
    const scene = new Scene(kind);
    const { world } = scene;
    let isDone = false;
    const run = async (): Promise<void> => {
      for (const site of [scene.a, scene.b, scene.second, scene.unrelated]) await site.bootstrap(site === scene.b);
      await script(scene);
      isDone = true;
    };
    world.spawn(run());
    drainMicrotasks();
    while (!isDone && world.failure === null && world.scheduler.nowMs < 120_000 && world.scheduler.step());
    assert.ok(isDone && world.failure === null, world.trace.join('\n'));
  });
}

const keysOf = (site: Site): string[] => site.now.keys.split('\n').map((line) => line.split('=')[0]!);

test('a standby refuses writes before it has reached its source, and records why it cannot', () =>
  scenario('Etcd', async ({ a, b, commands, world }) => {
    assert.partialDeepStrictEqual(await b.apply(put('early', 'x')), { kind: 'Failed', code: 'follower' });
    a.isUp = false;
    commands.follow(a, b, 'Follow');
    await world.sleep(3000);
    const expected = { state: 'AwaitingSource', complete: false, problem: 'the connection to A broke' };
    assert.partialDeepStrictEqual(followedToJson(b.store).replication, expected);
    assert.equal(world.trace.filter((line) => line.endsWith('; retrying')).length, 1);
  }));

test('a standby refuses the address of another cluster than its source', () =>
  scenario('Etcd', async (scene) => {
    const { a, b, unrelated, commands } = scene;
    await scene.put(a, 'base');
    await scene.sync(a, b);
    const error = await scene.errorOf(commands.follow(unrelated, b, 'Follow'));
    assert.equal(
      error,
      'the cluster follows cluster aaaaaaaa00000001, but the address belongs to cluster cccccccc00000003',
    );
  }));

test('a replaced follower waits while its successor is active, and resumes once that has stopped', () =>
  scenario('Etcd', async (scene) => {
    const { a, b, commands, world } = scene;
    const epoch = (): number => b.store.replication.follower.epoch;
    await scene.put(a, 'base');
    commands.follow(a, b, 'Follow');
    await scene.until(() => b.state === 'Following');
    const second = commands.follow(a, b, 'Follow');
    await world.sleep(50_000);
    assert.equal(epoch(), 2);
    assert.equal(scene.output.match(/p1: another quorate follow is serving/g)?.length, 1);
    commands.kill(second);
    await world.sleep(10_000);
    assert.equal(epoch(), 2);
    await scene.until(() => epoch() === 3);
  }));

test('a switchover does not wait for a follower that has replaced its session', () =>
  scenario('Etcd', async (scene) => {
    const { a, b, commands } = scene;
    await scene.put(a, 'base');
    const switching = commands.follow(a, b, 'Switch');
    await scene.until(() => b.store.replication.follower.epoch === 1);
    commands.follow(a, b, 'Follow');
    assert.equal(await scene.errorOf(switching), 'none');
    assert.ok(b.store.replication.follower.epoch > 2);
  }));

test('a standby of a restored etcd becomes Diverged and keeps its own history', () =>
  scenario('Etcd', async (scene) => {
    const { a, b, commands } = scene;
    await scene.put(a, 'base');
    const backup = await a.backUp();
    await scene.put(a, 'lost/1', 'lost/2');
    await scene.sync(a, b);
    await a.restart(backup);
    await scene.put(a, 'new/1', 'new/2', 'new/3');
    assert.match(await scene.errorOf(commands.follow(a, b, 'Follow')), /has diverged from the source: key "new\/1"/);
    assert.equal(b.state, 'Diverged');
    assert.deepEqual(keysOf(b), ['base', 'lost/1', 'lost/2']);
  }));

for (const bump of [0, 1000]) {
  test(`a standby keeps the writes that a restored and compacted etcd has lost, until the user consents (bump ${bump})`, () =>
    scenario('Etcd', async (scene) => {
      const { a, b, commands, world } = scene;
      await scene.put(a, 'base');
      const backup = await a.backUp();
      await scene.put(a, 'lost');
      await scene.sync(a, b);
      await a.restart(backup, bump);
      await scene.put(a, 'new', 'new', 'new');
      await a.apply({ kind: 'Compact', revision: a.store.revision });
      assert.match(await scene.errorOf(commands.follow(a, b, 'Switch')), /cannot verify.*--allow-recopy/);
      commands.follow(a, b, 'Follow');
      await world.sleep(30_000);
      const waiting = b.store.replication.follower;
      assert.match(waiting.problem!, /--allow-recopy/);
      assert.equal(waiting.epoch, 3, 'the waiting follower starts no further sessions');
      assert.deepEqual([b.state, keysOf(b)], ['Following', ['base', 'lost']]);

      assert.equal(await scene.errorOf(commands.allowRecopy(a, b)), 'none');
      await scene.until(() => followedToJson(b.store).replication?.synced?.revision === a.store.revision);
      assert.deepEqual(keysOf(b), ['base', 'new']);
      assert.equal(b.store.replication.follower.mayRecopy, undefined);
    }));
}

test('a restored etcd that wrote the same key at the same revision again has diverged', () =>
  scenario('Etcd', async (scene) => {
    const { a, b, commands } = scene;
    await scene.put(a, 'base');
    const backup = await a.backUp();
    await scene.put(a, 'lost', 'leader');
    await scene.sync(a, b);
    await a.restart(backup);
    for (const key of ['new', 'leader', 'new']) await a.apply(put(key, 'after the restore'));
    await a.apply({ kind: 'Compact', revision: a.store.revision });
    assert.match(await scene.errorOf(commands.follow(a, b, 'Follow')), /has diverged.*key "leader" differs/);
    assert.deepEqual(keysOf(b), ['base', 'leader', 'lost']);
    assert.match(await scene.errorOf(commands.allowRecopy(a, b)), /replication state is Diverged/);
  }));

test('a restored source that repeats its most recent writes has diverged', () =>
  scenario('Etcd', async (scene) => {
    const { a, b, commands } = scene;
    const repeated = Array.from({ length: RECENT_REVISIONS + 1 }, (_, at) => `script/${at}`);
    const backup = await a.backUp();
    await scene.put(a, 'lost', ...repeated);
    await scene.sync(a, b);
    await a.restart(backup);
    await scene.put(a, 'new', ...repeated, 'new2');
    assert.match(await scene.errorOf(commands.follow(a, b, 'Follow')), /has diverged.*key "new"/);
  }));

test('a restored etcd whose only new writes are deletes has diverged', () =>
  scenario('Etcd', async (scene) => {
    const { a, b, commands } = scene;
    await scene.put(a, 'old', ...Array.from({ length: RECENT_REVISIONS }, () => 'base'));
    const backup = await a.backUp();
    await scene.put(a, 'lost');
    await scene.sync(a, b);
    await a.restart(backup);
    await a.apply(del('old'));
    assert.match(await scene.errorOf(commands.follow(a, b, 'Follow')), /has diverged/);
  }));

for (const verification of ['has not restarted', "still has the standby's newest write"] as const) {
  test(`a standby recovers from a compaction without consent if its source ${verification}`, () =>
    scenario('Etcd', async (scene) => {
      const { a, b } = scene;
      await scene.put(a, 'older', 'newest');
      await scene.sync(a, b);
      await a.apply(del(verification === 'has not restarted' ? 'newest' : 'older'));
      await scene.put(a, 'later');
      await a.apply({ kind: 'Compact', revision: a.store.revision });
      if (verification !== 'has not restarted') await a.restart();
      await scene.sync(a, b);
      assert.equal(b.now.keys, a.now.keys);
    }));
}

test('a standby copies the users of a restored source that has reached the same auth revision', () =>
  scenario('Etcd', async (scene) => {
    const { a, b, commands } = scene;
    const addRole = (name: string) => a.apply({ kind: 'ChangeAuth', change: { kind: 'AddRole', name } });
    await scene.put(a, 'base');
    const backup = await a.backUp();
    await addRole('lost');
    await scene.sync(a, b);
    await a.restart(backup);
    await addRole('new');
    assert.equal(await scene.errorOf(commands.follow(a, b, 'Switch')), 'none');
    assert.equal(b.now.users, 'new');
  }));

test('a failover refuses an interrupted first copy unless the user accepts it', () =>
  scenario('Etcd', async (scene) => {
    const { a, b, commands } = scene;
    await scene.put(a, ...Array.from({ length: 30 }, (_, n) => `k${n}`));
    await a.apply({ kind: 'Compact', revision: a.store.revision });
    const copying = commands.follow(a, b, 'Follow');
    await scene.until(() => b.store.revision > 1);
    commands.kill(copying);
    assert.match(await scene.errorOf(commands.failOver(a, b, false)), /no complete copy.*--accept-incomplete/);
    assert.equal(b.state, 'Copying');
    assert.equal(await scene.errorOf(commands.failOver(a, b, true)), 'none');
    assert.deepEqual([a.isWritable, b.isWritable], [false, true]);
  }));

for (const kind of ['Etcd', 'Quorate'] as const) {
  test(`a failover fences its own source and no other cluster (${kind})`, () =>
    scenario(kind, async (scene) => {
      const { a, b, unrelated, commands } = scene;
      await scene.put(a, 'a');
      await scene.sync(a, b);
      assert.match(
        await scene.errorOf(commands.failOver(unrelated, b, false)),
        /belongs to cluster c.*Nothing was changed/,
      );
      assert.equal(b.state, 'Following');
      unrelated.isUp = false;
      const waiting = commands.failOver(unrelated, b, false);
      await scene.until(() => b.state === 'Promoted');
      unrelated.isUp = true;
      assert.match(await scene.errorOf(waiting), /It was not fenced/);
      assert.equal(await scene.errorOf(commands.failOver(a, b, false)), 'none');
      assert.deepEqual([a.isWritable, b.isWritable, unrelated.isWritable], [false, true, true]);
    }));
}

test('after a failover, the former source follows its successor only if that erases nothing', async () => {
  for (const hasOwnWrite of [true, false]) {
    await scenario('Quorate', async (scene) => {
      const { a, b, commands } = scene;
      await scene.put(a, 'shared', 'deleted later');
      await scene.sync(a, b);
      if (hasOwnWrite) await scene.put(a, 'only-here');
      assert.equal(await scene.errorOf(commands.failOver(a, b, false)), 'none');
      await b.apply(del('deleted later'));
      if (hasOwnWrite) assert.match(await scene.errorOf(commands.follow(b, a, 'Follow')), /would erase writes/);
      else await scene.sync(b, a);
      assert.deepEqual(keysOf(a), hasOwnWrite ? ['deleted later', 'only-here', 'shared'] : ['shared']);
    });
  }
});

test('after repeated failovers, equal revisions do not let a cluster erase its own writes', () =>
  scenario('Quorate', async (scene) => {
    const { a, b, commands } = scene;
    await scene.put(a, 'shared');
    await scene.sync(a, b);
    assert.equal(await scene.errorOf(commands.failOver(a, b, false)), 'none');
    await scene.put(b, 'only-on-b');
    assert.equal(await scene.errorOf(commands.failOver(b, a, false)), 'none');
    await scene.put(a, 'only-on-a');
    assert.equal(await scene.errorOf(commands.failOver(a, b, false)), 'none');
    assert.match(await scene.errorOf(commands.follow(b, a, 'Follow')), /would erase writes/);
  }));

test('a switchover completes while a service keeps following, and resumes if it is killed after fencing', () =>
  scenario('Etcd', async (scene) => {
    const { a, b, commands } = scene;
    await scene.put(a, 'a');
    const service = commands.follow(a, b, 'Follow');
    await scene.until(() => b.state === 'Following');
    const first = commands.follow(a, b, 'Switch');
    await scene.until(() => !a.isWritable);
    commands.kill(first);
    assert.equal(await scene.errorOf(commands.follow(a, b, 'Switch')), 'none');
    assert.match(await scene.errorOf(service), /has been promoted/);
  }));

for (const when of ['before', 'during']) {
  test(`a switchover takes the new TTL of a lease that was granted again ${when} it`, () =>
    scenario('Etcd', async (scene) => {
      const { a, b, commands } = scene;
      const grantAgain = async (ttlSeconds: number): Promise<void> => {
        await a.apply({ kind: 'LeaseRevoke', id: 7n });
        await a.apply({ kind: 'LeaseGrant', id: 7n, ttlSeconds });
      };
      await scene.put(a, 'base');
      await grantAgain(5);
      await scene.sync(a, b);
      if (when === 'before') await grantAgain(600);
      const run = commands.follow(a, b, 'Switch');
      if (when === 'during') {
        // This stands for a grant just before the fence, after the last periodic sync.
        await scene.until(() => a.alarms.size > 0);
        await grantAgain(600);
      }
      assert.equal(await scene.errorOf(run), 'none');
      assert.equal(b.store.lease(7n)?.ttlSeconds, 600);
    }));
}

test('a standby applies a delete that etcd compacts between the copy and the start of the watch', () =>
  scenario('Etcd', async (scene) => {
    const { a, b, commands, world } = scene;
    await scene.put(a, 'deleted', 'kept');
    commands.follow(a, b, 'Follow');
    await scene.until(() => b.store.revision === a.store.revision);
    await a.apply(del('deleted'));
    await a.apply({ kind: 'Compact', revision: a.store.revision });
    await scene.put(a, 'later');
    await scene.until(() => followedToJson(b.store).replication?.synced?.revision === a.store.revision);
    assert.deepEqual(keysOf(b), ['kept', 'later']);
    assert.match(world.trace.join('\n'), /following from revision 3\n.*has compacted revision 3; retrying/);
  }));

/** Leaves the source with a lifted fence whose attempt number is several sessions ahead of the standby. */
async function rollBackStandbyAfterAbortedSwitchovers(scene: Scene): Promise<void> {
  const { a, b, commands } = scene;
  await scene.put(a, 'base');
  await scene.sync(a, b);
  const volumes = await b.backUp();
  for (const name of ['first', 'second', 'third']) {
    const run = commands.follow(a, b, 'Switch');
    const syncTime = () => followedToJson(b.store).replication?.synced?.time;
    const before = syncTime();
    await scene.until(() => syncTime() !== before);
    await a.apply({ kind: 'ChangeAuth', change: { kind: 'AddRole', name } });
    assert.match(await scene.errorOf(run), /users or roles changed during the switchover/);
  }
  await b.restart(volumes);
}

test('a switchover completes after the standby was rolled back to before aborted switchovers', () =>
  scenario('Quorate', async (scene) => {
    const { a, b, commands } = scene;
    await rollBackStandbyAfterAbortedSwitchovers(scene);
    assert.equal(await scene.errorOf(commands.follow(a, b, 'Switch')), 'none');
    assert.deepEqual([a.isWritable, b.isWritable], [false, true]);
  }));

test('a failover fences the source after the standby was rolled back to before aborted switchovers', () =>
  scenario('Quorate', async (scene) => {
    await rollBackStandbyAfterAbortedSwitchovers(scene);
    await scene.promote('failover');
    assert.deepEqual([scene.a.state, scene.b.state], ['Fenced', 'Promoted']);
  }));

test('a repeated failover does not fence a former source that a later failover has promoted', () =>
  scenario('Quorate', async (scene) => {
    const { a, b, commands } = scene;
    await scene.put(a, 'base');
    await scene.sync(a, b);
    await scene.promote('failover');
    b.isUp = false;
    const later = commands.failOver(b, a, false);
    await scene.until(() => a.isWritable);
    commands.kill(later);
    b.isUp = true;
    assert.match(await scene.errorOf(commands.failOver(a, b, false)), /promoted again by a later failover/);
    assert.ok(a.isWritable);
  }));

test('the last of three alternating failovers wins, although a rollback has reset its attempt numbers', () =>
  scenario('Quorate', async (scene) => {
    const { a, b, commands } = scene;
    await rollBackStandbyAfterAbortedSwitchovers(scene);
    await scene.promote('failover');
    assert.equal(await scene.errorOf(commands.failOver(b, a, false)), 'none');
    const last = commands.failOver(a, b, false);
    await scene.until(() => b.isWritable);
    commands.kill(last);
    assert.match(await scene.errorOf(commands.failOver(b, a, false)), /promoted again by a later failover/);
    await scene.promote('failover');
    assert.deepEqual([a.state, b.state], ['Fenced', 'Promoted']);
  }));

test('a failover recommends a switchover if the source responds, and counts the revisions that it lost', () =>
  scenario('Quorate', async (scene) => {
    await scene.put(scene.a, 'base');
    await scene.sync(scene.a, scene.b);
    await scene.put(scene.a, 'lost/1', 'lost/2');
    await scene.promote('failover');
    assert.match(
      scene.output,
      /still responds: it is at revision 4, and the standby is at 2.*--switchover.*\n.*Promote the/,
    );
    assert.match(scene.output, /\. 2 of its revisions are not in this cluster/);
  }));

for (const by of ['switchover', 'failover'] as const) {
  /** Leaves A writable at the revision of the promotion, with a write that B never received. */
  const forkAtEqualRevisions = async (scene: Scene): Promise<void> => {
    const { a, b } = scene;
    await scene.put(a, 'counter');
    const volumes = await a.backUp();
    await scene.put(a, 'counter');
    await scene.sync(a, b);
    await scene.promote(by);
    await scene.rollBack(volumes);
    await scene.put(a, 'order');
  };

  test(`a failback refuses other writes at the revision of a ${by}, even with consent`, () =>
    scenario('Quorate', async (scene) => {
      const { a, b, commands } = scene;
      await forkAtEqualRevisions(scene);
      await scene.promote('failover');
      assert.match(scene.output, /It was restored or rolled back/);
      await scene.errorOf(commands.allowRecopy(b, a));
      assert.match(await scene.errorOf(commands.follow(b, a, 'Follow')), /key "counter" differs.*would erase writes/);
      assert.deepEqual(keysOf(a), ['counter', 'order']);
    }));

  test(`a failback waits for consent if it cannot compare the keys of a ${by}`, () =>
    scenario('Quorate', async (scene) => {
      const { a, b, commands, world } = scene;
      await forkAtEqualRevisions(scene);
      await scene.putAndCompact(b, 'counter');
      await scene.promote('failover');
      assert.match(scene.output, /It may have writes that are not in this cluster/);
      commands.follow(b, a, 'Follow');
      await world.sleep(30_000);
      assert.match(a.store.replication.follower.problem!, /former primary.*--allow-recopy/);
      assert.deepEqual([a.state, keysOf(a)], ['Fenced', ['counter', 'order']]);
      assert.equal(await scene.errorOf(commands.allowRecopy(b, a)), 'none');
      await scene.until(() => a.now.keys === b.now.keys);
    }));

  test(`a failback long after a ${by} needs no consent`, () =>
    scenario('Quorate', async (scene) => {
      const { a, b } = scene;
      await scene.put(a, 'counter');
      await scene.addRole(a, 'old');
      await scene.sync(a, b);
      await scene.promote(by);
      await scene.putAndCompact(b, 'counter');
      await scene.addRole(b, 'new');
      for (const site of [a, b]) await site.restart();
      await scene.sync(b, a);
    }));
}

test('a failback does not take an equal last write for an equal history', () =>
  scenario('Quorate', async (scene) => {
    const { a, b, commands } = scene;
    await scene.put(a, 'counter');
    const volumes = await a.backUp();
    await scene.put(a, 'counter', 'leader');
    await scene.promote('switchover');
    await scene.putAndCompact(b, 'counter');
    await scene.rollBack(volumes);
    await scene.put(a, 'order', 'leader');
    await scene.promote('failover');
    assert.match(await scene.errorOf(commands.follow(b, a, 'Switch')), /cannot verify.*--allow-recopy/);
    assert.deepEqual(keysOf(a), ['counter', 'leader', 'order']);
  }));

test('a failback with consent keeps the keys if its copy reveals another history', () =>
  scenario('Quorate', async (scene) => {
    const { a, b, commands } = scene;
    await scene.put(a, 'counter');
    const volumes = await a.backUp();
    await scene.put(a, 'counter');
    await scene.promote('switchover');
    await scene.putAndCompact(b, 'other');
    await scene.put(b, 'counter');
    await scene.rollBack(volumes);
    await scene.put(a, 'order');
    await scene.promote('failover');
    assert.equal(await scene.errorOf(commands.allowRecopy(b, a)), 'none');
    assert.match(await scene.errorOf(commands.follow(b, a, 'Follow')), /has diverged.*"counter".*One of the two/);
    assert.deepEqual([a.state, keysOf(a)], ['Diverged', ['counter', 'order']]);
  }));

test('a failback does not take equal auth revisions for equal users', () =>
  scenario('Quorate', async (scene) => {
    const { a, b, commands } = scene;
    await scene.put(a, 'base');
    const volumes = await a.backUp();
    await scene.addRole(a, 'replicated');
    await scene.promote('switchover');
    await scene.rollBack(volumes);
    await scene.addRole(a, 'only-here');
    await scene.promote('failover');
    assert.match(await scene.errorOf(commands.follow(b, a, 'Switch')), /users or roles differ.*--allow-recopy/);
    b.isAdminTokenKnown = false;
    assert.match(await scene.errorOf(commands.follow(b, a, 'Switch')), /cannot verify.*--source-token-file/);
    assert.deepEqual([a.state, a.now.users], ['Fenced', 'only-here']);
  }));

test('a late failback needs no consent if it is killed after any of its first changes', async () => {
  for (const changes of [1, 2, 3]) {
    await scenario('Quorate', async (scene) => {
      const { a, b, commands, world } = scene;
      await scene.put(a, 'counter');
      await scene.promote('switchover');
      await scene.putAndCompact(b, 'counter');
      const lastIndex = a.store.appliedIndex + changes;
      const first = commands.follow(b, a, 'Follow');
      while (a.store.appliedIndex < lastIndex) await world.sleep(1);
      commands.kill(first);
      assert.equal(await scene.errorOf(commands.follow(b, a, 'Switch')), 'none');
    });
  }
});

for (const kind of ['Etcd', 'Quorate'] as const) {
  for (const when of ['before', 'after']) {
    test(`a second standby that starts ${when} a switchover reports that its source is outdated (${kind})`, () =>
      scenario(kind, async (scene) => {
        const { a, second, commands, world } = scene;
        await scene.put(a, 'base');
        if (when === 'before') await scene.sync(a, second);
        await scene.promote('switchover');
        const run = commands.follow(a, second, 'Follow');
        if (kind === 'Quorate' && when === 'after') {
          assert.match(await scene.errorOf(run), /replaced by cluster bbbbbbbb00000002/);
          return assert.equal(second.state, 'Primary');
        }
        await world.sleep(40_000);
        const { state, synced, problem } = followedToJson(second.store).replication!;
        assert.deepEqual([state, synced !== undefined], ['Following', when === 'before']);
        assert.ok(second.lagMs >= 40_000);
        assert.match(problem!, kind === 'Etcd' ? /CORRUPT alarm/ : /replaced by cluster bbbbbbbb00000002/);
      }));
  }
}

for (const mode of ['Switch', 'Follow'] as const) {
  test(`after a switchover was killed at the promotion, a command in mode ${mode} marks the source and approves its failback`, () =>
    scenario('Quorate', async (scene) => {
      const { a, b, commands } = scene;
      await scene.put(a, 'counter');
      const killed = commands.follow(a, b, 'Switch');
      await scene.until(() => b.isWritable);
      commands.kill(killed);
      assert.ok(!a.isReplaced);
      assert.match(
        await scene.errorOf(commands.follow(a, b, mode)),
        mode === 'Switch' ? /^none$/ : /remove the service/,
      );
      assert.ok(a.isReplaced);
      await scene.putAndCompact(b, 'counter');
      await scene.sync(b, a);
      assert.ok(!a.isReplaced);
    }));
}

test('a switchover does not report success for a failover that was killed after its fence, and lost a write', () =>
  scenario('Quorate', async (scene) => {
    const { a, b, commands } = scene;
    await scene.put(a, 'shared');
    await scene.sync(a, b);
    await scene.put(a, 'lost');
    const killed = commands.failOver(a, b, false);
    await scene.until(() => !a.isWritable);
    commands.kill(killed);
    assert.ok(!a.isReplaced);
    assert.match(await scene.errorOf(commands.follow(a, b, 'Switch')), /has been promoted/);
    assert.ok(a.isReplaced);
  }));

test('a switchover that cannot mark its source says so, and a second run completes it', () =>
  scenario('Quorate', async (scene) => {
    const { a, b, commands } = scene;
    await scene.put(a, 'base');
    const run = commands.follow(a, b, 'Switch');
    await scene.until(() => b.isWritable);
    a.isUp = false;
    assert.match(
      await scene.errorOf(run),
      /was promoted and accepts writes.*could not be marked.*run this command again/,
    );
    a.isUp = true;
    await scene.promote('switchover');
    assert.ok(a.isReplaced);
  }));

test('a switchover with stopped writers fences and marks a Quorate source, which can then fail back', () =>
  scenario('Quorate', async (scene) => {
    const { a, b, commands } = scene;
    await scene.put(a, 'base');
    scene.invariants.unfenced.add(b);
    assert.equal(await scene.errorOf(commands.follow(a, b, 'SwitchFrozen')), 'none');
    assert.deepEqual([a.isWritable, a.isReplaced, b.isWritable], [false, true, true]);
    assert.equal(await scene.errorOf(commands.follow(b, a, 'Switch')), 'none');
  }));

test("a switchover with stopped writers succeeds without the source's admin token, and a failover fences it later", () =>
  scenario('Quorate', async (scene) => {
    const { a, b, commands } = scene;
    await scene.put(a, 'base');
    scene.invariants.unfenced.add(b);
    a.isAdminTokenKnown = false;
    assert.equal(await scene.errorOf(commands.follow(a, b, 'SwitchFrozen')), 'none');
    assert.deepEqual([a.isWritable, b.isWritable], [true, true]);
    a.isAdminTokenKnown = true;
    assert.equal(await scene.errorOf(commands.failOver(a, b, false)), 'none');
    assert.ok(a.isReplaced);
  }));

test('a switchover with stopped writers marks a source that an earlier attempt has fenced', () =>
  scenario('Quorate', async (scene) => {
    const { a, b, commands } = scene;
    await scene.put(a, 'base');
    const killed = commands.follow(a, b, 'Switch');
    await scene.until(() => !a.isWritable);
    commands.kill(killed);
    assert.equal(await scene.errorOf(commands.follow(a, b, 'SwitchFrozen')), 'none');
    assert.ok(a.isReplaced);
  }));

test('idle clusters without metrics switch back and forth, and no old approval marks one too early', () =>
  scenario('Quorate', async (scene) => {
    const { a, b, commands } = scene;
    a.hasMetrics = false;
    b.hasMetrics = false;
    await scene.put(a, 'base');
    for (const [from, to] of [
      [a, b],
      [b, a],
      [a, b],
      [b, a],
    ] as const)
      assert.equal(await scene.errorOf(commands.follow(from, to, 'Switch')), 'none');
  }));

test('after a failback, a standby recovers from a compaction without consent if its source has not restarted', () =>
  scenario('Quorate', async (scene) => {
    const { a, b } = scene;
    await scene.put(a, 'base');
    await scene.promote('switchover');
    await scene.put(b, 'newest');
    await scene.sync(b, a);
    await b.apply(del('newest'));
    await scene.putAndCompact(b, 'later');
    await scene.sync(b, a);
    assert.equal(a.now.keys, b.now.keys);
  }));

test('a second standby follows its source across the revision gap of a failover', () =>
  scenario('Quorate', async (scene) => {
    const { a, b, second, commands, world } = scene;
    await scene.put(a, 'base');
    commands.follow(a, second, 'Follow');
    await scene.promote('switchover');
    assert.equal(await scene.errorOf(commands.failOver(b, a, false)), 'none');
    await world.sleep(20_000);
    await scene.put(a, 'later');
    await scene.until(() => followedToJson(second.store).replication?.synced?.revision === a.store.revision);
    assert.equal(second.now.keys, a.now.keys);
  }));

test('a standby of a standby inherits its lag, and recovers with it', () =>
  scenario('Quorate', async (scene) => {
    const { a, b, second, commands, world } = scene;
    await scene.put(a, 'base');
    commands.follow(a, second, 'Follow');
    await scene.promote('switchover');
    await scene.sync(b, a);
    await scene.put(b, 'later');
    await world.sleep(70_000);
    assert.equal(second.lagMs, a.lagMs);
    assert.match(second.store.replication.follower.problem!, /is a standby of cluster b.*not in sync/);
    commands.follow(b, a, 'Follow');
    await scene.until(() => second.lagMs < 10_000);
    assert.deepEqual([keysOf(second), second.store.replication.follower.problem], [['base', 'later'], null]);
  }));

/** Fails over to B beside a running follower, which alone knows A's address. Returns that follower. */
async function failOverBesideFollower(scene: Scene, isSourceUp: boolean): Promise<Run> {
  const { a, b, commands, world } = scene;
  await scene.put(a, 'base');
  const follower = commands.follow(a, b, 'Follow');
  await scene.until(() => b.state === 'Following');
  a.isUp = isSourceUp;
  assert.equal(await scene.errorOf(commands.promote(a, b)), 'none');
  await world.sleep(25_000);
  return follower;
}

for (const kind of ['Quorate', 'Etcd'] as const) {
  test(`after a failover, a running follower fences its source when it returns (${kind})`, () =>
    scenario(kind, async (scene) => {
      const { a, b, commands } = scene;
      const follower = await failOverBesideFollower(scene, false);
      await scene.put(a, 'lost');
      a.isUp = true;
      assert.equal(await scene.errorOf(follower), 'none');
      assert.deepEqual([a.isWritable, a.isReplaced], [false, kind === 'Quorate']);
      assert.match(scene.output, /1 of its revisions are not in this cluster/);
      if (kind === 'Quorate') assert.equal(await scene.errorOf(commands.follow(a, b, 'Follow')), 'none', 'a restart');
    }));
}

for (const [beforeMs, afterMs, isFenced] of [
  [60_000, 3000, true],
  [0, 60_000, true],
  [0, 15_000, false],
] as const) {
  const outage = `from ${beforeMs} ms before a failover until ${afterMs} ms after it`;
  test(`a source that responds without a quorum ${outage} is ${isFenced ? 'fenced' : 'left alone'}`, () =>
    scenario('Quorate', async (scene) => {
      const { a, b, commands, world } = scene;
      await scene.put(a, 'base');
      const follower = commands.follow(a, b, 'Follow');
      await scene.until(() => b.state === 'Following');
      a.hasQuorum = false;
      await world.sleep(beforeMs);
      assert.equal(await scene.errorOf(commands.promote(a, b)), 'none');
      await world.sleep(afterMs);
      a.hasQuorum = true;
      assert.match(await scene.errorOf(follower), isFenced ? /^none$/ : /has been promoted.*--failover/);
      assert.equal(a.isWritable, !isFenced);
    }));
}

test('promoting a copy leaves the source alone, also if a restarted follower later cannot reach it', () =>
  scenario('Quorate', async (scene) => {
    const { a, b, commands, world } = scene;
    assert.match(await scene.errorOf(await failOverBesideFollower(scene, true)), /has been promoted.*--failover/);
    a.isUp = false;
    const restarted = commands.follow(a, b, 'Follow');
    await world.sleep(5000);
    a.isUp = true;
    assert.match(await scene.errorOf(restarted), /has been promoted.*--failover/);
    assert.ok(a.isWritable);
  }));

test('a follower that is stopped before its source returns names the command that fences it', () =>
  scenario('Quorate', async (scene) => {
    const follower = await failOverBesideFollower(scene, false);
    follower.process.interruption.abort();
    assert.match(await scene.errorOf(follower), /was not fenced.*--failover/);
  }));

test('a follower that was cut off during a failback neither fences the new primary nor follows it', () =>
  scenario('Quorate', async (scene) => {
    const { a, b, commands } = scene;
    const follower = await failOverBesideFollower(scene, false);
    follower.process.unreachable.add(a);
    a.isUp = true;
    await scene.promote('failover');
    assert.equal(await scene.errorOf(commands.follow(b, a, 'Switch')), 'none');
    follower.process.unreachable.clear();
    assert.match(await scene.errorOf(follower), /was therefore not fenced/);
    assert.deepEqual([a.state, b.state], ['Promoted', 'Fenced']);
  }));

test('a follower does not fence its source for a cluster that has lost its promotion', () =>
  scenario('Quorate', async (scene) => {
    const { a, b } = scene;
    const empty = await b.backUp();
    const follower = await failOverBesideFollower(scene, false);
    // The user gives up the promoted cluster, and prepares a new standby at its address.
    await b.restart(empty);
    a.isUp = true;
    assert.match(await scene.errorOf(follower), /no longer the one that the failover promoted/);
    assert.ok(a.isWritable);
  }));
