/** Every `quorate snapshot` command that reads a file also reads it zipped or gzipped. */
import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { gunzipSync, gzipSync } from 'node:zlib';
import { zipOf } from '../../node/migration/snapshot-file/testing/zip.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { run } from './testing/program.ts';

const gzipped = await readFile(
  new URL('../../node/migration/snapshot-file/testing/etcd-3.7.snapshot.gz', import.meta.url),
);

async function revisionFrom(args: readonly string[], input: Buffer | string = ''): Promise<number> {
  const { code, stdout, stderr } = await run(['snapshot', ...args, '--json'], { input });
  assert.equal(code, 0, stderr);
  return JSON.parse(stdout).revision;
}

for (const [name, bytes] of Object.entries({ gzipped, zipped: zipOf({ snapshot: gunzipSync(gzipped) }) })) {
  test(`status, restore and fetch read a ${name} etcd snapshot`, async () => {
    await using directory = await temporaryDirectory();
    const [file, fetched] = [join(directory.path, 'file'), join(directory.path, 'fetched')];
    await writeFile(file, bytes);
    assert.equal(await revisionFrom(['status', '-'], bytes), 57);
    assert.equal(await revisionFrom(['restore', file, '--members=1', `--data-dir=${directory.path}/data`]), 57);
    assert.deepEqual((await readdir(`${directory.path}/data`)).sort(), ['cluster.json', 'm1']);
    for (const expected of [/^fetched/, /already holds this snapshot/]) {
      const { stdout, stderr } = await run(['snapshot', 'fetch', pathToFileURL(file).href, fetched]);
      assert.match(stdout, expected, stderr);
    }
    // This is Quorate's own format, as `quorate snapshot save - | gzip` writes it.
    assert.equal(await revisionFrom(['status', '-'], gzipSync(await readFile(fetched))), 57);
    assert.deepEqual((await readdir(directory.path)).sort(), ['data', 'fetched', 'fetched.source', 'file']);
  });
}

test('an error about the content names the compressed file', async () => {
  await using directory = await temporaryDirectory();
  const file = join(directory.path, 'notes.gz');
  await writeFile(file, gzipSync('not a snapshot'));
  const { code, stderr } = await run(['snapshot', 'status', file]);
  assert.equal(code, 1);
  assert.match(stderr, /^quorate: the content of \S+notes\.gz .*\n$/);
});

test('restore --json prints the data directories in the field "folders"', async () => {
  await using directory = await temporaryDirectory();
  const args = ['snapshot', 'restore', '-', '--members=1', `--data-dir=${directory.path}/data`, '--json'];
  const { stdout } = await run(args, { input: gzipped });
  assert.deepEqual(JSON.parse(stdout).folders, [`${directory.path}/data/m1`]);
});
