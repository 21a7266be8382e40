import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FaultyDisk } from '../../../test/harness/faulty-disk.ts';
import { SURVIVALS } from '../../../test/simulation/machine/disk.ts';
import { randomFrom } from '../../raft/testing/random.ts';
import { EntryKind } from '../../raft/types.ts';
import type { Disk } from '../disk.ts';
import { DataDamaged, LogFailed } from '../errors.ts';
import { MemoryDisk } from '../testing/memory-disk.ts';
import { afterStep, FRESH_LOG, lastIndexOf, randomStep, runStep } from '../testing/model-log.ts';
import type { RestoredLog } from '../types.ts';
import { batchBytes } from './batch-codec.ts';
import { openLog, readLogUntilDamage } from './open-log.ts';
import { type LogOptions, prepareSegment, segmentPath } from './segment-file.ts';

const DIRECTORY = '/data/log';
const MAX_SEGMENT_BYTES = 700;

function optionsFor(disk: Disk, others: Partial<LogOptions> = {}): LogOptions {
  return {
    disk,
    directory: DIRECTORY,
    incarnation: '0123456789abcdef0123456789abcdef',
    maxSegmentBytes: MAX_SEGMENT_BYTES,
    maxArchiveBytes: 0,
    beganAfter: 0,
    ...others,
  };
}

function open(disk: Disk, others: Partial<LogOptions> = {}): ReturnType<typeof openLog> {
  return openLog(optionsFor(disk, others));
}

function assertHolds(found: RestoredLog, allowed: readonly RestoredLog[], hint: string): void {
  for (const expected of allowed) if (isEqual(found, expected)) return;
  assert.deepEqual(found, allowed.at(-1), hint);
}

function isEqual(found: RestoredLog, expected: RestoredLog): boolean {
  try {
    assert.deepEqual(found, expected);
    return true;
  } catch {
    return false;
  }
}

async function reopened(disk: FaultyDisk): Promise<RestoredLog> {
  const { log, restored } = await open(disk.boot().disk);
  await log.close();
  return restored;
}

/** Writes a log in `steps` random steps, and records its contents after each. */
async function written(seed: number, steps: number): Promise<{ disk: FaultyDisk; history: RestoredLog[] }> {
  const random = randomFrom(seed);
  const disk = new FaultyDisk(seed);
  const { log } = await open(disk.boot().disk);
  const history = [FRESH_LOG];
  for (let count = 0; count < steps; count++) {
    const step = randomStep(history.at(-1)!, random);
    await runStep(log, step);
    history.push(afterStep(history.at(-1)!, step));
  }
  await log.close();
  return { disk, history };
}

test('the log matches the model after any sequence of steps', async () => {
  for (let seed = 1; seed <= 40; seed++) {
    const { disk, history } = await written(seed, 60);
    assert.deepEqual(await reopened(disk), history.at(-1), `seed ${seed}`);
  }
});

for (const [batches, entryBytes, freeBytes, writesPerByte] of [
  ['large batches', 8000, 2 ** 40, 1],
  ['small batches', 10, 2 ** 40, 2],
  ['large batches on a nearly full disk', 8000, 2 ** 20, 2],
] as const) {
  test(`${batches} write each byte of the log ${writesPerByte === 1 ? 'once' : 'over reserved zeros'}`, async () => {
    const disk = new MemoryDisk();
    disk.freeBytes = async () => freeBytes;
    const openFile = disk.open.bind(disk);
    let writtenBytes = 0;
    disk.open = async (path, mode) => {
      const file = await openFile(path, mode);
      const write = file.write.bind(file);
      file.write = (chunks, position) => {
        for (const chunk of chunks) writtenBytes += chunk.length;
        return write(chunks, position);
      };
      return file;
    };
    const options = { maxSegmentBytes: 64 << 10 };
    const { log } = await open(disk, options);
    let index = 0;
    while (log.sizeBytes < 20 * options.maxSegmentBytes) {
      const entries = [{ term: 1, index: ++index, kind: 0, data: Buffer.alloc(entryBytes, 1) }] as const;
      await log.append({ hardState: { ...FRESH_LOG.hardState, term: 1 }, configuration: null, entries });
    }
    await log.close();
    assert.equal(Math.round(writtenBytes / log.sizeBytes), writesPerByte);
    assert.equal(lastIndexOf((await open(disk, options)).restored), index);
  });
}

