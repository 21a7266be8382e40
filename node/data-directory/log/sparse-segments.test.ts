import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { type Entry, EntryKind } from '../../raft/types.ts';
import { LogFailed } from '../errors.ts';
import { MemoryDisk } from '../testing/memory-disk.ts';
import { openLog } from './open-log.ts';
import { segmentPath } from './segment-file.ts';

const SEGMENT_BYTES = 3 << 20;
const LOW_BYTES = 10 * SEGMENT_BYTES;

/** Writes large batches until the active segment and the next one, numbers 3 and 4, are sparse. */
async function setUp(t: TestContext) {
  const disk = new MemoryDisk();
  const faults: { write?: string; sync?: string } = {};
  const failWith = (code?: string) => code && assert.fail(Object.assign(new Error(code), { code }));
  /** By path, the length of the part that was written without a hole. */
  const allocated = new Map<string, number>();
  const open = disk.open.bind(disk);
  t.mock.method(disk, 'open', async (...[path, mode]: Parameters<typeof open>) => {
    const file = await open(path, mode);
    if (mode !== 'create') return file;
    const [write, sync] = [file.write.bind(file), file.sync.bind(file)];
    file.write = async (chunks, position) => {
      failWith(faults.write);
      const [before, end] = [allocated.get(path) ?? 0, position + Buffer.concat(chunks).length];
      if (position <= before) allocated.set(path, Math.max(before, end));
      await write(chunks, position);
    };
    file.sync = async () => {
      failWith(faults.sync);
      await sync();
    };
    return file;
  });
  const sizes = { maxSegmentBytes: SEGMENT_BYTES, maxArchiveBytes: 0, beganAfter: 0 };
  const options = { disk, directory: '/data/log', incarnation: '1'.repeat(32), ...sizes };
  let { log } = await openLog(options);
  const entries: Entry[] = [];
  const append = (bytes: number) => {
    entries.push({ kind: EntryKind.Normal, index: entries.length + 1, term: 1, data: Buffer.alloc(bytes, 1) });
    return log.append({ hardState: { term: 1, vote: 0, commit: 0 }, configuration: null, entries: entries.slice(-1) });
  };
  for (let n = 0; n < 5; n += 1) await append(1 << 20);
  return {
    faults,
    append,
    reserve: async (freeBytes: number) => {
      await log.reserveSpace(freeBytes);
      return [3, 4].filter((number) => allocated.get(segmentPath(options.directory, number)) === SEGMENT_BYTES);
    },
    restart: async () => {
      await log.close();
      const opened = await openLog(options);
      assert.equal(opened.restored.entries.length, entries.length);
      log = opened.log;
    },
  };
}

for (const isRestarted of [false, true]) {
  test(`sparse segments get their space when the disk runs low${isRestarted ? ' after a restart' : ''}`, async (t) => {
    const { reserve, restart } = await setUp(t);
    if (isRestarted) await restart();
    assert.deepEqual(await reserve(64 * SEGMENT_BYTES), []);
    assert.deepEqual(await reserve(SEGMENT_BYTES), []);
    assert.deepEqual(await reserve(LOW_BYTES), [3, 4]);
    await restart();
  });
}

test('the zeros overwrite no concurrent append, even across a change of segments', async (t) => {
  const { append, reserve, restart } = await setUp(t);
  const reserving = reserve(LOW_BYTES);
  for (const bytes of [10, 3 << 19, 1 << 20, 10, 3 << 19, 10]) await append(bytes);
  await reserving;
  await restart();
});

test('a full disk only postpones the allocation, but a failed sync ends the log', async (t) => {
  const { faults, append, reserve } = await setUp(t);
  faults.write = 'ENOSPC';
  assert.deepEqual(await reserve(LOW_BYTES), []);
  delete faults.write;
  await append(10);
  faults.sync = 'ENOSPC';
  await reserve(LOW_BYTES);
  delete faults.sync;
  await assert.rejects(append(10), LogFailed);
});
