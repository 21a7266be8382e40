import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../../test/harness/free-ports.ts';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { until } from '../../../test/harness/until.ts';
import type { Message } from '../../raft/types.ts';
import { parseAddress } from '../address.ts';
import {
  call,
  callsFrom,
  ended,
  helloOf,
  linkAll,
  startMember,
  startRelay,
  type TestMember,
  timing,
} from '../testing/members.ts';
import type { Hello, Peer } from '../types.ts';
import { FrameType } from '../wire/frame-types.ts';
import { FrameWriter } from '../wire/frame-writer.ts';
import { writeOpening } from '../wire/handshake-frames.ts';

test('a clean stop is reported as deliberate on both streams, after all sent frames', async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2)];
  await linkAll([one, two]);
  for (let id = 0; id < 1000; id++) one.network.send(2, call(id, 'x'.repeat(1000)));
  await one.network.close();
  await until(() => two.disconnected.length === 2);
  assert.deepEqual(two.disconnected, [
    { from: 1, isDeliberate: true },
    { from: 1, isDeliberate: true },
  ]);
  assert.equal(two.frames.length, 1000);
  assert.deepEqual(one.disconnected, []);
});

test('a killed member is immediately reported as crashed on both streams', async (t) => {
  const survivor = await startMember(t, 1);
  const child = spawn(process.execPath, [fileURLToPath(new URL('../testing/member-process.ts', import.meta.url))], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  t.after(() => child.kill('SIGKILL'));
  child.stdin.write(`${JSON.stringify(survivor.peer())}\n`);
  const [line] = (await once(child.stdout, 'data')) as [Buffer];
  survivor.network.setPeers([JSON.parse(line.toString()) as Peer], 2);
  await until(() => survivor.isConnectedTo(2) && survivor.frames.length > 0);
  child.kill('SIGKILL');
  // The keepalive interval is an hour, so only the closed sockets can reveal the crash.
  await until(() => survivor.disconnected.length === 2);
  assert.deepEqual(
    survivor.disconnected.map(({ isDeliberate }) => isDeliberate),
    [false, false],
  );
});

test('a broken connection is reported as a crash on both sides and reestablished', async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2)];
  const relay = await startRelay(t, two);
  two.network.setPeers([{ ...one.peer(), address: '127.0.0.1:1' }], 2);
  one.network.setPeers([{ ...two.peer(), address: relay.address }], 2);
  await until(() => one.isConnectedTo(2));
  relay.reset();
  await until(() => one.disconnected.length === 1 && two.disconnected.length === 1);
  assert.equal(one.disconnected[0]!.isDeliberate, false);
  assert.equal(two.disconnected[0]!.isDeliberate, false);
  await until(() => one.connected.length === 2);
  one.network.send(2, call(1));
  await until(() => two.frames.length === 1);
});

test('a silent stream times out on both sides and is reestablished', async (t) => {
  const clock = new ManualClock();
  const options = { keepAliveMs: 1000, clock };
  // Close the relay first. With the clock stopped, a member would wait forever to deliver its goodbye frame.
  t.after(() => relay.close());
  const [one, two] = [await startMember(t, 1, { options }), await startMember(t, 2, { options })];
  const relay = await startRelay(t, two);
  two.network.setPeers([{ ...one.peer(), address: '127.0.0.1:1' }], 2);
  one.network.setPeers([{ ...two.peer(), address: relay.address }], 2);
  await until(() => one.isConnectedTo(2) && one.network.peers()[0]!.roundTripMs !== null);
  relay.blackhole();
  // One tick notices the last traffic; five silent ticks end the connection.
  clock.advance(6 * options.keepAliveMs);
  await until(() => one.disconnected.length === 1 && two.disconnected.length === 1);
  assert.equal(one.disconnected[0]!.isDeliberate, false);
  assert.equal(two.disconnected[0]!.isDeliberate, false);
  await until('the reconnect timer', () => clock.delaysMs[0]! <= timing.reconnect.maxMs);
  clock.advance(timing.reconnect.maxMs);
  await until(() => one.connected.length === 2);
  one.network.send(2, call(1));
  await until(() => two.frames.length === 1);
});

