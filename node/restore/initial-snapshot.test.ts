// @test {"sharesProcess": false}

import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { withoutSecrets } from '../../platform/runtime/url-secrets.ts';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { verifySnapshotFile } from '../data-directory/snapshot-file.ts';
import { systemDisk } from '../data-directory/system-disk.ts';
import { zipOf } from '../migration/snapshot-file/testing/zip.ts';
import type { InitialSnapshot } from '../server/api/types.ts';
import { initialSnapshot, refusalOf } from './initial-snapshot.ts';

const content = randomBytes(3_000_000);
const sha256 = createHash('sha256').update(content).digest('hex');

type Place = {
  readonly directory: string;
  bring(source: string, signal?: AbortSignal): Promise<InitialSnapshot>;
  serve(listener: RequestListener): Promise<string>;
};

async function place(t: TestContext): Promise<Place> {
  const directory = createTestDirectory(t);
  const downloadTo = join(directory, 'restore.snapshot');
  return {
    directory,
    bring: (source, signal = new AbortController().signal) =>
      initialSnapshot({ source, downloadTo, signal, log: () => {} }),
    serve: async (listener) => {
      const server = createServer(listener);
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
      t.after(() => server.close());
      return `http://127.0.0.1:${(server.address() as AddressInfo).port}/s`;
    },
  };
}

test('a local snapshot file is used in place and not deleted', async (t) => {
  const { bring, directory } = await place(t);
  const file = join(directory, 'backup');
  await writeFile(file, content);
  const snapshot = await bring(file);
  await snapshot.release();
  assert.deepEqual([snapshot.path, snapshot.sha256, await readdir(directory)], [file, sha256, ['backup']]);
});

test('an invalid URL is refused, and the error does not quote it', async (t) => {
  const { bring } = await place(t);
  const source = 'https://user:secret@[backups/db?secret';
  await assert.rejects(bring(source), {
    code: 'invalid_request',
    message: /^the snapshot URL is invalid: (?!.*secret)/,
  });
});

test('a missing file is not quoted, because it may be a URL with a wrong or no scheme', async (t) => {
  const { bring } = await place(t);
  for (const source of [
    ...['htps://user:secret@backups/db?secret', 's3://bucket/db', ' htps:/user:secret@b', '"https://b/db?secret"'],
    ...['backups:9000/db?secret', 'user:secret@b/db', 'https//secret@b', 'user:secret@b/db\0'],
    ...['//secret@b/db', '/user:secret@b/db', '/bucket/db?secret', 's3://key:secret@bucket/db'],
    ...['/no/db@monday', './db@monday', 'backups/monday', '//no/db'],
  ]) {
    const cause = source.endsWith('\0') ? 'ERR_INVALID_ARG_VALUE' : 'ENOENT';
    const message =
      `this member cannot read the snapshot file: ${cause} (check the file's path and permissions). ` +
      'If it is a URL, start it with http:// or https://';
    await assert.rejects(bring(source), { code: 'invalid_request', message });
  }
});

test('an I/O error after a download points to the disk, not to the URL', async (t) => {
  const { bring, serve } = await place(t);
  const url = await serve((_, response) => response.end(content));
  t.mock.method(fs, 'createReadStream', () => {
    throw Object.assign(new Error('EIO: i/o error, read'), { code: 'EIO' });
  });
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
  const message = 'this member cannot read the snapshot: EIO: i/o error, read (check the disk)';
  await assert.rejects(bring(`${url}?secret`), { code: 'invalid_request', message });
});

test('a relative path is opened even if it resembles a mistyped URL', async (t) => {
  const { bring, directory } = await place(t);
  const previous = process.cwd();
  process.chdir(directory);
  try {
    fs.mkdirSync('backups:');
    for (const source of ['backups:/db', 'db@monday']) {
      await writeFile(source, content);
      assert.equal((await bring(source)).sha256, sha256);
    }
  } finally {
    process.chdir(previous);
  }
});

test('a URL with a leading space or an uppercase scheme is downloaded', async (t) => {
  const { bring, serve } = await place(t);
  const url = await serve((_, response) => response.end(content));
  for (const source of [` ${url}`, url.toUpperCase()]) {
    assert.equal((await bring(`${source}?secret`)).sha256, sha256);
    assert.equal(withoutSecrets(`${source}?secret`).toLowerCase(), url);
  }
});