test('a power loss during any operation preserves all acknowledged writes and adds none', async () => {
  for (let run = 1; run <= 150; run++) {
    const random = randomFrom(run);
    const disk = new FaultyDisk(run);
    let before = FRESH_LOG;
    let after = FRESH_LOG;
    for (let life = 0; life < 4; life++) {
      const { disk: mounted, died } = disk.boot(Math.floor(random() * 120));
      const live = async (): Promise<'Lived'> => {
        const { log, restored } = await open(mounted, { maxArchiveBytes: (run % 3) * 2 * MAX_SEGMENT_BYTES });
        assertHolds(restored, [before, after], `run ${run}, life ${life}`);
        before = after = restored;
        for (let count = 0; count < 30; count++) {
          const step = randomStep(before, random);
          after = afterStep(before, step);
          await runStep(log, step);
          before = after;
        }
        return 'Lived';
      };
      await Promise.race([live(), died]);
      disk.losePower(SURVIVALS[Math.floor(random() * SURVIVALS.length)]!);
    }
    assertHolds(await reopened(disk), [before, after], `run ${run}`);
  }
});

test('a segment is not deleted before the first batch of the next one is durable', async () => {
  const hardState = { term: 1, vote: 1, commit: 1 };
  const entryAt = (index: number) => ({ index, term: 1, kind: 0 as const, data: Buffer.alloc(400, 1) });
  const disk = new FaultyDisk();
  const { disk: mounted } = disk.boot();
  const writing = Promise.withResolvers<void>();
  let isOpen = false;
  const { log } = await open({
    ...mounted,
    // The second listing is the archive's. It delays the deletion that the truncation requests.
    list: async (directory) => {
      if (isOpen) await writing.promise;
      isOpen = true;
      return mounted.list(directory);
    },
    open: async (path, mode) => {
      const file = await mounted.open(path, mode);
      if (path !== segmentPath(DIRECTORY, 2)) return file;
      return { ...file, writeDurably: () => new Promise(() => writing.resolve()) };
    },
  });
  await log.append({ hardState, configuration: null, entries: [entryAt(1)] });
  await log.truncatePrefix({ index: 1, term: 1 });
  void log.append({ hardState: null, configuration: null, entries: [entryAt(2)] });
  await log.giveUpArchive(0);
  disk.losePower('All');
  assert.deepEqual((await reopened(disk)).hardState, hardState);
});

test('a flipped bit in any batch is corruption, and in free space it loses nothing', async () => {
  const { disk, history } = await written(3, 30);
  const files = disk.files();
  const newest = disk.content(files.at(-2)!);
  const end = newest.lastIndexOf('QBAT') + batchBytes(newest, newest.lastIndexOf('QBAT'))!;
  assert.ok(files.length >= 3, `the log has several segments: ${files}`);
  let damaged = 0;
  for (const [at, file] of files.entries()) {
    const content = disk.content(file);
    const isReserve = at === files.length - 1;
    const isNewest = at === files.length - 2;
    for (let position = 0; position < content.length; position++) {
      const flipped = Buffer.from(content);
      flipped[position]! ^= 1 << (position % 8);
      disk.setContent(file, flipped);
      const where = `${file} at ${position}`;
      if (isReserve || (isNewest && position >= end)) {
        assert.deepEqual(await reopened(disk), history.at(-1), where);
      } else {
        await assert.rejects(reopened(disk), DataDamaged, where);
        damaged++;
      }
      disk.setContent(file, content);
    }
  }
  assert.ok(damaged > 1000);
});

test('a salvage reads all batches before a damaged one, and leaves the damage in place', async () => {
  const disk = new FaultyDisk(1);
  const { log } = await open(disk.boot().disk);
  const random = randomFrom(1);
  let [before, after] = [FRESH_LOG, FRESH_LOG];
  for (let count = 0; count < 30 || lastIndexOf(after) <= lastIndexOf(before) || after.entries.length === 0; count++) {
    const step = randomStep(after, random);
    await runStep(log, step);
    [before, after] = [after, afterStep(after, step)];
  }
  await log.close();
  const file = disk.files().findLast((name) => disk.content(name).includes('QBAT'))!;
  const flipped = Buffer.from(disk.content(file));
  const start = flipped.lastIndexOf('QBAT');
  flipped[start + batchBytes(flipped, start)! - 1]! ^= 0x10;
  disk.setContent(file, flipped);
  assert.deepEqual(await readLogUntilDamage(optionsFor(disk.boot().disk)), before);
  await assert.rejects(reopened(disk), DataDamaged);
});

