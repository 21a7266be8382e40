/** Scripted rollbacks of a simulated cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backupId } from '../../backup/catalog/backup-id.ts';
import { readTimelines, startTimeline } from '../../backup/timelines/timelines.ts';
import { Random } from '../simulation/random.ts';
import { Archive } from './archive.ts';
import { Cluster } from './cluster.ts';

/** Archives a cluster. Its volumes are saved after the base backup, and before an election and more writes. */
async function archived(archive: Archive, recordsLineage = true) {
  const cluster = new Cluster(archive.states, new Random('scenario'), await archive.states.bootstrap());
  cluster.recordsLineage = recordsLineage;
  await cluster.start();
  await archive.follow(cluster);
  await cluster.write(2);
  const saved = cluster.state;
  await cluster.elect();
  await cluster.write(5);
  await archive.follow(cluster);
  return { cluster, saved, lost: cluster.state };
}

for (const writes of [1, 5, 9]) {
  for (const kind of ['volumes', 'volumes and an old archive', 'volumes of old members', 'volumes and memory']) {
    test(`after a rollback of ${kind} and ${writes} writes, both timelines can be restored`, async () => {
      using archive = new Archive();
      const { cluster, saved, lost } = await archived(archive, !kind.includes('old'));
      cluster.recordsLineage = !kind.includes('old members');
      cluster.state = saved;
      await (kind.includes('memory') ? cluster.elect() : cluster.start());
      await cluster.write(writes);
      assert.equal(cluster.state.term, lost.term);
      await archive.follow(cluster);
      await cluster.write(1);
      await archive.follow(cluster);
      await archive.checkLatest(cluster);
      assert.equal(await archive.restore({ timeline: 1 }), lost);
      assert.deepEqual(
        (await archive.records()).map(({ timeline }) => timeline),
        [1, 2],
      );
    });
  }
}

test('an upgrade continues the first timeline without a new base backup', async () => {
  using archive = new Archive();
  const { cluster } = await archived(archive, false);
  cluster.recordsLineage = true;
  await cluster.start();
  await cluster.write(1);
  await archive.follow(cluster);
  await archive.checkLatest(cluster);
  assert.equal((await archive.records()).length, 1);
});

test('backups with higher revisions age out after a rollback, and take their log with them', async () => {
  using archive = new Archive();
  const { cluster, saved, lost } = await archived(archive);
  await cluster.start(saved);
  const first = await archive.backUp(cluster, 2);
  assert.equal(await archive.restore({ to: new Date(Date.parse(first.taken_at) - 1) }), lost);
  await assert.rejects(archive.restore({ to: 1 }), /the live timeline, 2, has no backup at or before revision 1/);
  await assert.rejects(archive.restore({ timeline: 3 }), /timeline 3 does not exist/);
  const second = await archive.backUp(cluster, 2);
  assert.deepEqual(await archive.records(), [first, second]);
  assert.deepEqual(await archive.destination.list('c1'), ['timelines/']);
});

test('latest does not fall back to an abandoned timeline while the base backup is missing', async () => {
  using archive = new Archive();
  const { cluster, saved } = await archived(archive);
  await cluster.start(saved);
  await startTimeline(await readTimelines(archive.catalog), cluster.state.lineage);
  await assert.rejects(archive.restore(), /the live timeline, 2, has no backup yet/);
});

test('a time after a fork does not fall back to the abandoned timeline', async () => {
  using archive = new Archive();
  const { cluster, saved, lost } = await archived(archive);
  await cluster.start(saved);
  await startTimeline(await readTimelines(archive.catalog), cluster.state.lineage);
  const to = new Date(Date.now() + 1);
  await archive.backUp(cluster);
  await assert.rejects(archive.restore({ to }), /timeline 2 was live at that time, but has no backup from before it/);
  assert.equal(await archive.restore({ to, timeline: 1 }), lost);
  assert.equal((await archive.restore({ to: new Date(Date.now() + 1) })).keysHash, cluster.state.keysHash);
});

test('undoing a rollback makes the first timeline live again', async () => {
  using archive = new Archive();
  const { cluster, saved, lost } = await archived(archive);
  for (const volumes of [saved, lost]) {
    await cluster.start(volumes);
    await archive.follow(cluster);
    await archive.checkLatest(cluster);
  }
  assert.deepEqual(
    (await archive.records()).map(({ timeline }) => timeline),
    [1, 2, 1],
  );
});

