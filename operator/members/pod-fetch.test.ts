import assert from 'node:assert/strict';
import { getEventListeners, once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, describe, type TestContext, test } from 'node:test';
import { brotliCompressSync, deflateSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { describeConnectionFailure } from '../../client/calls/connection-errors.ts';
import { causedBy } from '../../test/harness/caused-by.ts';
import { archiverHealth } from '../backups/controller/archiver-health.ts';
import { type Fetch, MemberConnections } from './connections.ts';
import { httpMembers } from './http-members.ts';
import { CALL_LIMITS, podFetch } from './pod-fetch.ts';

async function serve(t: TestContext, listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const membersWith = (fetch: Fetch) =>
  httpMembers({ peerServiceName: 'db-peers', namespace: 'ns', scheme: 'http', token: null, prestopKey: '', fetch });
const read = async (send: Fetch, url: string): Promise<string> => (await send(url)).text();

const COMPRESSORS = {
  gzip: gzipSync,
  deflate: deflateSync,
  br: brotliCompressSync,
  zstd: zstdCompressSync,
  'gzip, br': (text: string) => brotliCompressSync(gzipSync(text)),
};

const connections = new MemberConnections(() => null);
const pooledFetch = connections.fetchFor('ns/db', 'db-0', null);
after(() => connections.close());

// The operator calls members with the first. The plugin and the archiver's probe use the second.
describe('with the pool of connections', () => testRequests(pooledFetch));
describe('with the global fetch', () => testRequests(fetch));

function testRequests(fetch: Fetch): void {
  test('a redirect is not followed', async (t) => {
    const url = await serve(t, (request, response) =>
      request.url === '/' ? response.writeHead(307, { location: '/elsewhere' }).end() : response.end(),
    );
    await assert.rejects(podFetch(fetch)(url), (error) => /redirect/.test(describeConnectionFailure(error, url).why));
  });

  test('the size limit counts a response as it is decompressed and parsed', async (t) => {
    for (const text of [' '.repeat(2 ** 21), ' '.repeat(2 ** 19), '{},'.repeat(20_000)]) {
      const url = await serve(t, (_, response) => response.setHeader('content-encoding', 'gzip').end(gzipSync(text)));
      await assert.rejects(read(podFetch(fetch), url), /exceeds 1 MiB/);
    }
  });

  test('the requests of one operation share the size limit', async (t) => {
    const url = await serve(t, (_, response) => response.end(' '.repeat(250_000)));
    const send = podFetch(fetch);
    await read(send, url);
    await assert.rejects(read(send, url), /exceeds 1 MiB/);
  });

  test('the deadline ends a response that keeps arriving', async (t) => {
    const url = await serve(t, (_, response) => {
      const timer = setInterval(() => response.write(' '), 5);
      response.on('close', () => clearInterval(timer));
    });
    await assert.rejects(read(podFetch(fetch, { ...CALL_LIMITS, deadlineMs: 100 }), url), { name: 'TimeoutError' });
  });

  test('the deadline ends a request that stalls before its headers or within its body', async (t) => {
    const stalls: RequestListener[] = [
      () => {},
      (_, response) => response.write('{'),
      (_, response) => response.setHeader('content-encoding', 'gzip').write(gzipSync('{}').subarray(0, 5)),
    ];
    for (const stall of stalls) {
      const url = await serve(t, stall);
      await assert.rejects(read(podFetch(fetch, { ...CALL_LIMITS, deadlineMs: 100 }), url), { name: 'TimeoutError' });
    }
  });

  test('responses that a service mesh has compressed are read, including errors', async (t) => {
    for (const [encoding, compress] of Object.entries(COMPRESSORS)) {
      const url = await serve(t, (request, response) => {
        const [status, body] =
          request.method === 'GET'
            ? [200, { incarnation: 'a', leader: 1 }]
            : [400, { message: 'etcdserver: authentication failed' }];
        response.writeHead(status, { 'content-encoding': encoding }).end(compress(JSON.stringify(body)));
      });
      const members = membersWith((_, init) => fetch(url, init));
      assert.equal((await members.status('db-0')).leader, 1);
      await assert.rejects(members.users(['db-0']).read(''), { code: 'unauthenticated' });
    }
  });

  test('an empty response may be labeled as compressed', async (t) => {
    for (const encoding of ['gzip', 'deflate', 'br']) {
      const url = await serve(t, (_, response) => response.setHeader('content-encoding', encoding).end());
      assert.equal(await read(podFetch(fetch), url), '');
    }
  });

  test('a response with too many encodings is refused', async (t) => {
    const url = await serve(t, (_, response) => response.setHeader('content-encoding', Array(6).fill('gzip')).end());
    await assert.rejects(podFetch(fetch)(url), causedBy(/content.encodings/));
  });

  test('a damaged compressed response fails its reader', async (t) => {
    const url = await serve(t, (_, response) => response.setHeader('content-encoding', 'gzip').end('plain text'));
    await assert.rejects(read(podFetch(fetch), url), causedBy(/incorrect header check/));
  });

  test('a response that is canceled, aborted or too large releases its connection', { timeout: 60_000 }, async (t) => {
    const endings: ((response: Response, caller: AbortController) => unknown)[] = [
      (response) => response.body!.cancel(),
      (_, caller) => caller.abort(),
      (response) => assert.rejects(response.text(), /exceeds/),
    ];
    for (const end of endings) {
      for (const encoding of ['identity', 'gzip']) {
        const closed = Promise.withResolvers<void>();
        const url = await serve(t, (_, response) =>
          response.on('close', closed.resolve).setHeader('content-encoding', encoding).write(gzipSync('{}')),
        );
        const caller = new AbortController();
        const send = podFetch(fetch, { maxDecodedBytes: 1, deadlineMs: 600_000 });
        await end(await send(url, { signal: caller.signal }), caller);
        await closed.promise;
        assert.deepEqual(getEventListeners(caller.signal, 'abort'), []);
      }
    }
  });
}

test('a request asks for an uncompressed response', async (t) => {
  const url = await serve(t, (request, response) => response.end(request.headers['accept-encoding']));
  assert.equal(await read(podFetch(pooledFetch), url), 'identity');
});

test('an abort while connecting fails only its own request', async (t) => {
  const url = (await serve(t, (_, response) => response.end('ok'))).replace('127.0.0.1', 'db-0.test');
  for (const schedule of [(abort: () => void) => abort(), queueMicrotask, process.nextTick, setImmediate]) {
    const caller = new AbortController();
    const pool = new MemberConnections(() => {
      schedule(() => caller.abort(new Error('canceled')));
      return '127.0.0.1';
    });
    t.after(() => pool.close());
    const send = podFetch(pool.fetchFor('ns/db', 'db-0', null));
    await assert.rejects(send(url, { signal: caller.signal }), /canceled/);
    assert.equal(await read(send, url), 'ok');
  }
});

test('requests to every port of a member, and to the archiver, are limited', async () => {
  const redirects: unknown[] = [];
  const send: Fetch = async (_, init) => {
    redirects.push(init?.redirect);
    return Response.json({ incarnation: 'a', header: {} });
  };
  const members = membersWith(send);
  await members.status('db-0');
  await members.isOpening('db-0');
  await members.leaveServices('db-0');
  await members.users(['db-0']).checkPassword('a', 'b');
  await archiverHealth('127.0.0.1', 1, send);
  assert.deepEqual(redirects, Array(5).fill('error'));
});

test('more permissions than a cluster can store are read, and again by later operations', async () => {
  const perm = Array(120_000).fill({ permType: 'READWRITE', key: 'YWJj', range_end: 'YWJk' });
  const users = membersWith(async (url) =>
    Response.json(
      (url as string).includes('role/get') ? { header: {}, perm } : { header: {}, roles: ['a'], limits: [] },
    ),
  ).users(['db-0']);
  for (let reads = 0; reads < 3; reads++) assert.equal((await users.read('')).roles.get('a')?.length, perm.length);
});
