import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { memberFetch } from '../../kubectl/access/member-fetch.ts';
import { causedBy } from '../harness/caused-by.ts';
import { FakeApiServer } from './fake-api-server.ts';

const HOST = 'db-0.db-peers.apps.svc';

function serverOf(api: FakeApiServer) {
  return { url: api.url, namespace: 'apps', tls: async () => ({}), credentials: async () => ({}) };
}

test('a large response arrives completely when the reader is slow', async (t) => {
  const body = Buffer.alloc(20_000_000, 'abcdefg');
  const pod = createServer((_request, response) => response.end(body));
  await new Promise<void>((resolve) => pod.listen(0, '127.0.0.1', resolve));
  const ports = { 'db-0:2379': (pod.address() as AddressInfo).port };
  const api = await FakeApiServer.start({ objects: {}, logs: {}, ports });
  const members = memberFetch(serverOf(api), null);
  t.after(async () => {
    await members.close();
    await api.close();
    pod.close();
  });
  const reply = await members.fetch(`http://${HOST}:2379/`);
  assert.ok(Buffer.from(await reply.arrayBuffer()).equals(body));
});

test("a closed port fails immediately with the node's error message", async (t) => {
  const api = await FakeApiServer.start({ objects: {}, logs: {}, ports: {} });
  const members = memberFetch(serverOf(api), null);
  t.after(async () => {
    await members.close();
    await api.close();
  });
  const failure = await members.fetch(`http://${HOST}:2379/`).then(
    () => null,
    (error: Error) => error.cause as Error,
  );
  assert.match(
    failure?.message ?? '',
    /forward port 2379 of Pod apps\/db-0: error forwarding port 2379: .*ECONNREFUSED/,
  );
  assert.equal(members.refusal(), null);
});

test('a connection that the API server leaves open after a rejection is closed, so that the process can exit', async (t) => {
  const api = createServer();
  api.on('upgrade', (_request, socket) => {
    socket.resume().write('HTTP/1.1 403 Forbidden\r\ncontent-length: 2\r\n\r\n{}');
  });
  await new Promise<void>((resolve) => api.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
  const members = memberFetch({ url, namespace: 'apps', tls: async () => ({}), credentials: async () => ({}) }, null);
  t.after(async () => {
    api.closeAllConnections();
    api.close();
    await members.close();
  });
  const closed = once(api, 'connection').then(([socket]) => once(socket, 'end'));
  await assert.rejects(members.fetch(`http://${HOST}:2379/`), causedBy(/forward port 2379 of Pod/));
  await closed;
});