test('a stream does not time out while a large frame is slowly arriving', async (t) => {
  const clock = new ManualClock();
  const options = { keepAliveMs: 1000, clock };
  // Close the relay first. With the clock stopped, a member would wait forever to deliver its goodbye frame.
  t.after(() => relay.close());
  const [one, two] = [await startMember(t, 1, { options }), await startMember(t, 2, { options })];
  const relayClock = new ManualClock();
  const relay = await startRelay(t, two, { clock: relayClock });
  two.network.setPeers([{ ...one.peer(), address: '127.0.0.1:1' }], 2);
  one.network.setPeers([{ ...two.peer(), address: relay.address }], 2);
  await until(() => one.isConnectedTo(2) && one.network.peers()[0]!.roundTripMs !== null);
  relay.uploadBytesPerMs = 1;
  one.network.send(2, call(1, 'x'.repeat(3 << 20)));
  const received = ({ network }: TestMember): number => network.peers()[0]!.bytesReceived;
  // Let one chunk of the frame through per keepalive interval, for twice the silence timeout.
  for (let tick = 0; tick < 10; tick++) {
    const [byOne, byTwo] = [received(one), received(two)];
    relayClock.advance(await until('a chunk in the relay', () => relayClock.delaysMs[0]));
    await until('the chunk to arrive', () => received(two) > byTwo);
    clock.advance(options.keepAliveMs);
    await until('a keepalive from the receiver', () => received(one) > byOne);
  }
  assert.equal(two.frames.length, 0);
  relay.uploadBytesPerMs = Number.POSITIVE_INFINITY;
  relayClock.advance(4 << 20);
  await until(() => two.frames.length === 1 || one.disconnected.length > 0);
  assert.deepEqual(one.disconnected, []);
});

test('a stream replaced by a newer one from the same peer ends without a disconnect event', async (t) => {
  const two = await startMember(t, 2);
  two.network.setPeers([{ id: 1, address: '127.0.0.1:1', incarnation: 'incarnation-1' }], 2);
  const first = rawStream(two.network.address(), helloOf(1), two.peer());
  await until(() => two.network.peers()[0]!.bytesReceived > 0);
  const second = rawStream(two.network.address(), helloOf(1), two.peer());
  const [goodbye] = await Promise.all([first.received, first.closed]);
  assert.match(goodbye().toString(), /replaced by a newer stream/);
  second.socket.resetAndDestroy();
  await until(() => two.disconnected.length > 0);
  assert.deepEqual(two.disconnected, [{ from: 1, isDeliberate: false }]);
});

test('a peer that restarts at the same address is reconnected', async (t) => {
  const listen = { host: '127.0.0.1', port: await freePorts(1) };
  const one = await startMember(t, 1);
  const before = await startMember(t, 2, { options: { listen } });
  await linkAll([one, before]);
  await before.network.close();
  await until(() => !one.isConnectedTo(2));
  one.network.send(2, call(0));
  const after = await startMember(t, 2, { options: { listen } });
  after.network.setPeers([one.peer()], 2);
  await until(() => one.isConnectedTo(2) && after.isConnectedTo(1));
  one.network.send(2, call(1));
  await until(() => after.frames.length === 1);
  assert.deepEqual(callsFrom(after, 1), [1]);
  assert.equal(one.network.peers()[0]!.messagesDropped, 1);
});

test('a peer whose name does not yet resolve to its new address is dialed at the source address of its call', async (t) => {
  const port = await freePorts(1);
  const address = `moved.invalid:${port}`;
  const one = await startMember(t, 1);
  const two = await startMember(t, 2, {
    hello: { peerAddress: address },
    options: { listen: { host: '127.0.0.1', port } },
  });
  one.network.setPeers([{ ...two.peer(), address }], 2);
  await until(() => one.logged.some(({ event }) => event === 'peer_not_connected'));
  two.network.setPeers([one.peer()], 2);
  await until(() => one.isConnectedTo(2));
  one.network.send(2, call(1));
  await until(() => two.frames.length === 1);
});

test('a new address keeps the stream that works, and is dialed when that ends', async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2)];
  const [former, next] = [await startRelay(t, two), await startRelay(t, two)];
  one.network.setPeers([{ ...two.peer(), address: former.address }], 2);
  two.network.setPeers([one.peer()], 2);
  await until(() => one.isConnectedTo(2) && two.isConnectedTo(1));
  one.network.setPeers([{ ...two.peer(), address: next.address }], 2);
  one.network.send(2, call(1));
  assert.equal(one.network.peers()[0]!.messagesDropped, 0);
  await until(() => two.frames.length === 1);
  assert.deepEqual([one.disconnected, two.disconnected], [[], []]);
  await former.close();
  await until(() => next.connectionCount > 0 && one.isConnectedTo(2));
});

