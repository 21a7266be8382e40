import assert from 'node:assert/strict';
import { fdatasyncSync, writevSync } from 'node:fs';
import { mkdtemp, open, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { FaultyDisk } from '../../test/harness/faulty-disk.ts';
import type { Disk } from './disk.ts';
import { createSystemDisk, systemDisk } from './system-disk.ts';
import { diskConformance } from './testing/disk-conformance.ts';

diskConformance('The file system', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-disk-'));
  return { disk: systemDisk, directory, dispose: () => rm(directory, { recursive: true }) };
});

diskConformance('The disk of the crash tests', async () => {
  const { disk } = new FaultyDisk().boot();
  return { disk, directory: '/data', dispose: async () => {} };
});

test('files are synced even if file handles lack sync, as under Yarn', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-disk-'));
  t.after(() => rm(directory, { recursive: true }));
  const handle = await open(directory, 'r');
  await handle.close();
  const notImplemented = (): never => assert.fail('Method not implemented.');
  for (const method of ['sync', 'datasync'] as const)
    t.mock.method(Object.getPrototypeOf(handle), method, notImplemented);
  const file = await systemDisk.open(join(directory, 'file'), 'create');
  // Too large for the main thread, which always syncs by descriptor.
  await file.write([Buffer.alloc(1 << 20)], 0);
  await file.sync();
  await file.close();
  await systemDisk.syncDirectory(directory);
});

test('new files and directories are readable only by their owner', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-disk-'));
  t.after(() => rm(directory, { recursive: true }));
  const made = join(directory, 'data/log');
  await systemDisk.makeDirectory(made);
  await (await systemDisk.open(join(made, 'file'), 'create')).close();
  for (const path of [join(directory, 'data'), made, join(made, 'file')])
    assert.equal((await stat(path)).mode & 0o077, 0, path);
});

/** A disk that counts blocking writes and fsyncs, and lets the test set their duration. */
class TimedDisk {
  writeMs = 0;
  syncMs = 0;
  held = { writes: 0, syncs: 0 };
  readonly disk: Disk = createSystemDisk({
    write: (fd, chunks, position) => {
      this.held.writes += 1;
      this.#nowMs += this.writeMs;
      return writevSync(fd, chunks as Uint8Array[], position);
    },
    sync: (fd) => {
      this.held.syncs += 1;
      this.#nowMs += this.syncMs;
      fdatasyncSync(fd);
    },
    nowMs: () => this.#nowMs,
  });
  #nowMs = 0;
}

async function withDirectory(run: (directory: string) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-disk-'));
  try {
    await run(directory);
  } finally {
    await rm(directory, { recursive: true });
  }
}

for (const [stalled, times] of Object.entries({
  write: { writeMs: 5000, syncMs: 0.1 },
  sync: { writeMs: 0.1, syncMs: 5000 },
  'write and sync together': { writeMs: 8, syncMs: 8 },
})) {
  test(`after a ${stalled} blocks the main thread, later writes move off it and all data is written`, () =>
    withDirectory(async (directory) => {
      const timed = new TimedDisk();
      const file = await timed.disk.open(join(directory, 'a'), 'create');
      const append = async (at: number): Promise<void> => {
        await file.write([Buffer.from([at])], at);
        await file.sync();
      };
      await append(0);
      await append(1);
      assert.deepEqual(timed.held, { writes: 2, syncs: 2 });
      Object.assign(timed, times);
      await append(2);
      for (let at = 3; at < 100; at += 1) await append(at);
      assert.deepEqual(timed.held, { writes: 3, syncs: 3 });
      assert.deepEqual(await file.read(0, 1000), Buffer.from(Array.from({ length: 100 }, (_, at) => at)));
      await file.close();
    }));
}

test('a stall counts even if the unsynced data then grows too large for the main thread', () =>
  withDirectory(async (directory) => {
    const timed = new TimedDisk();
    const file = await timed.disk.open(join(directory, 'a'), 'create');
    timed.writeMs = 5000;
    await file.write([Buffer.alloc(1)], 0);
    await file.write([Buffer.alloc(200_000)], 1);
    await file.sync();
    await file.write([Buffer.alloc(1)], 0);
    await file.sync();
    assert.deepEqual(timed.held, { writes: 1, syncs: 0 });
    await file.close();
  }));

test('a large read returns every byte between runs of zeros', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-disk-'));
  t.after(() => rm(directory, { recursive: true }));
  const content = Buffer.alloc((9 << 20) + 5);
  for (const at of [1, 1 << 20, (3 << 20) + 1, content.length - 1]) content[at] = 7;
  await writeFile(join(directory, 'file'), content);
  const file = await systemDisk.open(join(directory, 'file'), 'read');
  const read = await file.read(1, 16 << 20);
  await file.close();
  assert.ok(read.equals(content.subarray(1)));
});
