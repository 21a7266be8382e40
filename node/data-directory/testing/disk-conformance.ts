/** Conformance tests that every `Disk` must pass when no faults are injected. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import type { Disk } from '../disk.ts';

export type DiskPlace = {
  readonly disk: Disk;
  /** An existing, empty directory. */
  readonly directory: string;
  dispose(): Promise<void>;
};

export function diskConformance(name: string, create: () => Promise<DiskPlace>): void {
  const within = async (run: (disk: Disk, directory: string) => Promise<void>): Promise<void> => {
    const { disk, directory, dispose } = await create();
    try {
      await run(disk, directory);
    } finally {
      await dispose();
    }
  };
  const failsWith = (code: string) => (error: NodeJS.ErrnoException) => error.code === code;

  describe(`${name} as a disk`, () => {
    test('chunks are written consecutively at the given position and read back', () =>
      within(async (disk, directory) => {
        const file = await disk.open(join(directory, 'a'), 'create');
        const many = Array.from({ length: 2000 }, (_, at) => Buffer.alloc(at % 7, at));
        await file.write([Buffer.from('abc'), Buffer.alloc(0), Buffer.from('def')], 2);
        await file.sync();
        await file.writeDurably(many, 8);
        assert.deepEqual(await file.read(0, 8), Buffer.from('\0\0abcdef'));
        assert.deepEqual(await file.read(8, 100_000), Buffer.concat(many));
        assert.equal(await file.size(), 8 + Buffer.concat(many).length);
        assert.deepEqual(await file.read(await file.size(), 10), Buffer.alloc(0));
        await file.truncate(4);
        assert.deepEqual(await file.read(0, 100), Buffer.from('\0\0ab'));
        await file.close();
      }));

    test('the caller can reuse the chunks once a write has resolved', () =>
      within(async (disk, directory) => {
        const file = await disk.open(join(directory, 'a'), 'create');
        const chunk = Buffer.from('abc');
        await file.write([chunk], 0);
        chunk.fill(0);
        assert.deepEqual(await file.read(0, 3), Buffer.from('abc'));
        await file.close();
      }));

    test('create fails for an existing file, and open fails for a missing one', () =>
      within(async (disk, directory) => {
        const path = join(directory, 'a');
        await assert.rejects(disk.open(path, 'read'), failsWith('ENOENT'));
        await assert.rejects(disk.open(path, 'write'), failsWith('ENOENT'));
        await (await disk.open(path, 'create')).close();
        await assert.rejects(disk.open(path, 'create'), failsWith('EEXIST'));
        await (await disk.open(path, 'write')).close();
        await assert.rejects(disk.remove(join(directory, 'b')), failsWith('ENOENT'));
        await assert.rejects(disk.rename(join(directory, 'b'), path), failsWith('ENOENT'));
      }));

    test('files are listed in order, replaced by a rename, and removed with their directory', () =>
      within(async (disk, directory) => {
        for (const name of ['b', 'a', 'c']) {
          const file = await disk.open(join(directory, name), 'create');
          await file.write([Buffer.from(name)], 0);
          await file.close();
        }
        await disk.rename(join(directory, 'c'), join(directory, 'a'));
        await disk.makeDirectory(join(directory, 'x', 'y'));
        await disk.makeDirectory(join(directory, 'x', 'y'));
        await disk.syncDirectory(directory);
        assert.deepEqual(await disk.list(directory), ['a', 'b', 'x']);
        const renamed = await disk.open(join(directory, 'a'), 'read');
        assert.deepEqual(await renamed.read(0, 9), Buffer.from('c'));
        await renamed.close();
        await disk.remove(join(directory, 'b'));
        await disk.removeDirectory(join(directory, 'x'));
        await disk.removeDirectory(join(directory, 'x'));
        assert.deepEqual(await disk.list(directory), ['a']);
        await assert.rejects(disk.list(join(directory, 'x')), failsWith('ENOENT'));
        assert.ok((await disk.freeBytes(directory)) > 0);
      }));
  });
}