test('a peer that is listed at an address that it does not use yet is dialed at the one that it advertises', async (t) => {
  const [port, unusedPort] = await freePorts(2).then((first) => [first, first + 1] as const);
  const one = await startMember(t, 1);
  const two = await startMember(t, 2, {
    hello: { peerAddress: `127.0.0.1:${port}` },
    options: { listen: { host: '127.0.0.1', port } },
  });
  const relay = await startRelay(t, two);
  one.network.setPeers([{ ...two.peer(), address: relay.address }], 2);
  two.network.setPeers([one.peer()], 2);
  await until(() => one.isConnectedTo(2) && two.isConnectedTo(1));
  one.network.setPeers([{ ...two.peer(), address: `127.0.0.1:${unusedPort}` }], 2);
  await relay.close();
  await until(() => one.connected.length === 2 && one.isConnectedTo(2));
  assert.match(
    String(one.logged.findLast(({ event }) => event === 'peer_address_differs')?.fields['remedy']),
    /^restart /,
  );
});

test('a peer that has stopped after a change of its address is logged once for each address', async (t) => {
  const [port, unusedPort] = await freePorts(2).then((first) => [first, first + 1] as const);
  const [former, next] = [`127.0.0.1:${port}`, `127.0.0.1:${unusedPort}`];
  const random = t.mock.fn(timing.random);
  const one = await startMember(t, 1, { options: { random } });
  const two = await startMember(t, 2, {
    hello: { peerAddress: former },
    options: { listen: { host: '127.0.0.1', port } },
  });
  await linkAll([one, two]);
  one.network.setPeers([{ ...two.peer(), address: next }], 2);
  await two.network.close();
  // Each failed attempt draws one backoff.
  const drawn = random.mock.callCount();
  await until(() => random.mock.callCount() >= drawn + 8);
  const refusals = one.logged.flatMap(({ event, fields: { address, reason } }) =>
    event === 'peer_not_connected' && String(reason).includes('ECONNREFUSED') ? [`${address}: ${reason}`] : [],
  );
  assert.deepEqual(
    refusals.toSorted(),
    [former, next].map((address) => `${address}: connect ECONNREFUSED ${address}`).toSorted(),
  );
});

test('a peer that was unreachable is dialed at its new address at once', async (t) => {
  const one = await startMember(t, 1, { options: { reconnect: { minMs: 3_600_000, maxMs: 3_600_000 } } });
  const two = await startMember(t, 2);
  two.network.setPeers([{ ...one.peer(), address: 'nowhere' }], 2);
  one.network.setPeers([{ ...two.peer(), address: 'nowhere' }], 2);
  await until(() => one.logged.some(({ event }) => event === 'peer_not_connected'));
  one.network.setPeers([two.peer()], 2);
  await until(() => one.isConnectedTo(2));
});

test('an invalid address is logged and retried without stopping the network', async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2)];
  one.network.setPeers([two.peer(), { id: 3, address: 'nowhere', incarnation: 'incarnation-3' }], 3);
  two.network.setPeers([one.peer()], 3);
  await until(() => one.isConnectedTo(2));
  await until(() => one.logged.some(({ fields }) => String(fields['reason']).includes('"nowhere" is not an address')));
});

test('frames beyond the queue limit are dropped and counted, and the others arrive', async (t) => {
  const one = await startMember(t, 1, { options: { sendQueueLimitBytes: 100_000 } });
  const two = await startMember(t, 2);
  await linkAll([one, two]);
  const before = one.network.peers()[0]!.messagesSent;
  for (let id = 0; id < 300; id++) one.network.send(2, call(id, 'x'.repeat(1000)));
  const [state] = one.network.peers();
  assert.ok(state!.messagesDropped > 150, `dropped ${state!.messagesDropped}`);
  const sent = state!.messagesSent - before;
  assert.equal(sent + state!.messagesDropped, 300);
  await until(() => two.frames.length === sent);
  one.network.send(2, call(300));
  await until(() => two.frames.length === sent + 1);
});

