import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { archiverHealth } from '../backups/controller/archiver-health.ts';
import type { Fetch } from './connections.ts';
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

test('a redirect is not followed', async (t) => {
  const url = await serve(t, (request, response) =>
    request.url === '/' ? response.writeHead(307, { location: '/elsewhere' }).end() : response.end(),
  );
  await assert.rejects(podFetch(fetch)(url), ({ cause }: Error) => /redirect/.test(String(cause)));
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

test('requests to every port of a member, and to the archiver, are limited', async () => {
  const redirects: unknown[] = [];
  const send: Fetch = async (_, init) => {
    redirects.push(init?.redirect);
    return Response.json({});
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
    Response.json((url as string).includes('role/get') ? { perm } : { roles: ['a'], limits: [] }),
  ).users(['db-0']);
  for (let reads = 0; reads < 3; reads++) assert.equal((await users.read('')).roles.get('a')?.length, perm.length);
});
