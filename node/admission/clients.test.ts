import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import test from 'node:test';
import { TLSSocket } from 'node:tls';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { testAdmission, testClient } from './testing/test-admission.ts';

test('a connection leak displaces only the idle connections of its own host', () => {
  const clock = new ManualClock();
  const admission = testAdmission({ maxConnections: 10 }, clock);
  const kept = [testClient(admission, '127.0.0.2'), testClient(admission)];
  kept[1]!.usage.calls = 1;
  for (let n = 0; n < 100; n += 1) {
    clock.advance(1);
    testClient(admission);
  }
  kept.push(testClient(admission, '127.0.0.3'), testClient(admission));
  assert.equal(admission.clients.size, 10);
  for (const client of kept) assert.equal(admission.clients.get(client.id), client);
});

test('leaked watches neither lock out a probe from their host nor displace an older client', () => {
  const clock = new ManualClock();
  const admission = testAdmission({ maxConnections: 10 }, clock);
  const established = testClient(admission);
  established.usage.calls = 1;
  for (let n = 0; n < 100; n += 1) {
    clock.advance(1);
    testClient(admission).usage.eventStreams = 1;
  }
  const probe = testClient(admission);
  assert.equal(admission.clients.size, 10);
  for (const client of [established, probe]) assert.equal(admission.clients.get(client.id), client);
});

test('a TLS socket and its TCP socket are one client, until the connection closes', async (t) => {
  const { clients } = testAdmission();
  const server = createServer().listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const remote = connect((server.address() as AddressInfo).port, '127.0.0.1').resume();
  const [socket] = (await once(server, 'connection')) as [Socket];
  const client = clients.of(socket);
  assert.equal(client.address, `127.0.0.1:${socket.remotePort}`);
  assert.equal(clients.of(new TLSSocket(socket, { isServer: true })), client);
  client.disconnect();
  await once(remote, 'close');
  assert.equal(clients.size, 0);
});
