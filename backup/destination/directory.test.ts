import assert from 'node:assert/strict';
import fs, { mkdir, mkdtemp, readdir, rename, rm, utimes, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { after, type TestContext, test } from 'node:test';
import { DirectoryDestination } from './directory.ts';
import { testContract } from './testing/contract.ts';
import { ObjectExists } from './types.ts';

const directories: string[] = [];
after(() => Promise.all(directories.map((directory) => rm(directory, { recursive: true }))));

async function emptyDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-destination-'));
  directories.push(directory);
  return directory;
}

testContract(async () => new DirectoryDestination(join(await emptyDirectory(), 'new')));

/** Makes every link call fail with this code, after running `first`. */
function failLinks(t: TestContext, code: string, first: typeof fs.link = async () => {}): void {
  t.mock.method(fs, 'link', async (...paths: Parameters<typeof fs.link>) => {
    await first(...paths);
    throw Object.assign(new Error(`${code}: link`), { code });
  });
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
}

test('fulfills the contract on a volume without hard links', async (t) => {
  failLinks(t, 'ENOTSUP');
  const destination = new DirectoryDestination(await emptyDirectory());
  await destination.create('a', Readable.from([Buffer.from('first')]));
  await assert.rejects(destination.create('a', Readable.from([Buffer.from('second')])), ObjectExists);
  assert.equal((await buffer(destination.read('a'))).toString(), 'first');
  assert.deepEqual(await destination.list(''), ['a']);
});

test('recognizes its own file after a repeated link request', async (t) => {
  const { link } = fs;
  failLinks(t, 'EEXIST', link);
  const destination = new DirectoryDestination(await emptyDirectory());
  await destination.create('a', Readable.from([Buffer.from('first')]));
  assert.equal((await buffer(destination.read('a'))).toString(), 'first');
});

test('reports a file at the destination path', async () => {
  const file = join(await emptyDirectory(), 'file');
  await writeFile(file, '');
  for (const path of [file, join(file, 'below')]) {
    const message = `${path}: the backup destination is a file, not a directory`;
    await assert.rejects(new DirectoryDestination(path).list('cluster/snapshots'), { name: 'BackupError', message });
  }
});

test('never lists abandoned temporary files, and removes them later', async () => {
  const directory = await emptyDirectory();
  for (const name of ['.unfinished-old', '.unfinished-young']) await writeFile(join(directory, name), 'half');
  await utimes(join(directory, '.unfinished-old'), 0, 0);
  const destination = new DirectoryDestination(directory);
  await destination.create('a', (async function* () {})());
  assert.deepEqual(await destination.list(''), ['a']);
  assert.deepEqual((await readdir(directory)).sort(), ['.unfinished-young', 'a']);
});

test('does not recreate a directory that disappeared with its volume', async () => {
  const root = join(await emptyDirectory(), 'volume');
  const destination = new DirectoryDestination(root);
  const put = (name: string) => destination.create(name, Readable.from([Buffer.from(name)]));
  await put('cluster/log/1');
  await rename(root, `${root}.away`);
  // An unmounted volume leaves an empty mount point.
  for (const remains of [async () => undefined, () => mkdir(root)]) {
    await remains();
    await assert.rejects(put('cluster/log/2'), { name: 'BackupError', message: /cluster\/log has disappeared/ });
    await assert.rejects(destination.list('cluster/log'), /has disappeared/);
  }
  assert.deepEqual(await readdir(root), []);
  await rm(root, { recursive: true });
  await rename(`${root}.away`, root);
  await put('cluster/log/2');
  assert.deepEqual(await destination.list('cluster/log'), ['1', '2']);
});