test('a torn batch is logged, and erased once', async () => {
  const { disk, history } = await written(3, 30);
  const file = disk.files().at(-2)!;
  const content = disk.content(file);
  const offset = content.lastIndexOf('QBAT');
  disk.setContent(file, content.fill(0, offset + 3));
  const lines: unknown[] = [];
  for (let start = 0; start < 2; start++) {
    const { log, restored } = await open(disk.boot().disk, { log: (...line) => lines.push(line) });
    await log.close();
    assert.deepEqual(restored, history.at(-2));
  }
  assert.deepEqual(lines, [['warn', 'torn_batch_discarded', { file, offset, bytes: 3 }]]);
});

test('a truncated or missing segment is reported as corruption', async () => {
  const { disk } = await written(3, 30);
  const files = disk.files().slice(0, -1);
  for (const [at, file] of files.entries()) {
    const content = disk.content(file);
    for (let length = 0; length < content.length; length += 13) {
      disk.setContent(file, content.subarray(0, length));
      await assert.rejects(reopened(disk), DataDamaged, `${file} of ${length} bytes`);
    }
    disk.setContent(file, content);
    if (at > 0 && at < files.length - 1) {
      const other = await written(3, 30);
      other.disk.remove(file);
      await assert.rejects(reopened(other.disk), /this segment is missing/);
    }
  }
});

test('a log that belongs to another member is rejected', async () => {
  const { disk } = await written(3, 5);
  await assert.rejects(open(disk.boot().disk, { incarnation: 'f'.repeat(32) }), /belongs to incarnation/);
});

test('a batch larger than a segment gets its own segment', async () => {
  const disk = new FaultyDisk();
  const { log } = await open(disk.boot().disk);
  const entries = [1, 2, 3].map((index) => ({
    index,
    term: 1,
    kind: 0 as const,
    data: Buffer.alloc(5 * MAX_SEGMENT_BYTES, index),
  }));
  for (const entry of entries) await log.append({ hardState: null, configuration: null, entries: [entry] });
  await log.close();
  assert.deepEqual((await reopened(disk)).entries, entries);
});

test('a failed fsync stops all further writes', async () => {
  const disk = new FaultyDisk();
  const { log } = await open(disk.boot().disk);
  const batch = { hardState: { term: 1, vote: 1, commit: 0 }, configuration: null, entries: [] };
  await log.append(batch);
  disk.failsSyncs = true;
  await assert.rejects(log.append(batch), LogFailed);
  disk.failsSyncs = false;
  const operations = disk.operations;
  await assert.rejects(log.append(batch), LogFailed);
  await assert.rejects(log.truncatePrefix({ index: 0, term: 0 }), LogFailed);
  assert.equal(disk.operations, operations);
});

test('on a full disk, appends and truncation continue in the reserve segment until the log fails permanently', async () => {
  const { disk, history } = await written(3, 1);
  const { log } = await open(disk.boot().disk);
  let index = lastIndexOf(history.at(-1)!);
  const append = (): Promise<void> => {
    const entries = [{ index: ++index, term: 9, kind: 0 as const, data: Buffer.alloc(100) }];
    return log.append({ hardState: null, configuration: null, entries });
  };
  disk.setFreeBytes(0);
  while (!disk.content(segmentPath(DIRECTORY, 2)).includes('QBAT')) await append();
  await log.truncatePrefix({ index, term: 9 });
  await assert.rejects(async () => {
    for (let count = 0; count < 10; count++) await append();
  }, LogFailed);
  disk.setFreeBytes(1 << 20);
  await assert.rejects(append(), LogFailed);
  await log.close();
  assert.ok(!disk.files().includes(segmentPath(DIRECTORY, 1)));
});

test('a failed preallocation leaves no gap before a spare segment left by a crash', async () => {
  const { disk } = await written(3, 1);
  await (await prepareSegment(optionsFor(disk.boot().disk), 3, () => false)).file.close();
  const { log } = await open(disk.boot().disk);
  disk.failsSyncs = true;
  await log.close();
  disk.failsSyncs = false;
  await reopened(disk);
});

