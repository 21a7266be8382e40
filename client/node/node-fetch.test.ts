import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { until } from '../../test/harness/until.ts';
import { describeConnectionFailure } from '../calls/connection-errors.ts';
import { createClient } from '../client.ts';
import { deadEndpoint } from '../testing/fake-member.ts';
import { tlsFetch } from '../tls.ts';
import { nodeFetch } from './index.ts';
import type { ClientInit } from './send-request.ts';
import {
  listen,
  observe,
  type Responder,
  readOutcome,
  reply,
  requests,
  responders,
  type Send,
  TEXT,
} from './testing/exchanges.ts';

const authority = await makeCa('authority');
const trust = { ca: authority.pem };
const [ours, theirs] = [nodeFetch(trust) as Send, tlsFetch(trust) as Send];

/** The headers that only `fetch` sends, or that it sends with another value. */
const DIFFERING_HEADERS = ['accept', 'accept-encoding', 'accept-language', 'pragma', 'sec-fetch-mode', 'user-agent'];

async function issuePem(t: TestContext, name = '127.0.0.1'): Promise<{ cert: string; key: string }> {
  const files = makeTlsPaths(t);
  await issue(authority, files, [name]);
  return { cert: readFileSync(files.certPath, 'utf8'), key: readFileSync(files.keyPath, 'utf8') };
}