test('an etcd snapshot is converted to a temporary file, whose hash the initial members compare', async (t) => {
  const { bring, directory } = await place(t);
  const file = join(directory, 'etcd.snapshot');
  const ofEtcd = gunzipSync(
    await readFile(new URL('../migration/snapshot-file/testing/etcd-3.7.snapshot.gz', import.meta.url)),
  );
  await writeFile(file, ofEtcd);
  const { mock } = t.mock.method(fs, 'createReadStream');
  syncBuiltinESMExports();
  const snapshot = await bring(file);
  // The original is not hashed: that takes minutes for a large snapshot, and the hash is never compared.
  assert.deepEqual(
    mock.calls.map(({ arguments: [path] }) => path),
    [snapshot.path],
  );
  t.mock.restoreAll();
  syncBuiltinESMExports();
  const made = await readFile(snapshot.path);
  assert.equal(snapshot.sha256, createHash('sha256').update(made).digest('hex'));
  assert.equal((await verifySnapshotFile(systemDisk, snapshot.path)).header.revision, 57);
  await snapshot.release();
  await writeFile(file, ofEtcd.subarray(0, -1));
  await assert.rejects(bring(file), { code: 'invalid_request', message: /does not end with its checksum/ });
  assert.deepEqual(await readdir(directory), ['etcd.snapshot']);
  await writeFile(file, ofEtcd);
  await assert.rejects(bring(file, AbortSignal.abort()), { code: 'not_ready' });
  assert.deepEqual(await readdir(directory), ['etcd.snapshot']);
});

test('a disk too full to convert an etcd snapshot is reported as such', () => {
  for (const message of ['ENOSPC: no space left on device, write', 'RocksDB in a: IO error: No space left on device']) {
    assert.throws(
      () => {
        throw refusalOf(new Error(message));
      },
      { code: 'no_space' },
    );
  }
});

test('a missing snapshot fails immediately', async (t) => {
  const { bring, directory, serve } = await place(t);
  await assert.rejects(bring(join(directory, 'none')), { code: 'invalid_request', message: /ENOENT/ });
  const url = await serve((_request, response) => response.writeHead(404).end());
  await assert.rejects(bring(`${url}?secret=1`), {
    code: 'invalid_request',
    message: /^the snapshot URL returned HTTP 404/,
  });
  assert.deepEqual(await readdir(directory), []);
});

test('an interrupted download resumes', async (t) => {
  const { bring, directory, serve } = await place(t);
  const ranges: (string | undefined)[] = [];
  const url = await serve((request, response) => {
    ranges.push(request.headers.range);
    const from = Number(/^bytes=(\d+)-$/.exec(request.headers.range ?? '')?.[1] ?? 0);
    const headers = { ETag: '"1"', 'Content-Length': content.length - from };
    response.writeHead(from === 0 ? 200 : 206, headers);
    if (from > 0) return void response.end(content.subarray(from));
    response.write(content.subarray(0, 1_000_000), () => response.destroy());
  });
  const snapshot = await bring(url);
  assert.equal(snapshot.sha256, sha256);
  assert.deepEqual(await readFile(snapshot.path), content);
  assert.equal((await stat(snapshot.path)).mode & 0o777, 0o600);
  assert.equal(ranges.length, 2);
  assert.match(ranges[1] ?? '', /^bytes=[1-9]/);
  await snapshot.release();
  assert.deepEqual(await readdir(directory), []);
});

test('a download restarts if the server does not support ranges or the snapshot has changed', async (t) => {
  const { bring, serve } = await place(t);
  let requests = 0;
  const url = await serve((_request, response) => {
    response.writeHead(200, { ETag: `"${++requests}"`, 'Content-Length': content.length });
    if (requests > 1) return void response.end(content);
    response.write(randomBytes(500_000), () => response.destroy());
  });
  assert.equal((await bring(url)).sha256, sha256);
});

test('a download retries after server errors, until the member stops', async (t) => {
  const { bring, directory, serve } = await place(t);
  let requests = 0;
  const url = await serve((_request, response) => {
    if (++requests === 1) response.writeHead(503).end();
    else response.end(content);
  });
  assert.equal((await bring(url)).sha256, sha256);
  const stop = new AbortController();
  const silent = await serve(() => stop.abort());
  await assert.rejects(bring(silent, stop.signal), { code: 'not_ready' });
  assert.deepEqual(await readdir(directory), []);
});

test('a compressed etcd snapshot bootstraps the same state, from a file or a URL', async (t) => {
  const { bring, serve, directory } = await place(t);
  const gzipped = await readFile(new URL('../migration/snapshot-file/testing/etcd-3.7.snapshot.gz', import.meta.url));
  const files = { plain: gunzipSync(gzipped), gzipped, zipped: zipOf({ snapshot: gunzipSync(gzipped) }) };
  for (const [name, bytes] of Object.entries(files)) await writeFile(join(directory, name), bytes);
  const url = await serve((_request, response) => response.end(files.zipped));
  const hashes = new Set<string>();
  for (const source of [...Object.keys(files).map((name) => join(directory, name)), url]) {
    const snapshot = await bring(source);
    assert.equal((await verifySnapshotFile(systemDisk, snapshot.path)).header.revision, 57);
    hashes.add(snapshot.sha256);
    await snapshot.release();
  }
  assert.equal(hashes.size, 1);
  assert.deepEqual((await readdir(directory)).sort(), Object.keys(files).sort());
});