test('a member that lags behind a fork does not keep the archiver from its timeline', async () => {
  using archive = new Archive();
  const { cluster, saved, lost } = await archived(archive);
  await cluster.start(saved);
  cluster.lagging = saved;
  await archive.follow(cluster);
  await cluster.start(lost);
  cluster.lagging = saved;
  await archive.follow(cluster);
  await archive.checkLatest(cluster);
});

test("a restore does not continue the cluster's log with that of its clone", async () => {
  using archive = new Archive();
  const { cluster } = await archived(archive);
  const clone = new Cluster(archive.states, new Random('clone'), cluster.state);
  await clone.start();
  cluster.whileStreaming = async () => {
    await archive.follow(clone);
    await clone.write(4);
    await archive.follow(clone);
    await cluster.write(3);
  };
  await archive.follow(cluster);
  await archive.checkLatest(cluster);
  await archive.follow(cluster);
  assert.equal((await archive.records()).at(-1)?.timeline, 2);
});

/** Forks the archived cluster, takes a second backup on the new timeline, and lets everything before that expire. */
async function expiredFork(archive: Archive) {
  const { cluster, saved } = await archived(archive);
  await cluster.start(saved);
  await archive.follow(cluster);
  const old = archive.destination.objects.size;
  await cluster.write(1);
  await archive.backUp(cluster);
  return { cluster, expire: () => archive.destination.expire(old) };
}

test('a timeline outlives its start record', async () => {
  using archive = new Archive();
  const { cluster, expire } = await expiredFork(archive);
  expire();
  await archive.checkLatest(cluster);
  assert.equal((await archive.backUp(cluster)).timeline, 2);
  assert.deepEqual(await archive.destination.list('c1/timelines'), ['2/']);
});

test('a running archiver stays on its timeline when the start record expires', async () => {
  using archive = new Archive();
  const { cluster, expire } = await expiredFork(archive);
  cluster.whileStreaming = async () => {
    archive.clock.advance(60_000);
    expire();
    await cluster.write(2);
  };
  await archive.follow(cluster);
  await archive.checkLatest(cluster);
  assert.deepEqual(await archive.destination.list('c1/timelines'), ['2/']);
});

test('a running archiver without a key stops once the backups are encrypted', async () => {
  using archive = new Archive();
  const { cluster } = await archived(archive);
  cluster.whileStreaming = async () => {
    archive.clock.advance(60_000);
    const [older] = await archive.records();
    await archive.catalog.add({ ...older!, id: backupId(older!.revision, new Date()), encrypted: true });
  };
  await assert.rejects(archive.follow(cluster), /is encrypted, but no key was given/);
});

test('the empty directory of an expired timeline does not make it the live one', async () => {
  using archive = new Archive();
  const { cluster, saved, lost } = await archived(archive);
  for (const volumes of [saved, lost]) {
    await cluster.start(volumes);
    await archive.follow(cluster);
  }
  const old = archive.destination.objects.size;
  await cluster.write(1);
  await archive.follow(cluster);
  archive.destination.expire(old, true);
  assert.equal((await archive.backUp(cluster)).timeline, 1);
});

test('the last log object of an expired timeline does not stall the archiver of a wiped cluster', async () => {
  using archive = new Archive();
  const { cluster } = await archived(archive);
  const old = archive.destination.objects.size;
  await cluster.write(1);
  await archive.follow(cluster);
  archive.destination.expire(old, true);
  await cluster.start(archive.states.all[0]!);
  await archive.follow(cluster);
  await archive.checkLatest(cluster);
});

for (const newer of ['log', 'backup']) {
  test(`a restore reports a newer ${newer} on a timeline that release 0.3.0 has overlooked`, async () => {
    using archive = new Archive();
    const { cluster, expire } = await expiredFork(archive);
    expire();
    const { objects } = archive.destination;
    const overlooked = new Map(objects);
    objects.clear();
    for (let count = 0; count < 9; count++) await archive.backUp(cluster);
    const visible = new Map(objects);
    objects.clear();
    for (const [name, bytes] of overlooked) objects.set(name, bytes);
    await cluster.write(2);
    await (newer === 'log' ? archive.follow(cluster) : archive.backUp(cluster));
    for (const [name, bytes] of visible) objects.set(name, bytes);
    await assert.rejects(archive.restoreFile('latest'), /timeline 2 has later entries of the same history/);
  });
}

