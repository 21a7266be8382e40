/** A command uses the global `fetch`, which only a new process can configure. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { freePorts } from '../harness/free-ports.ts';
import { run } from './testing/program.ts';

const closedUrl = `http://127.0.0.1:${await freePorts(1)}`;

async function runAt(endpoints: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const { code, stdout, stderr } = await run([...args, `--endpoints=${endpoints}`, '--timeout=30s'], { env });
  assert.equal(code, 0, stderr);
  return stdout.trim();
}

async function listen(t: TestContext, handle: RequestListener) {
  const server = createServer(handle).listen(0, '127.0.0.1');
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return { server, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

test('a write with a compressed response is sent once', async (t) => {
  let revision = 0;
  const { url } = await listen(t, (_, response) => {
    response.writeHead(200, { 'content-encoding': 'gzip' }).end(gzipSync(JSON.stringify({ revision: ++revision })));
  });
  assert.equal(await runAt(url, ['put', 'a', 'one']), 'revision 1');
});

test('a command uses the proxy that Node.js is configured with', async (t) => {
  const { server, url } = await listen(t, (_, response) => void response.end('{"revision":7}'));
  server.on('connect', (_, socket) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    server.emit('connection', socket);
  });
  const env = { NODE_USE_ENV_PROXY: '1', http_proxy: url, no_proxy: '', NO_PROXY: '' };
  assert.equal(await runAt(closedUrl, ['put', 'a', 'one'], env), 'revision 7');
});

test('a command uses the fetch of a preloaded module, such as a tracer or a request signer', async (t) => {
  const { url } = await listen(t, ({ headers }, response) => {
    response.end(JSON.stringify({ revision: headers['signature'] === 'valid' ? 7 : 0 }));
  });
  const signer = `const send = fetch;
    globalThis.fetch = (url, init) => send(url, { ...init, headers: { ...init.headers, signature: 'valid' } });`;
  const env = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(signer)}` };
  const { stdout, stderr } = await run(['put', 'a', 'one', `--endpoints=${url}`], { env });
  assert.equal(stdout.trim(), 'revision 7', stderr);
});
