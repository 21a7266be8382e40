import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { setProxyVariables, startRefusingProxy } from '../../test/harness/http-proxy.ts';
import { fetchSnapshot } from './snapshot-fetch.ts';

async function serve(t: TestContext, listener: RequestListener): Promise<{ url: string; directory: string }> {
  const server = createServer(listener);
  // As a proxy, the server is also the other end of each tunnel. Node.js 24 opens one even for plain HTTP.
  server.on('connect', (_, socket) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    server.emit('connection', socket);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const directory = mkdtempSync(join(tmpdir(), 'quorate-fetch-'));
  t.after(() => {
    server.closeAllConnections();
    server.close();
    rmSync(directory, { recursive: true });
  });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/snapshot`, directory };
}

const good = async (): Promise<void> => {};

test('a file is fetched once', async (t) => {
  let requests = 0;
  const { url, directory } = await serve(t, (_, response) => {
    requests += 1;
    response.end('content');
  });
  const file = join(directory, 'snapshot');
  assert.equal(await fetchSnapshot(url, file, good), true);
  assert.equal(readFileSync(file, 'utf8'), 'content');
  assert.equal(statSync(file).mode & 0o777, 0o600);
  assert.equal(await fetchSnapshot(url, file, good), false);
  assert.equal(requests, 1);
});

test('copies a file URL', async (t) => {
  const { directory } = await serve(t, () => {});
  const [source, file] = [join(directory, 'of etcd'), join(directory, 'snapshot')];
  writeFileSync(source, 'content');
  await fetchSnapshot(pathToFileURL(source).href, file, good);
  assert.equal(readFileSync(file, 'utf8'), 'content');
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
  await assert.rejects(fetchSnapshot(url, join(directory, 'a'), good), /returned HTTP 404/);
  await assert.rejects(
    fetchSnapshot(`${url}/broken`, join(directory, 'b'), good),
    /cannot fetch the snapshot: UND_ERR_SOCKET \(the connection broke/,
  );
  assert.deepEqual(readdirSync(directory), []);
});

test('honors the standard proxy variables', async (t) => {
  const asked: string[] = [];
  const { url, directory } = await serve(t, (request, response) => {
    asked.push(new URL(request.url!, `http://${request.headers.host}`).href);
    response.end('content');
  });
  setProxyVariables(t, { HTTP_PROXY: new URL(url).origin });
  // The name does not resolve, so only the proxy can reach the server.
  await fetchSnapshot('http://backups.invalid/snapshot', join(directory, 'a'), good);
  assert.deepEqual(asked, ['http://backups.invalid/snapshot']);
  process.env['HTTP_PROXY'] = 'http://no url';
  await assert.rejects(fetchSnapshot(url, join(directory, 'b'), good), /cannot use the proxy in HTTP_PROXY .*: /);
});

test('a CIDR range in NO_PROXY exempts a server, but not the target of its redirect', async (t) => {
  const { url, directory } = await serve(t, (request, response) => {
    if (request.url === '/snapshot/moved') response.writeHead(302, { location: 'http://backups.invalid/' });
    response.end('content');
  });
  const proxy = await startRefusingProxy(t);
  setProxyVariables(t, { HTTP_PROXY: proxy.url, NO_PROXY: '127.0.0.0/8' });
  assert.equal(await fetchSnapshot(url, join(directory, 'a'), good), true);
  await assert.rejects(fetchSnapshot(`${url}/moved`, join(directory, 'b'), good), {
    message: new RegExp(`HTTP 403.*, through the proxy ${proxy.host}$`),
  });
});

test('a malformed proxy does not affect an exempt server', async (t) => {
  const { url, directory } = await serve(t, (_, response) => response.end('content'));
  setProxyVariables(t, { HTTP_PROXY: 'not a URL', NO_PROXY: '127.0.0.0/8' });
  assert.equal(await fetchSnapshot(url, join(directory, 'a'), good), true);
});

test('a rejected proxy password is reported with the status, with and without a tunnel', async (t) => {
  const { directory } = await serve(t, () => {});
  const proxy = await startRefusingProxy(t, 407);
  setProxyVariables(t, { HTTP_PROXY: proxy.url });
  const message = new RegExp(`^(?!.*secret).*HTTP 407.*, through the proxy ${proxy.host}$`);
  const check = (scheme: string): Promise<void> =>
    assert.rejects(fetchSnapshot(`${scheme}://backups.invalid/`, join(directory, scheme), good), { message });
  await Promise.all(['http', 'https'].map(check));
});

test('resumes a download after a broken connection', async (t) => {
  const ranges: (string | undefined)[] = [];
  const { url, directory } = await serve(t, ({ headers: { range } }, response) => {
    ranges.push(range);
    if (range !== undefined) return void response.writeHead(206, { etag: '"1"', 'content-length': '4' }).end('tent');
    response.writeHead(200, { etag: '"1"', 'content-length': '7' });
    return void response.write('con', () => response.destroy());
  });
  const file = join(directory, 'snapshot');
  await fetchSnapshot(url, file, good);
  assert.equal(readFileSync(file, 'utf8'), 'content');
  assert.deepEqual(ranges, [undefined, 'bytes=3-']);
});

test('errors do not reveal the secret of a presigned URL', async (t) => {
  const { url, directory } = await serve(t, (_, response) => void response.writeHead(403).end());
  await assert.rejects(fetchSnapshot(`${url}?signature=secret`, join(directory, 'a'), good), {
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
    await assert.rejects(fetchSnapshot(url, join(directory, 'a'), good), { message });
  }
});

test('an invalid download is not stored under the target name', async (t) => {
  const { url, directory } = await serve(t, (_, response) => void response.end('an error page'));
  const fetched = fetchSnapshot(url, join(directory, 'a'), () => Promise.reject(new Error('no whole snapshot')));
  await assert.rejects(fetched, /no whole snapshot/);
  assert.deepEqual(readdirSync(directory), []);
});