test('a heartbeat overtakes 30 MB of queued entries, and the entries stay in order', async (t) => {
  const [one, two] = [await startMember(t, 1, { options: { sendQueueLimitBytes: 64 << 20 } }), await startMember(t, 2)];
  await linkAll([one, two]);
  const common = { from: 1, to: 2, term: 1 };
  const data = Buffer.alloc(1 << 20);
  for (let index = 1; index <= 30; index++) {
    const entries = [{ term: 1, index, kind: 0 as const, data }];
    const append = { kind: 'AppendRequest', ...common, previousIndex: index - 1, previousTerm: 1, entries, commit: 0 };
    one.network.send(2, { kind: 'Raft', messages: [append as Message] });
  }
  one.network.send(2, { kind: 'Raft', messages: [{ kind: 'Heartbeat', ...common, commit: 0, readCounter: 7 }] });
  const received = () => two.frames.flatMap(({ frame }) => (frame.kind === 'Raft' ? frame.messages : []));
  await until(() => received().length === 31);
  const [first, ...others] = received();
  assert.equal(first?.kind, 'Heartbeat');
  assert.deepEqual(
    others.map((message) => (message.kind === 'AppendRequest' ? message.previousIndex : null)),
    Array.from({ length: 30 }, (_, index) => index),
  );
  assert.ok(two.receiving.includes(1), 'a partially received entry shows liveness');
});

test('all frames of one event loop iteration are sent in one write', async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2)];
  const relay = await startRelay(t, two);
  two.network.setPeers([{ ...one.peer(), address: '127.0.0.1:1' }], 2);
  one.network.setPeers([{ ...two.peer(), address: relay.address }], 2);
  await until(() => one.isConnectedTo(2) && one.network.peers()[0]!.roundTripMs !== null);
  const before = relay.chunkCount;
  for (let id = 0; id < 100; id++) one.network.send(2, call(id));
  await until(() => two.frames.length === 100);
  assert.equal(relay.chunkCount - before, 1);
});

test('garbage instead of a hello closes the connection and is logged with the reason', async (t) => {
  const one = await startMember(t, 1);
  one.network.setPeers([], 0);
  const { host, port } = parseAddress(one.network.address());
  const socket = connect(port, host, () => socket.write('GET / HTTP/1.1\r\nHost: example\r\n\r\n'));
  await ended(socket);
  const [entry] = one.logged;
  assert.equal(entry?.event, 'peer_handshake_failed');
  assert.match(
    String(entry.fields['reason']),
    /a frame of 542393671 bytes was announced, but the size must be 1 to 16384/,
  );
});

test('garbage after the handshake closes the stream with the reason in a goodbye frame', async (t) => {
  const two = await startMember(t, 2);
  two.network.setPeers([{ id: 1, address: '127.0.0.1:1', incarnation: 'incarnation-1' }], 2);
  const stream = rawStream(two.network.address(), helloOf(1), two.peer());
  stream.writer.begin(FrameType.Raft);
  stream.writer.byte(200);
  stream.writer.end();
  stream.flush();
  const [received] = await Promise.all([stream.received, stream.closed]);
  assert.match(received().toString(), /a frame ends within a field/);
  await until(() => two.disconnected.length === 1);
  assert.deepEqual(two.disconnected, [{ from: 1, isDeliberate: false }]);
});

test('a caller that sends its hello too slowly is disconnected', async (t) => {
  const one = await startMember(t, 1, { options: { handshakeTimeoutMs: 60 } });
  one.network.setPeers([], 0);
  const { host, port } = parseAddress(one.network.address());
  const socket = connect(port, host);
  const dripping = setInterval(() => socket.write(Buffer.from([9])), 10);
  t.after(() => clearInterval(dripping));
  await ended(socket);
  await until(() => one.logged.some(({ fields }) => fields['reason'] === 'the handshake timed out'));
});

test('start fails if the port is in use', async (t) => {
  const one = await startMember(t, 1);
  const listen = { host: '127.0.0.1', port: parseAddress(one.network.address()).port };
  await assert.rejects(startMember(t, 2, { options: { listen } }), { code: 'EADDRINUSE' });
});

/** Drives a peer's side of a stream manually, to inspect a member's responses. */
function rawStream(address: string, hello: Hello, expected: Peer) {
  const writer = new FrameWriter(1_000_000);
  const { host, port } = parseAddress(address);
  const socket = connect(port, host);
  const chunks: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => chunks.push(chunk));
  const flush = (): void => {
    for (const part of writer.take()) socket.write(part);
  };
  writeOpening(writer, { purpose: 'Stream', hello, expected });
  flush();
  const closed = ended(socket);
  return { socket, writer, flush, closed, received: closed.then(() => () => Buffer.concat(chunks)) };
}