test('a restore reports a newer backup with an unreadable record, but not an abandoned timeline', async () => {
  using archive = new Archive();
  const { cluster } = await expiredFork(archive);
  assert.equal((await archive.restoreFile('latest')).revision, cluster.state.revision);
  await cluster.write(1);
  const { id } = await archive.backUp(cluster);
  archive.destination.objects.set(`c1/timelines/2/snapshots/${id}.json`, Buffer.from('damaged'));
  await assert.rejects(archive.restoreFile('latest'), new RegExp(`needs backup ${id}, .* --to \\d+ --timeline 2 `));
});

async function backUpLater(archive: Archive, cluster: Cluster, writes = 1) {
  archive.clock.advance(60_000);
  await cluster.write(writes);
  return archive.backUp(cluster);
}

test('backups, archiving and restores continue after all older objects have moved to an archive tier', async () => {
  using archive = new Archive();
  const { cluster, saved } = await archived(archive);
  cluster.state = saved;
  await cluster.start();
  await backUpLater(archive, cluster);
  const old = new Set(archive.destination.objects.keys());
  archive.destination.isOffline = (name) => old.has(name);
  await assert.rejects(archive.restoreFile('latest'), /is in an archive tier/);
  assert.equal((await backUpLater(archive, cluster)).timeline, 2);
  await cluster.write(1);
  await archive.follow(cluster);
  await archive.checkLatest(cluster);
  assert.equal((await archive.restoreFile('latest')).revision, cluster.state.revision);
});

test('an idle cluster stays on its timeline after its last backup has moved to an archive tier', async () => {
  using archive = new Archive();
  const { cluster } = await archived(archive);
  const { id } = await backUpLater(archive, cluster);
  archive.destination.isOffline = (name) => name.includes(id);
  assert.equal((await backUpLater(archive, cluster, 0)).timeline, 1);
  await archive.checkLatest(cluster);
});

test('a corrupt record of an abandoned timeline does not make a restore ask for a timeline', async () => {
  using archive = new Archive();
  const { cluster, saved } = await archived(archive);
  const { id } = await backUpLater(archive, cluster);
  cluster.state = saved;
  await cluster.start();
  assert.equal((await backUpLater(archive, cluster)).timeline, 2);
  const { objects } = archive.destination;
  objects.set([...objects.keys()].find((name) => name.endsWith(`${id}.json`))!, Buffer.from('{'));
  await archive.checkLatest(cluster);
});

test('a log in an archive tier blocks no new backup', async () => {
  using archive = new Archive();
  const { cluster } = await archived(archive);
  const old = new Set(archive.destination.objects.keys());
  archive.destination.isOffline = (name) => old.has(name);
  assert.equal((await backUpLater(archive, cluster)).timeline, 1);
  await cluster.write(1);
  await archive.follow(cluster);
  await archive.checkLatest(cluster);
});

for (const hasLog of [true, false]) {
  test(`rehydrated backups do not revive an abandoned history ${hasLog ? 'with' : 'without'} a log`, async () => {
    using archive = new Archive();
    const { cluster, saved } = await archived(archive);
    for (let count = 0; count < 3; count++) await backUpLater(archive, cluster);
    const { objects } = archive.destination;
    if (!hasLog) for (const name of objects.keys()) if (name.includes('/log/')) objects.delete(name);
    const old = new Set(objects.keys());
    archive.destination.isOffline = (name) => old.has(name);
    cluster.state = saved;
    await cluster.start();
    await backUpLater(archive, cluster);
    archive.destination.isOffline = () => false;
    await archive.checkLatest(cluster);
  });
}

test('a restore fails if it needs a backup in an archive tier, and only then', async () => {
  using archive = new Archive();
  const { cluster } = await archived(archive);
  const older = await backUpLater(archive, cluster);
  const newest = await backUpLater(archive, cluster, 3);
  archive.destination.isOffline = (name) => name.includes(newest.id);
  const advice = new RegExp(`needs backup ${newest.id}, .* archive tier.* use --to ${older.revision} `);
  for (const to of ['latest', newest.revision, new Date(Date.now() + 1000)] as const)
    await assert.rejects(archive.restoreFile(to), advice);
  for (const to of [older.revision, new Date(older.taken_at)])
    assert.equal((await archive.restoreFile(to)).revision, older.revision);
  await cluster.write(1);
  await archive.follow(cluster);
  assert.equal(
    (await archive.restoreFile('latest')).revision,
    cluster.state.revision,
    'the log leads past that backup',
  );

  await backUpLater(archive, cluster);
  const sameRevision = await backUpLater(archive, cluster, 0);
  archive.destination.isOffline = (name) => name.includes(sameRevision.id);
  await assert.rejects(archive.restoreFile('latest'), /needs backup/);
});

