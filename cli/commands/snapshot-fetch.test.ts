import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import {
  afterChunk,
  CHAIN_BEGIN,
  encodeHeaderChunk,
  encodeRowsChunk,
} from '../../node/data-directory/snapshot-format/chunks.ts';
import { INITIAL_MEMBERS } from '../../node/store/testing/store-under-test.ts';
import { setProxyVariables, startRefusingProxy } from '../../test/harness/http-proxy.ts';
import { fetchSnapshot } from './snapshot-fetch.ts';

async function serve(t: TestContext, listener: RequestListener): Promise<{ url: string; directory: string }> {
  const server = createServer(listener);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const directory = mkdtempSync(join(tmpdir(), 'quorate-fetch-'));
  t.after(() => {
    server.closeAllConnections();
    server.close();
    rmSync(directory, { recursive: true });
  });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/snapshot`, directory };
}

function snapshotAt(revision: number): Buffer {
  const header = encodeHeaderChunk({
    format: 1,
    clusterId: 'c1',
    index: 1,
    term: 1,
    membership: INITIAL_MEMBERS,
    revision,
  });
  return Buffer.concat([header, encodeRowsChunk([], true, afterChunk(header, CHAIN_BEGIN))]);
}

const CONTENT = snapshotAt(7);

test('a repeated command compares its file with the source, and repeats its report', async (t) => {
  let requests = 0;
  const { url, directory } = await serve(t, (_, response) => {
    requests += 1;
    response.end(CONTENT);
  });
  const file = join(directory, 'snapshot');
  const withSecrets = `${url.replace('//', '//user:secret@')}?signature=secret`;
  const report = { cluster_id: 'c1', revision: 7 };
  assert.deepEqual(await fetchSnapshot(withSecrets, file), { isNew: true, report });
  assert.deepEqual(readFileSync(file), CONTENT);
  assert.equal(statSync(file).mode & 0o777, 0o600);
  assert.doesNotMatch(readFileSync(`${file}.source`, 'utf8'), /secret/);
  assert.deepEqual(await fetchSnapshot(withSecrets, file), { isNew: false, report });
  assert.equal(requests, 2);
  rmSync(file);
  assert.equal((await fetchSnapshot(url, file)).isNew, true, 'a record without its file is replaced');
});

test('a file is not taken for the snapshot if its source has changed or is gone, except by an init container', async (t) => {
  let content: Buffer | null = CONTENT;
  const { url, directory } = await serve(t, (_, response) => response.writeHead(content ? 200 : 404).end(content));
  const file = join(directory, 'snapshot');
  const { report } = await fetchSnapshot(url, file);
  content = snapshotAt(8);
  await assert.rejects(fetchSnapshot(url, file), /differs from the snapshot that the source has now: remove it/);
  content = null;
  await assert.rejects(fetchSnapshot(url, file), /returned HTTP 404/);
  assert.deepEqual(await fetchSnapshot(url, file, { reportFile: '/dev/termination-log' }), { isNew: false, report });
  assert.deepEqual(readFileSync(file), CONTENT);
  assert.deepEqual(readdirSync(directory), ['snapshot', 'snapshot.source']);
});

test('a named source is reused after its URL was erased', async (t) => {
  const { url, directory } = await serve(t, (_, response) => response.end(CONTENT));
  const file = join(directory, 'snapshot');
  await fetchSnapshot(url, file, { source: 'first' });
  assert.equal((await fetchSnapshot('', file, { source: 'first' })).isNew, false);
  for (const options of [{}, { source: 'second' }])
    await assert.rejects(fetchSnapshot('', file, options), /was not created from this source/);
});

test('a file from another request is not taken for the snapshot', async (t) => {
  const { url, directory } = await serve(t, (_, response) => response.end(CONTENT));
  const file = join(directory, 'snapshot');
  await fetchSnapshot(url, file);
  for (const other of [`${url}/other`, `${url}?version=2`])
    await assert.rejects(fetchSnapshot(other, file), /was not created from this source/);
  await assert.rejects(fetchSnapshot(url, file, { preserveRevisions: true }), /was not created from this source/);
});

test("a user's file is neither used nor removed, even beside a record", async (t) => {
  const { url, directory } = await serve(t, (_, response) => response.end(CONTENT));
  const [unrelated, replaced] = [join(directory, 'unrelated'), join(directory, 'replaced')];
  await fetchSnapshot(url, replaced);
  for (const content of [snapshotAt(3), gzipSync(CONTENT), Buffer.from('notes')]) {
    for (const file of [unrelated, replaced]) {
      writeFileSync(file, content);
      await assert.rejects(fetchSnapshot(url, file), /already exists, and .*: remove it, or choose another file/);
      assert.deepEqual(readFileSync(file), content);
    }
  }
  writeFileSync(join(directory, 'new.source'), 'notes');
  await assert.rejects(fetchSnapshot(url, join(directory, 'new')), /new\.source already exists/);
});

test('copies a file URL', async (t) => {
  const { directory } = await serve(t, () => {});
  const [source, file] = [join(directory, 'of etcd'), join(directory, 'snapshot')];
  writeFileSync(source, CONTENT);
  await fetchSnapshot(pathToFileURL(source).href, file);
  assert.deepEqual(readFileSync(file), CONTENT);
  assert.equal(statSync(file).mode & 0o777, 0o600);
});

test('a rejected or interrupted download leaves nothing behind', async (t) => {
  const { url, directory } = await serve(t, (request, response) => {
    if (request.url === '/snapshot') {
      response.writeHead(404).end();
      return;
    }
    response.writeHead(200, { 'content-length': '1000' });
    response.write('half', () => response.destroy());
  });
  await assert.rejects(fetchSnapshot(url, join(directory, 'a')), /returned HTTP 404/);
  await assert.rejects(
    fetchSnapshot(`${url}/broken`, join(directory, 'b')),
    /cannot fetch the snapshot: UND_ERR_SOCKET \(the connection broke/,
  );
  assert.deepEqual(readdirSync(directory), []);
});

test('honors the standard proxy variables', async (t) => {
  const asked: string[] = [];
  const { url, directory } = await serve(t, (request, response) => {
    asked.push(new URL(request.url!, `http://${request.headers.host}`).href);
    response.end(CONTENT);
  });
  setProxyVariables(t, { HTTP_PROXY: new URL(url).origin });
  // The name does not resolve, so only the proxy can reach the server.
  await fetchSnapshot('http://backups.invalid/snapshot', join(directory, 'a'));
  assert.deepEqual(asked, ['http://backups.invalid/snapshot']);
  process.env['HTTP_PROXY'] = 'http://no url';
  await assert.rejects(fetchSnapshot(url, join(directory, 'b')), /cannot use the proxy in HTTP_PROXY .*: /);
});

