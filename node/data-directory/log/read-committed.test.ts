import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FaultyDisk } from '../../../test/harness/faulty-disk.ts';
import { randomFrom } from '../../raft/testing/random.ts';
import type { Entry } from '../../raft/types.ts';
import type { Disk } from '../disk.ts';
import { afterStep, FRESH_LOG, type LogStep, randomStep, runStep } from '../testing/model-log.ts';
import type { RestoredLog } from '../types.ts';
import { openLog } from './open-log.ts';
import { segmentPath } from './segment-file.ts';
import type { SegmentLog } from './segment-log.ts';

const SEGMENT_BYTES = 700;
const UNBOUNDED = 1 << 30;

/** The archive's expected contents: all committed entries, including those that the log has truncated. */
class Archive {
  log: RestoredLog = FRESH_LOG;
  /** The index of the last snapshot that replaced the log. Earlier entries are not expected. */
  beganAfter = 0;
  readonly entries = new Map<number, Entry>();

  get committed(): number {
    return Math.max(this.log.hardState.commit, this.log.base.index);
  }

  took(step: LogStep): void {
    const before = this.log;
    this.log = afterStep(before, step);
    if (step.kind === 'Restart') this.beganAfter = this.log.base.index;
    const { entries } = step.kind === 'TruncatePrefix' ? before : this.log;
    for (const entry of entries) if (entry.index <= this.committed) this.entries.set(entry.index, entry);
  }

  /** Reads from an index onward and compares with the model. Returns the first index found. */
  async compare(log: SegmentLog, from: number, hint: string): Promise<number | null> {
    const read: Entry[] = [];
    for await (const entries of log.read(from, this.committed)) read.push(...entries);
    const first = read[0]?.index ?? null;
    assert.ok(first === null || first >= Math.max(from, this.beganAfter + 1), hint);
    const expected = read.map((_, at) => this.entries.get(first! + at));
    assert.deepEqual(read, expected, hint);
    return first;
  }
}

const DIRECTORY = '/data/log';

async function open(disk: Disk, beganAfter: number, maxArchiveBytes: number | null): Promise<SegmentLog> {
  const options = { disk, directory: DIRECTORY, incarnation: 'a'.repeat(32), maxSegmentBytes: SEGMENT_BYTES };
  return (await openLog({ ...options, beganAfter, maxArchiveBytes })).log;
}

/** A random step. A snapshot is never installed below the commit index. */
function nextStep({ log, committed }: Archive, random: () => number): LogStep {
  for (;;) {
    const step = randomStep(log, random);
    if (step.kind !== 'Restart' || step.log.base.index > committed) return step;
  }
}

function randomPlace({ beganAfter, committed }: Archive, random: () => number): number {
  return beganAfter + 1 + Math.floor(random() * (committed - beganAfter));
}

test('with a large enough archive, every committed entry can be read, even after a restart', async () => {
  for (let seed = 1; seed <= 40; seed++) {
    const random = randomFrom(seed);
    const disk = new FaultyDisk(seed);
    const archive = new Archive();
    for (let life = 0; life < 3; life++) {
      const log = await open(disk.boot().disk, archive.beganAfter, UNBOUNDED);
      for (let count = 0; count < 30; count++) {
        const step = nextStep(archive, random);
        await runStep(log, step);
        archive.took(step);
        const from = randomPlace(archive, random);
        const hint = `seed ${seed}, life ${life}, step ${count}`;
        const first = await archive.compare(log, from, hint);
        assert.equal(first, archive.committed > archive.beganAfter ? from : null, hint);
      }
      await log.close();
    }
  }
});

test('corrupt retained segments neither prevent the log from opening nor yield wrong entries', async () => {
  const random = randomFrom(7);
  const disk = new FaultyDisk(7);
  const archive = new Archive();
  const log = await open(disk.boot().disk, 0, UNBOUNDED);
  while (!kept(disk).some((_, at) => at === 3)) {
    const step = nextStep(archive, random);
    await runStep(log, step);
    archive.took(step);
  }
  await log.close();
  for (const file of kept(disk)) {
    const content = disk.content(file);
    for (let position = 0; position < content.length; position += 3) {
      const flipped = Buffer.from(content);
      flipped[position]! ^= 1 << (position % 8);
      disk.setContent(file, flipped);
      const reopened = await open(disk.boot().disk, archive.beganAfter, UNBOUNDED);
      await archive.compare(reopened, archive.beganAfter + 1, `${file} at ${position}`);
      await reopened.close();
    }
    disk.setContent(file, content);
  }
});