test('log truncation reduces sizeBytes', async () => {
  const disk = new FaultyDisk();
  const { log } = await open(disk.boot().disk, { maxSegmentBytes: 1 << 20 });
  for (let index = 1; index <= 20; index++) {
    await log.append({
      hardState: null,
      configuration: null,
      entries: [{ index, term: 1, kind: 0, data: Buffer.alloc(60_000) }],
    });
  }
  const whole = log.sizeBytes;
  assert.ok(whole > 20 * 60_000);
  await log.truncatePrefix({ index: 15, term: 1 });
  assert.ok(log.sizeBytes > 5 * 60_000 && log.sizeBytes < 8 * 60_000, String(log.sizeBytes));
  await log.truncatePrefix({ index: 20, term: 1 });
  assert.equal(log.sizeBytes, 0);
  await log.close();
});

test('log truncation deletes the segments below the new base', async () => {
  const { disk, history } = await written(5, 40);
  const { log } = await open(disk.boot().disk);
  const last = lastIndexOf(history.at(-1)!);
  await log.append({
    hardState: null,
    configuration: null,
    entries: [{ index: last + 1, term: 9, kind: 0, data: Buffer.alloc(600) }],
  });
  await log.truncatePrefix({ index: last + 1, term: 9 });
  await log.close();
  assert.ok(disk.files().length <= 3, String(disk.files()));
  assert.ok(!disk.files().includes(segmentPath(DIRECTORY, 1)));
});

test('an append that waits for the next segment does not wait for a step per megabyte', async () => {
  const disk = new FaultyDisk();
  const maxSegmentBytes = (8 << 20) + 123;
  const { log } = await open(disk.boot().disk, { maxSegmentBytes });
  const append = (index: number) =>
    log.append({
      hardState: { term: 1, vote: 0, commit: 0 },
      configuration: null,
      entries: [{ index, term: 1, kind: 0, data: Buffer.alloc(5 << 20, 'x') }],
    });
  await append(1);
  const before = disk.operations;
  await append(2);
  assert.ok(disk.operations - before < 16, `${disk.operations - before} operations`);
  await log.close();
  const segment = await disk.boot().disk.open(segmentPath(DIRECTORY, 2), 'read');
  assert.equal(await segment.size(), maxSegmentBytes);
});

test('a segment that no append waits for is preallocated in steps', async () => {
  const { disk } = await written(3, 1);
  const writtenBytes: number[] = [];
  const { disk: mounted } = disk.boot();
  const measured: Disk = {
    ...mounted,
    open: async (path, mode) => {
      const file = await mounted.open(path, mode);
      const write: typeof file.write = (chunks, position) => {
        writtenBytes.push(Buffer.concat(chunks).length);
        return file.write(chunks, position);
      };
      return { ...file, write };
    },
  };
  await (await open(measured, { maxSegmentBytes: 2 << 20 })).log.close();
  assert.equal(Math.max(...writtenBytes), 1 << 20);
});

test('a failure to delete a truncated segment stops all further writes', async () => {
  const { disk } = new FaultyDisk().boot();
  const { log } = await open({ ...disk, remove: () => Promise.reject(new Error('read-only file system')) });
  const append = (index: number) =>
    log.append({
      hardState: null,
      configuration: null,
      entries: [{ index, term: 1, kind: 0, data: Buffer.alloc(400) }],
    });
  await append(1);
  await append(2);
  await log.truncatePrefix({ index: 2, term: 1 });
  await log.giveUpArchive(0);
  await assert.rejects(append(3), /the log could not be written \(read-only file system\)/);
});

test('a torn batch with mostly zeros is discarded at any offset in its sector', async () => {
  const options = { maxSegmentBytes: 1 << 14 };
  const data = Buffer.alloc(2000);
  for (let at = data.length - 1; at > 0; at -= 512) data[at] = 1;
  for (let padding = 1; padding < 512; padding += 32) {
    const disk = new MemoryDisk();
    const { log } = await open(disk, options);
    for (const [at, bytes] of [Buffer.alloc(padding, 1), data].entries()) {
      const entries = [{ index: at + 1, term: 1, kind: EntryKind.Normal, data: bytes }];
      await log.append({ hardState: { term: 1, vote: 0, commit: 0 }, entries, configuration: null });
    }
    await log.close();
    const file = await disk.open(`${DIRECTORY}/${(await disk.list(DIRECTORY))[0]}`, 'write');
    await file.write([Buffer.alloc(512)], 1536);
    const torn = await open(disk, options);
    assert.equal(torn.restored.entries.length, 1);
    await torn.log.close();
  }
});