/** A TCP server that does not speak TLS. Returns its `https` URL. */
async function listenOnTcp(t: TestContext, onData: (socket: Socket) => void): Promise<string> {
  const server = createServer((socket) => {
    t.after(() => socket.destroy());
    socket.once('data', () => onData(socket));
  }).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  return `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

for (const scheme of ['http', 'https']) {
  const tlsOf = async (t: TestContext) => (scheme === 'https' ? issuePem(t) : undefined);

  const assertSame = async (t: TestContext, inits: readonly ClientInit[], respond: Responder): Promise<void> => {
    const tls = await tlsOf(t);
    for (const init of inits) {
      const [actual, expected] = [
        await observe(t, ours, init, respond, tls),
        await observe(t, theirs, init, respond, tls),
      ];
      for (const request of [...actual.received, ...expected.received])
        for (const name of DIFFERING_HEADERS) delete request[name];
      assert.deepEqual(actual, expected);
      assert.equal(actual.received.length, 1);
      assert.notEqual(Reflect.get(actual.outcome, 'wasConnected'), false, 'a received request counts as not sent');
    }
  };

  for (const [name, respond] of Object.entries(responders))
    test(`${scheme}: behaves like fetch for ${name}`, (t) => assertSame(t, requests.slice(0, 2), respond));

  test(`${scheme}: sends each kind of request like fetch`, (t) =>
    assertSame(t, [...requests, { method: 'PUT', body: new Uint8Array(3 << 20).fill(7) }], reply(200)));

  test(`${scheme}: behaves like fetch for a refused connection and for an aborted signal`, async () => {
    const url = (await deadEndpoint()).replace('http', scheme);
    for (const init of [{}, { signal: AbortSignal.abort() }])
      assert.deepEqual(await readOutcome(ours(url, init)), await readOutcome(theirs(url, init)));
  });

  test(`${scheme}: a write that fails on a reused connection is in doubt, and is not sent again`, async (t) => {
    const ports: unknown[] = [];
    const respond = (response: ServerResponse, connection: Socket) =>
      ports.push(connection.remotePort) === 1 ? response.end('{"revision":2}') : connection.resetAndDestroy();
    const client = createClient({ endpoints: [await listen(t, respond, await tlsOf(t))], fetch: nodeFetch(trust) });
    await client.put('a', '1');
    await assert.rejects(client.put('a', '2', { idempotencyKey: null }), { code: 'unreachable' });
    assert.deepEqual(ports, [ports[0], ports[0]]);
  });

  test(`${scheme}: the connect timeout spares a sent request, even if its timer cannot be cleared`, async (t) => {
    const arrival = Promise.withResolvers<ServerResponse>();
    const url = await listen(t, arrival.resolve, await tlsOf(t));
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const clear = t.mock.method(globalThis, 'clearTimeout', () => {});
    const slow = ours(url, {});
    const response = await arrival.promise;
    clear.mock.restore();
    t.mock.timers.tick(10_000);
    response.end(TEXT);
    assert.equal(await (await slow).text(), TEXT);
  });

  test(`${scheme}: neither an idle connection nor a rejected upload keeps a process alive`, async (t) => {
    const respond = ({ req, socket }: ServerResponse) => {
      // The server neither reads the body nor closes the connection.
      if (req.method === 'PUT') socket!.pause();
      socket!.write('HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n');
    };
    const url = await listen(t, respond, await tlsOf(t));
    const program = `
      import { nodeFetch } from ${JSON.stringify(import.meta.resolve('./index.ts'))};
      const send = nodeFetch(${JSON.stringify(trust)});
      await (await send('${url}', { method: 'PUT', body: new Uint8Array(64 << 20) })).text();
      await (await send('${url}')).text();
      console.log(Object.getOwnPropertySymbols(globalThis).filter(({ description }) => description.includes('undici')));
      // This timer fires only if something else keeps the process alive, and before the idle timeout.
      setTimeout(() => process.exit(1), 20_000).unref();`;
    const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program]);
    assert.equal(stdout, '[]\n', 'undici is not loaded');
  });
}

test('fails like fetch during a TLS handshake, and knows that nothing was sent', async (t) => {
  for (const url of [
    await listenOnTcp(t, (socket) => socket.end()),
    await listenOnTcp(t, (socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n')),
    await listenOnTcp(t, (socket) => socket.resetAndDestroy()),
    await listen(t, () => assert.fail('sent to the wrong host'), await issuePem(t, 'other.example')),
  ])
    assert.deepEqual(await readOutcome(ours(url, {})), {
      ...(await readOutcome(theirs(url, {}))),
      wasConnected: false,
    });
});

test('a write that timed out while it was connecting moves to the next member, even if it cannot be repeated', async (t) => {
  const endpoints = [await listenOnTcp(t, () => {}), (await startTestApi(t)).url];
  const client = createClient({ endpoints, fetch: nodeFetch(trust), attemptTimeoutMs: 1_000 });
  await client.put('a', '1', { idempotencyKey: null });
  assert.equal((await client.get('a'))?.version, 1);
});

test('a stalled TLS handshake times out as an unsent request', async (t) => {
  const hello = Promise.withResolvers<Socket>();
  const url = await listenOnTcp(t, hello.resolve);
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const outcome = readOutcome(ours(url, {}));
  await hello.promise;
  t.mock.timers.tick(10_000);
  assert.deepEqual(await outcome, { kind: 'Other', wasConnected: false, why: 'connection timed out' });
});

test('a new connection presents the renewed certificate instead of resuming a session', async (t) => {
  const tls = { ...(await issuePem(t)), ...trust, requestCert: true };
  const respond = (response: ServerResponse) => {
    const { subjectaltname } = (response.socket as TLSSocket).getPeerCertificate();
    response.writeHead(200, { connection: 'close' }).end(subjectaltname);
  };
  const url = await listen(t, respond, tls);
  let own = {};
  const send = nodeFetch(() => ({ ...trust, ...own }));
  for (const name of ['old.example', 'new.example']) {
    own = await issuePem(t, name);
    assert.equal(await (await send(url)).text(), `DNS:${name}`);
  }
});

test('an abort rejects with its reason, even if that is null, before and during the response', async (t) => {
  const url = await listen(t, (response) => response.req.url === '/body' && response.write(TEXT));
  const [before, during] = [new AbortController(), new AbortController()];
  const body = (await ours(`${url}/body`, { signal: during.signal })).text();
  const outcomes = Promise.allSettled([ours(url, { signal: before.signal }), body]);
  before.abort(null);
  during.abort(null);
  const aborted = { status: 'rejected', reason: null };
  assert.deepEqual(await outcomes, [aborted, aborted]);
});

test('follows no redirect', async (t) => {
  const { outcome, received } = await observe(t, ours, requests[1]!, reply(307, { location: '/moved' }));
  assert.partialDeepStrictEqual(outcome, { status: 307, ok: false });
  assert.equal(received.length, 1);
});

test('requests no compression, and rejects a compressed response', async (t) => {
  const respond = reply(200, { 'content-encoding': 'gzip' }, gzipSync(TEXT));
  const { outcome, received } = await observe(t, ours, requests[0]!, respond);
  assert.equal(received[0]!['accept-encoding'], 'identity');
  assert.partialDeepStrictEqual(outcome, { wasConnected: true });
  assert.match(Reflect.get(outcome, 'why'), /unrequested encoding gzip/);
});

test('rejects credentials in a URL', async () => {
  const url = (await deadEndpoint()).replace('//', '//app:secret@');
  await assert.rejects(ours(url, {}), /includes credentials/);
});

test('a body that breaks before it is read fails, and a body is read only once', async (t) => {
  const arrival = Promise.withResolvers<Socket>();
  const url = await listen(t, (response, connection) => {
    if (response.req.url === '/whole') return response.end(TEXT);
    response.write(TEXT);
    return arrival.resolve(connection);
  });
  const broken = await ours(url, {});
  await once((await arrival.promise).end(), 'close');
  const whole = await ours(`${url}/whole`, {});
  await assert.rejects(broken.text(), (error) => describeConnectionFailure(error, url).wasConnected);
  assert.equal(await whole.text(), TEXT);
  await assert.rejects(whole.text(), /already been read/);
});

test('a member stores large values, rejects larger ones, and notices that a watch has closed', async (t) => {
  const { url, member } = await startTestApi(t);
  const client = createClient({
    endpoints: [url],
    fetch: nodeFetch(),
    attemptTimeoutMs: 60_000,
    onRetry: assert.ifError,
  });
  const value = 'é'.repeat(500_000);
  const watch = client.watch({ key: 'a' });
  await watch.start();
  await client.put('a', value);
  assert.ok((await client.get('a'))?.value === value);
  for await (const { events } of watch) {
    assert.equal(events.length, 1);
    break;
  }
  await until('the watch to end', () => member.watchesOpen === 0);
  await assert.rejects(client.put('a', value.repeat(3)), { code: 'too_large' });
});