test('a reader reaches the end of the log while the next segment is being preallocated', async () => {
  const disk = new FaultyDisk(1);
  const log = await open(disk.boot().disk, 0, 0);
  const entries = [{ index: 1, term: 1, kind: 0 as const, data: Buffer.from('a') }];
  await log.append({ hardState: { term: 1, vote: 1, commit: 1 }, entries, configuration: null });
  await log.close();
  disk.setContent(segmentPath(DIRECTORY, 2), Buffer.alloc(0));
  const read: Entry[] = [];
  for await (const some of log.read(1, 5)) read.push(...some);
  assert.deepEqual(read, entries);
});

test('the archive respects its limit, frees its oldest entries on request, and is emptied when disabled', async () => {
  const random = randomFrom(3);
  const disk = new FaultyDisk(3);
  const archive = new Archive();
  const log = await open(disk.boot().disk, 0, 5 * SEGMENT_BYTES);
  for (let count = 0; count < 300; count++) {
    const step = nextStep(archive, random);
    await runStep(log, step);
    archive.took(step);
    assert.ok(log.archiveBytes <= 5 * SEGMENT_BYTES);
  }
  assert.equal(await log.giveUpArchive(0), 0);
  const before = kept(disk);
  assert.ok(log.archiveBytes > 3 * SEGMENT_BYTES);
  assert.ok((await log.giveUpArchive(1)) >= SEGMENT_BYTES);
  assert.deepEqual(kept(disk), before.slice(1));
  await log.close();
  const reopened = await open(disk.boot().disk, archive.beganAfter, 0);
  await reopened.close();
  assert.deepEqual(kept(disk), []);
});

function kept(disk: FaultyDisk): string[] {
  return disk.files().filter((file) => file.endsWith('.kept'));
}

function entryAt(index: number, term: number, bytes: number): Entry {
  return { index, term, kind: 0, data: Buffer.alloc(bytes, term) };
}

async function groupsOf(read: AsyncIterable<readonly Entry[]>): Promise<(readonly Entry[])[]> {
  const groups = [];
  for await (const entries of read) groups.push(entries);
  return groups;
}

test('the entries of small batches are returned together', async () => {
  const log = await open(new FaultyDisk().boot().disk, 0, UNBOUNDED);
  for (const index of [1, 2, 3]) {
    await log.append({
      hardState: { term: 1, vote: 0, commit: index },
      configuration: null,
      entries: [entryAt(index, 1, 400)],
    });
  }
  assert.deepEqual(
    (await groupsOf(log.read(1, 3))).map((entries) => entries.length),
    [3],
  );
});

test('an entry that an unreadable batch may have replaced is not returned', async () => {
  const disk = new FaultyDisk();
  const log = await open(disk.boot().disk, 0, UNBOUNDED);
  // Each batch fills a segment.
  for (const [index, term, commit] of [
    [1, 1, 0],
    [1, 2, 0],
    [2, 2, 2],
  ] as const) {
    await log.append({
      hardState: { term, vote: 0, commit },
      configuration: null,
      entries: [entryAt(index, term, 400)],
    });
  }
  const second = segmentPath(DIRECTORY, 2);
  disk.setContent(second, disk.content(second).fill(7, 300, 301));
  assert.deepEqual((await groupsOf(log.read(1, 2))).flat(), [entryAt(2, 2, 400)]);
});

const fail = (code = 'EIO') => Promise.reject(Object.assign(new Error(code), { code }));