test('a CIDR range in NO_PROXY exempts a server, but not the target of its redirect', async (t) => {
  const { url, directory } = await serve(t, (request, response) => {
    if (request.url === '/snapshot/moved') response.writeHead(302, { location: 'http://backups.invalid/' });
    response.end(CONTENT);
  });
  const proxy = await startRefusingProxy(t);
  setProxyVariables(t, { HTTP_PROXY: proxy.url, NO_PROXY: '127.0.0.0/8' });
  await fetchSnapshot(url, join(directory, 'a'));
  await assert.rejects(fetchSnapshot(`${url}/moved`, join(directory, 'b')), {
    message: new RegExp(`HTTP 403.*, through the proxy ${proxy.host}$`),
  });
});

test('a malformed proxy does not affect an exempt server', async (t) => {
  const { url, directory } = await serve(t, (_, response) => response.end(CONTENT));
  setProxyVariables(t, { HTTP_PROXY: 'not a URL', NO_PROXY: '127.0.0.0/8' });
  await fetchSnapshot(url, join(directory, 'a'));
});

test('a rejected proxy password is reported with the status, with and without a tunnel', async (t) => {
  const { directory } = await serve(t, () => {});
  const proxy = await startRefusingProxy(t, 407);
  setProxyVariables(t, { HTTP_PROXY: proxy.url });
  const message = new RegExp(`^(?!.*secret).*HTTP 407.*, through the proxy ${proxy.host}$`);
  const check = (scheme: string): Promise<void> =>
    assert.rejects(fetchSnapshot(`${scheme}://backups.invalid/`, join(directory, scheme)), { message });
  await Promise.all(['http', 'https'].map(check));
});

test('resumes a download after a broken connection', async (t) => {
  const ranges: (string | undefined)[] = [];
  const { url, directory } = await serve(t, ({ headers: { range } }, response) => {
    ranges.push(range);
    if (range !== undefined)
      return void response
        .writeHead(206, { etag: '"1"', 'content-length': CONTENT.length - 3 })
        .end(CONTENT.subarray(3));
    response.writeHead(200, { etag: '"1"', 'content-length': CONTENT.length });
    return void response.write(CONTENT.subarray(0, 3), () => response.destroy());
  });
  const file = join(directory, 'snapshot');
  await fetchSnapshot(url, file);
  assert.deepEqual(readFileSync(file), CONTENT);
  assert.deepEqual(ranges, [undefined, 'bytes=3-']);
});

test('errors do not reveal the secret of a presigned URL', async (t) => {
  const { url, directory } = await serve(t, (_, response) => void response.writeHead(403).end());
  await assert.rejects(fetchSnapshot(`${url}?signature=secret`, join(directory, 'a')), {
    message:
      "the snapshot URL returned HTTP 403 (check the URL's credentials, and whether a presigned URL has expired)",
  });
});

test('an unreadable file URL is not quoted', async (t) => {
  const { directory } = await serve(t, () => {});
  for (const [url, code] of [
    ['file:///user:secret@backups/db', 'ENOENT'],
    ['file://user:secret@backups/db', 'ERR_INVALID_URL'],
  ] as const) {
    const message = `cannot copy the snapshot file: ${code} (check the file's path and permissions)`;
    await assert.rejects(fetchSnapshot(url, join(directory, 'a')), { message });
  }
});

test('an invalid download is not stored under the target name', async (t) => {
  const { url, directory } = await serve(t, (_, response) => void response.end('an error page'));
  await assert.rejects(fetchSnapshot(url, join(directory, 'a')), /Copy the file again/);
  assert.deepEqual(readdirSync(directory), []);
});
