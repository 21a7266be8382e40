import assert from 'node:assert/strict';
import { mkdtemp, open, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { FaultyDisk } from '../../test/harness/faulty-disk.ts';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { systemDisk } from './system-disk.ts';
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
  const directory = createTestDirectory(t);
  const handle = await open(directory, 'r');
  await handle.close();
  const notImplemented = (): never => assert.fail('Method not implemented.');
  for (const method of ['sync', 'datasync'] as const)
    t.mock.method(Object.getPrototypeOf(handle), method, notImplemented);
  const file = await systemDisk.open(join(directory, 'file'), 'create');
  await file.write([Buffer.alloc(1 << 20)], 0);
  await file.sync();
  await file.close();
  await systemDisk.syncDirectory(directory);
});

test('new files and directories are readable only by their owner', async (t) => {
  const directory = createTestDirectory(t);
  const made = join(directory, 'data/log');
  await systemDisk.makeDirectory(made);
  await (await systemDisk.open(join(made, 'file'), 'create')).close();
  for (const path of [join(directory, 'data'), made, join(made, 'file')])
    assert.equal((await stat(path)).mode & 0o077, 0, path);
});

test('a large read returns every byte between runs of zeros', async (t) => {
  const directory = createTestDirectory(t);
  const content = Buffer.alloc((9 << 20) + 5);
  for (const at of [1, 1 << 20, (3 << 20) + 1, content.length - 1]) content[at] = 7;
  await writeFile(join(directory, 'file'), content);
  const file = await systemDisk.open(join(directory, 'file'), 'read');
  const read = await file.read(1, 16 << 20);
  await file.close();
  assert.ok(read.equals(content.subarray(1)));
});