async function retainSegments(): Promise<{ disk: FaultyDisk; archive: Archive }> {
  const disk = new FaultyDisk();
  const log = await open(disk.boot().disk, 0, UNBOUNDED);
  const archive = new Archive();
  const random = randomFrom(7);
  while (kept(disk).length < 3) {
    const step = nextStep(archive, random);
    if (step.kind === 'Restart') continue;
    await runStep(log, step);
    archive.took(step);
  }
  await log.close();
  return { disk, archive };
}

for (const operation of ['list', 'open'] as const) {
  test(`an I/O error in ${operation} fails a reader, and loses no retained segment`, async () => {
    const { disk, archive } = await retainSegments();
    const mounted = disk.boot().disk;
    let isFailing = true;
    let listings = 0;
    const faults: Pick<Disk, 'list' | 'open'> = {
      // The first listing is that of the live log.
      list: (directory) => (isFailing && listings++ > 0 ? fail() : mounted.list(directory)),
      open: (path, mode) => (isFailing && path.endsWith('.kept') ? fail() : mounted.open(path, mode)),
    };
    const reopened = await open({ ...mounted, [operation]: faults[operation] }, 0, UNBOUNDED);
    await assert.rejects(groupsOf(reopened.read(1, archive.committed)), { code: 'EIO' });
    assert.equal(await reopened.giveUpArchive(0), 0);
    isFailing = false;
    assert.equal(await archive.compare(reopened, 1, operation), 1);
  });
}

test('segments whose removal fails free nothing, stay readable, and are removed later', async () => {
  const { disk, archive } = await retainSegments();
  const mounted = disk.boot().disk;
  let isFailing = true;
  const log = await open(
    { ...mounted, remove: (path) => (isFailing && path.endsWith('.kept') ? fail() : mounted.remove(path)) },
    0,
    UNBOUNDED,
  );
  assert.equal(await log.giveUpArchive(UNBOUNDED), 0);
  assert.equal(await archive.compare(log, 1, 'after the failure'), 1);
  isFailing = false;
  const { archiveBytes } = log;
  assert.equal(await log.giveUpArchive(UNBOUNDED), archiveBytes);
  assert.deepEqual(kept(disk), []);
});

for (const code of ['EPERM', 'ENOENT']) {
  test(`if removing the oldest segment fails with ${code}, the next one frees the space`, async () => {
    const { disk } = await retainSegments();
    const mounted = disk.boot().disk;
    const [oldest, next, ...others] = kept(disk) as [string, string, ...string[]];
    const sumBytes = (paths: readonly string[]) => Buffer.concat(paths.map((path) => disk.content(path))).length;
    const nextBytes = sumBytes([next]);
    const log = await open(
      { ...mounted, remove: (path) => (path === oldest ? fail(code) : mounted.remove(path)) },
      0,
      UNBOUNDED,
    );
    assert.equal(await log.giveUpArchive(1), nextBytes);
    assert.deepEqual(kept(disk), [oldest, ...others]);
    assert.equal(log.archiveBytes, sumBytes(code === 'ENOENT' ? others : [oldest, ...others]));
  });
}

test('by default, segments are retained once an archiver has read the log, until a size is configured', async () => {
  const disk = new FaultyDisk();
  const archive = new Archive();
  const random = randomFrom(7);
  /** Restarts, and fills and truncates some segments. */
  const retainsAny = async (maxArchiveBytes: number | null, { isRead = false } = {}): Promise<boolean> => {
    const log = await open(disk.boot().disk, 0, maxArchiveBytes);
    if (isRead) await log.retainForArchiver();
    for (const until = archive.log.base.index + 30; archive.log.base.index < until;) {
      const step = nextStep(archive, random);
      if (step.kind === 'Restart') continue;
      await runStep(log, step);
      archive.took(step);
    }
    await log.close();
    return kept(disk).length > 0;
  };
  assert.equal(await retainsAny(null), false);
  assert.equal(await retainsAny(null, { isRead: true }), true);
  const before = kept(disk);
  await retainsAny(null);
  assert.deepEqual(kept(disk).slice(0, before.length), before);
  assert.ok(kept(disk).length > before.length);
  assert.equal(await retainsAny(0, { isRead: true }), false);
  assert.equal(await retainsAny(null), false);
});
