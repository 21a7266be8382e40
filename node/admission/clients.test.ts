import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import test from 'node:test';
import { TLSSocket } from 'node:tls';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import type { Client } from './client.ts';
import { MAX_GUESTS } from './clients.ts';
import { testAdmission, testClient } from './testing/test-admission.ts';

function setUp(maxConnections: number) {
  const clock = new ManualClock();
  const admission = testAdmission({ maxConnections }, clock);
  const { clients } = admission;
  const connect = (host?: string) => testClient(admission, host);
  const watch = (host?: string) => {
    clock.advance(1);
    const client = connect(host);
    clients.admitStream(client);
    client.usage.calls = 1;
    return client;
  };
  const isConnected = (client: Client) => clients.get(client.id) === client;
  const get = (client: Client) => admission.begin(client, 'Range').end('OK');
  return { admission, clock, clients, get, connect, watch, isConnected };
}

test('a connection leak displaces only the idle connections of its own host', () => {
  const { clock, clients, connect, watch, isConnected } = setUp(20);
  const kept = [connect('127.0.0.2'), watch()];
  for (let n = 0; n < 100; n += 1) {
    clock.advance(1000);
    connect();
  }
  kept.push(watch('127.0.0.3'), watch());
  assert.equal(clients.size, 20);
  assert.ok(kept.every(isConnected));
});

test('at the limit, established connections stay, and a new one may send requests but open no stream', () => {
  const { admission, clock, clients, connect, watch, isConnected } = setUp(20);
  const agents = Array.from({ length: 19 }, (_, n) => watch(`127.0.1.${n}`));
  agents.push(connect('127.0.1.99'));
  clock.advance(60_000);
  const probe = connect();
  assert.ok([...agents, probe].every(isConnected));
  assert.throws(() => clients.admitStream(probe), { code: 'overloaded', message: /limit of 20 connections/ });
  assert.equal(admission.limits.states.get('connections')!.refusedCount, 1);
  agents[0]!.disconnect();
  clients.admitStream(probe);
});

test('a flood above the limit is bounded, and displaces neither established connections nor an administrator', () => {
  const { clock, clients, connect, watch, isConnected } = setUp(20);
  const established = Array.from({ length: 20 }, () => watch());
  const administrator = connect();
  administrator.usage.httpRequests = 1;
  administrator.isAdministrator = true;
  for (let n = 0; n < 1000; n += 1) {
    clock.advance(100);
    const guest = connect();
    assert.ok(isConnected(guest));
    guest.usage.calls = 1;
  }
  assert.equal(clients.size, 20 + MAX_GUESTS);
  assert.ok([...established, administrator].every(isConnected));
});

test("a host that leaks watches gives way to another host's watch, but not to a probe or to itself", () => {
  const { connect, watch, isConnected } = setUp(20);
  const leaked = Array.from({ length: 20 }, () => watch());
  assert.throws(() => watch(), { code: 'overloaded' });
  connect('127.0.0.2');
  assert.ok(leaked.every(isConnected));
  assert.ok(isConnected(watch('127.0.0.3')));
  assert.deepEqual(leaked.filter(isConnected), leaked.slice(0, -1));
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

test('a connection that is still receiving a response is not idle', () => {
  const { admission, clock, connect, isConnected } = setUp(20);
  // A snapshot, a log stream or a streamed range no longer counts as a request once its headers are sent.
  const downloading = connect();
  admission.begin(downloading, 'GET /v1/snapshot').hold(4096);
  const reading = connect();
  admission.memory.reserve(reading, 'response').add(1 << 20);
  clock.advance(1000);
  const leaked = Array.from({ length: 18 }, () => connect());
  clock.advance(60_000);
  connect();
  connect();
  assert.deepEqual([downloading, reading, leaked[0]!, leaked[1]!].map(isConnected), [true, true, false, false]);
});

test('guests become regular connections when the limit is raised', () => {
  const { admission, clients, connect, watch } = setUp(4);
  for (let n = 0; n < 4; n += 1) watch();
  const guests = [connect(), connect(), connect()];
  admission.setLimits({ budgetBytes: 1 << 20, maxOversizedBytes: 1 << 20, maxConnections: 6 });
  clients.admitStream(guests[1]!);
  clients.admitStream(guests[0]!);
  assert.throws(() => clients.admitStream(guests[2]!), { code: 'overloaded' });
});

test('a busy guest outlasts a leak on its host, even between two requests, and newcomers get their turn', () => {
  const { clock, connect, get, watch, isConnected } = setUp(20);
  for (let n = 0; n < 20; n += 1) watch();
  const busy = connect();
  get(busy);
  for (let round = 0; round < 10; round += 1) {
    get(busy);
    for (let burst = 0; burst < 10; burst += 1) {
      clock.advance(100);
      const newcomers = Array.from({ length: MAX_GUESTS / 4 }, () => connect());
      assert.ok([busy, ...newcomers].every(isConnected));
      newcomers.forEach(get);
    }
  }
});

test('guests that only retry a refused watch are closed before one that was served', () => {
  const { admission, clock, connect, get, watch, isConnected } = setUp(20);
  for (let n = 0; n < 20; n += 1) watch();
  const served = connect();
  get(served);
  for (let n = 0; n < 2 * MAX_GUESTS; n += 1) {
    clock.advance(1);
    const leaked = connect();
    for (let retry = 0; retry < 3; retry += 1) {
      admission.begin(leaked, 'GET /v1/watch').end(429);
      Object.assign(admission.begin(leaked, 'Watch'), { isStream: true }).end('Unavailable');
    }
  }
  assert.ok(isConnected(served));
});

test('a host that leaks watches loses one of those connections, and not its busy one', () => {
  const { connect, get, watch, isConnected } = setUp(20);
  const leaked = Array.from({ length: 19 }, () => watch());
  const busy = connect();
  get(busy);
  watch('127.0.0.2');
  assert.deepEqual([busy, leaked.at(-1)!].map(isConnected), [true, false]);
});

test('a connection is not idle right after a slow request', () => {
  const { admission, clock, connect, watch, isConnected } = setUp(20);
  const busy = connect();
  const request = admission.begin(busy, 'Lock');
  for (let n = 0; n < 19; n += 1) watch();
  clock.advance(60_000);
  request.end('OK');
  connect();
  assert.ok(isConnected(busy));
});