test('an unreadable live timeline does not make a restore select an abandoned one', async () => {
  using archive = new Archive();
  const { cluster, saved, lost } = await archived(archive);
  cluster.state = saved;
  await cluster.start();
  const { revision } = await backUpLater(archive, cluster);
  archive.destination.isOffline = (name) => name.includes('timelines/2');
  for (const to of ['latest', revision, new Date(Date.now() + 1000)] as const)
    await assert.rejects(archive.restore({ to }), /timeline 2 has the later backup/);
  assert.equal(await archive.restore({ timeline: 1 }), lost);
  assert.equal(await archive.restore({ to: new Date(Date.now() - 30_000) }), lost);
});

for (const hasLog of [false, true]) {
  for (const [step, ms] of Object.entries({ 'ten minutes': 600_000, 'an hour': 3_600_000, 'a year': 31_536_000_000 })) {
    test(`a time is ambiguous after the clock is set back by ${step}, ${hasLog ? 'with' : 'without'} a log`, async () => {
      using archive = new Archive();
      const { cluster, lost } = await archived(archive);
      archive.clock.advance(1_200_000);
      await cluster.noteTime();
      await archive.follow(cluster);
      const time = new Date(Date.now() + 1000);
      archive.clock.jump(2000 - ms);
      await cluster.start();
      await cluster.write(1);
      if (hasLog) await archive.follow(cluster);
      await archive.backUp(cluster);
      const expected = `ambiguous .* revision ${lost.revision} or ${lost.revision + 1}: specify a revision`;
      await assert.rejects(archive.restoreFile(time), new RegExp(expected));
    });
  }
}

test('a time is ambiguous if a rollback has set the clock back', async () => {
  using archive = new Archive();
  const { cluster, saved } = await archived(archive);
  const time = new Date(Date.now() + 1000);
  archive.clock.jump(-3_600_000);
  await cluster.start(saved);
  await archive.backUp(cluster);
  await assert.rejects(archive.restoreFile(time), /ambiguous .* timeline 1 or 2/);
});

test('an ambiguous time on a later timeline names that timeline beside the revisions', async () => {
  using archive = new Archive();
  const { cluster, saved } = await archived(archive);
  await cluster.start(saved);
  await backUpLater(archive, cluster);
  const time = new Date(Date.now() + 1_800_000);
  archive.clock.jump(3_600_000);
  await archive.backUp(cluster);
  await cluster.write(1);
  await archive.follow(cluster);
  await assert.rejects(archive.restoreFile(time), /ambiguous .* specify a revision instead, and timeline 2$/);
});

test("a time is ambiguous if it has passed by a backup's clock, but not by the leader's", async () => {
  using archive = new Archive();
  const { cluster } = await archived(archive);
  const time = new Date(Date.now() + 1_800_000);
  archive.clock.jump(3_600_000);
  await archive.backUp(cluster);
  await cluster.write(1);
  await archive.follow(cluster);
  await assert.rejects(archive.restoreFile(time), /ambiguous/);
});

test('the log decides a time if only the clock of a backup was wrong', async () => {
  using archive = new Archive();
  const { cluster } = await archived(archive);
  const { revision } = cluster.state;
  const time = new Date(Date.now() + 1000);
  archive.clock.advance(2000);
  await cluster.write(1);
  await archive.follow(cluster);
  archive.clock.jump(-3_600_000);
  await archive.backUp(cluster);
  assert.equal((await archive.restoreFile(time)).revision, revision);
});

test('the listed time of a backup restores that backup', async () => {
  using archive = new Archive();
  const { cluster } = await archived(archive);
  const [first] = await archive.records();
  await cluster.write(1);
  const second = await archive.backUp(cluster);
  for (const { taken_at, revision } of [first!, second])
    assert.equal((await archive.restoreFile(new Date(taken_at))).revision, revision);
});

test('a restore fails if its backup and log are pruned meanwhile, instead of returning an old state', async () => {
  using archive = new Archive();
  const { cluster } = await archived(archive);
  const { destination } = archive;
  const read = destination.read.bind(destination);
  destination.read = async function* (name) {
    yield* read(name);
    if (!name.endsWith('.snapshot')) return;
    destination.read = read;
    await archive.backUp(cluster, 1);
  };
  await assert.rejects(archive.restoreFile('latest'), /was pruned during the restore/);
  assert.equal((await archive.restoreFile('latest')).revision, cluster.state.revision);
});
