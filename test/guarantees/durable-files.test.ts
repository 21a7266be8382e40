/** Files that are written outside the simulated disk survive a power loss, once their writer has reported success. */
import assert from 'node:assert/strict';
import fs, { fstatSync, readdirSync, statSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { mock, type TestContext, test } from 'node:test';
import { createTestDirectory } from '../harness/temporary-directory.ts';

let onSync = (_descriptor: number): void => {};
for (const name of ['fsync', 'fdatasync'] as const) {
  mock.method(fs, name, (descriptor: number, done: fs.NoParamCallback) => {
    onSync(descriptor);
    setImmediate(done, null);
  });
}
syncBuiltinESMExports();
// These modules keep the sync functions that they find when they load.
const { DirectoryDestination } = await import('../../backup/destination/directory.ts');
const { createSnapshotFile } = await import('../../cli/snapshot/save.ts');
const { ChunkWriter } = await import('../../node/data-directory/file-chunks.ts');
const { systemDisk } = await import('../../node/data-directory/system-disk.ts');

const content = Buffer.from('content');

/** Runs `write` in an empty directory, and asserts that it has synced the content and the name of each path. */
async function assertDurable(t: TestContext, paths: string[], write: (root: string) => Promise<void>): Promise<void> {
  const root = createTestDirectory(t);
  const list = (): string[] => readdirSync(root, { recursive: true, encoding: 'utf8' }).sort();
  const inodeOf = (path: string) => statSync(join(root, path), { bigint: true }).ino;
  const syncedSizes = new Map<bigint, number>();
  const syncedNames = new Map<bigint, readonly string[]>();
  onSync = (descriptor) => {
    const stats = fstatSync(descriptor, { bigint: true });
    if (stats.isFile()) syncedSizes.set(stats.ino, Number(stats.size));
    const directory = ['.', ...list()].find((path) => stats.isDirectory() && inodeOf(path) === stats.ino);
    if (directory !== undefined) syncedNames.set(stats.ino, readdirSync(join(root, directory)));
  };
  await write(root);

  assert.deepEqual(list(), paths);
  const lostNames = paths.filter((path) => !syncedNames.get(inodeOf(dirname(path)))?.includes(basename(path)));
  const files = paths.filter((path) => statSync(join(root, path)).isFile());
  const lostContents = files.filter((path) => syncedSizes.get(inodeOf(path)) !== content.length);
  assert.deepEqual({ lostNames, lostContents }, { lostNames: [], lostContents: [] });
}

test('a backup in a new directory is durable', (t) =>
  assertDurable(t, ['a', 'a/b', 'a/b/backup'], (root) =>
    new DirectoryDestination(join(root, 'a')).create('b/backup', Readable.from([content])),
  ));

test('a snapshot that is saved in a new directory is durable', (t) =>
  assertDurable(t, ['a', 'a/b', 'a/b/snapshot'], (root) =>
    createSnapshotFile(join(root, 'a/b/snapshot'), (write) => write(content)),
  ));

test("the files of a leader's snapshot are durable before a follower installs them", (t) =>
  assertDurable(t, ['1.sst', '2.sst'], async (root) => {
    const writer = new ChunkWriter(systemDisk, root);
    for (const name of ['1.sst', '2.sst']) await writer.write({ key: Buffer.from(`0000${name}`), value: content });
    await writer.finish();
  }));
