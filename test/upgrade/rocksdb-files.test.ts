/** Tests that the RocksDB of the last release reads the files of this one, as after a rollback or a snapshot transfer. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { openRocksDbEngine } from '../../node/data-directory/rocksdb-engine.ts';
import type { EngineOperation } from '../../node/store/engine/engine.ts';
import { lastRelease } from '../../tools/release/releases.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { releasedTree } from './released-tree.ts';

const ROWS = 20_000;
const keyOf = (row: number): Buffer => Buffer.from(`k/a/long/common/prefix/${String(row).padStart(8, '0')}`);
const rows = Array.from({ length: ROWS }, (_, row) => row);

/** Runs in its own process, because one process must not load two versions of RocksDB. */
const READ = `
  import { openRocksDbEngine } from './node/data-directory/rocksdb-engine.ts';
  import { rocksDbFiles } from './node/data-directory/rocksdb-files.ts';
  const [, directory, scratch] = process.argv;
  await rocksDbFiles.check(directory, scratch);
  const engine = await openRocksDbEngine(directory);
  const rows = await engine.scan({ from: Buffer.from('k'), to: Buffer.from('l') }, { limit: ${ROWS} });
  // Unlike a scan, a lookup uses the Bloom filters.
  const values = await engine.getMany(rows.map(({ key }) => key));
  console.log(JSON.stringify(rows.map(({ key }, at) => key + '=' + values[at])));
  await engine.close();`;

test(`${lastRelease.version} verifies and reads compacted files, flushed files and range tombstones`, async () => {
  await using directory = await temporaryDirectory();
  const [data, scratch] = [join(directory.path, 'data'), join(directory.path, 'scratch')];
  await mkdir(scratch);
  const puts = (of: readonly number[], value: string): EngineOperation[] =>
    of.map((row) => ({ kind: 'Put', key: keyOf(row), value: Buffer.from(value) }));
  const engine = await openRocksDbEngine(data);
  await engine.write(puts(rows, 'compacted'));
  await engine.reclaim({ spareBytes: async () => 2 ** 40, shouldContinue: async () => true });
  await engine.write([
    ...puts(rows.slice(ROWS / 2), 'flushed'),
    { kind: 'DeleteRange', from: keyOf(1), to: keyOf(100) },
    { kind: 'Delete', key: keyOf(0) },
  ]);
  await engine.flush();
  await engine.close();
  assert.equal((await readdir(data)).filter((name) => name.endsWith('.sst')).length, 2);

  const args = ['--input-type=module', '--eval', READ, data, scratch];
  const options = { cwd: await releasedTree(lastRelease), maxBuffer: 2 ** 24 };
  const { stdout } = await promisify(execFile)(process.execPath, args, options);
  const expected = rows.slice(100).map((row) => `${keyOf(row).toString()}=${row < ROWS / 2 ? 'compacted' : 'flushed'}`);
  assert.deepEqual(JSON.parse(stdout), expected);
});
