import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freePorts } from '../../test/harness/free-ports.ts';
import { until } from '../../test/harness/until.ts';
import { allLinked, call, callsFrom, linkAll, startMember, timing } from './testing/members.ts';
import { FrameReader } from './wire/frame-reader.ts';

test('frames arrive in the order in which they were sent, in both directions', async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2)];
  await linkAll([one, two]);
  const count = 2000;
  for (let id = 0; id < count; id++) {
    one.network.send(2, call(id));
    two.network.send(1, call(id));
    if (id % 100 === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  await until(() => one.frames.length === count && two.frames.length === count);
  const inOrder = Array.from({ length: count }, (_, id) => id);
  assert.deepEqual(callsFrom(two, 1), inOrder);
  assert.deepEqual(callsFrom(one, 2), inOrder);
});

test('large payloads between small frames arrive intact and in order', async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2)];
  await linkAll([one, two]);
  const data = Buffer.alloc(1_000_000, 'quorate');
  for (let id = 0; id < 5; id++) {
    one.network.send(2, call(id));
    one.network.send(2, { kind: 'ForwardedProposals', term: 1, proposals: [{ sequence: id, data }] });
  }
  await until(() => two.frames.length === 10);
  assert.deepEqual(callsFrom(two, 1), [0, 1, 2, 3, 4]);
  for (const { frame } of two.frames) {
    if (frame.kind === 'ForwardedProposals') assert.ok(data.equals(frame.proposals[0]!.data));
  }
});

test('payloads outlive the chunks that they arrived in, which are freed', async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2)];
  await linkAll([one, two]);
  const push = t.mock.method(FrameReader.prototype, 'push');
  const payloads = Array.from({ length: 60 }, (_, n) => Buffer.alloc([10, 4000, 20_000, 100_000][n % 4]!, n));
  for (const [sequence, data] of payloads.entries()) {
    one.network.send(2, { kind: 'ForwardedProposals', term: 1, proposals: [{ sequence, data }] });
  }
  await until(() => two.frames.length === payloads.length);
  for (const [n, { frame }] of two.frames.entries()) {
    assert.ok(frame.kind === 'ForwardedProposals' && payloads[n]!.equals(frame.proposals[0]!.data), `payload ${n}`);
  }
  assert.ok(push.mock.calls.some((call) => (call.arguments[0].buffer as ArrayBuffer).detached));
});

test('peers() counts messages and bytes, and measures the round-trip time', async (t) => {
  const startMs = performance.now();
  const [one, two] = [await startMember(t, 1), await startMember(t, 2)];
  await linkAll([one, two]);
  const heartbeat = { kind: 'Heartbeat', from: 1, to: 2, term: 1, commit: 0, readCounter: 0 } as const;
  one.network.send(2, { kind: 'Raft', messages: [heartbeat, heartbeat] });
  one.network.send(2, call(1));
  await until(() => two.frames.length === 2 && one.network.peers()[0]!.roundTripMs !== null);
  const [sender] = one.network.peers();
  const [receiver] = two.network.peers();
  assert.equal(sender!.messagesSent, 3);
  assert.equal(receiver!.messagesReceived, 3);
  assert.ok(sender!.bytesSent > 0 && receiver!.bytesReceived > 0);
  assert.equal(sender!.hello?.clientUrl, 'http://127.0.0.1:2');
  assert.ok(sender!.roundTripMs! > 0 && sender!.roundTripMs! <= performance.now() - startMs);
});

test('three members connect regardless of their start order', async (t) => {
  const one = await startMember(t, 1);
  const two = await startMember(t, 2);
  one.network.setPeers([two.peer()], 3);
  const three = await startMember(t, 3);
  await linkAll([one, two, three]);
  assert.ok(allLinked([one, two, three]));
});

test('a member that has moved is reached at its advertised address, and both addresses are logged', async (t) => {
  const port = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  const stays = await startMember(t, 1);
  const moved = await startMember(t, 2, {
    hello: { peerAddress: address },
    options: { listen: { host: '127.0.0.1', port } },
  });
  stays.network.setPeers([{ ...moved.peer(), address: '127.0.0.1:1' }], 2);
  moved.network.setPeers([stays.peer()], 2);
  await until(() => stays.isConnectedTo(2));
  const entry = stays.logged.find(({ event }) => event === 'peer_address_differs');
  assert.deepEqual([entry?.fields['listed'], entry?.fields['says']], ['127.0.0.1:1', address]);
  assert.match(String(entry?.fields['remedy']), /member update 2 --peer-urls=http:\/\/127\.0\.0\.1:/);
});

test('another spelling of the listed IPv6 address is not a move', async (t) => {
  const one = await startMember(t, 1);
  const port = await freePorts(1);
  const two = await startMember(t, 2, { hello: { peerAddress: `[::1]:${port}` } });
  one.network.setPeers([{ ...two.peer(), address: `[0::01]:${port}` }], 2);
  two.network.setPeers([one.peer()], 2);
  await until(() => two.isConnectedTo(1));
  assert.ok(!one.logged.some(({ event }) => event === 'peer_address_differs'));
});

test('clock skew is measured and logged on both sides', async (t) => {
  const withClockAt = (wallMs: number) => ({
    options: { keepAliveMs: 200, clock: { ...timing.clock, nowMs: () => 0, wallMs: () => wallMs } },
  });
  const members = [await startMember(t, 1, withClockAt(0)), await startMember(t, 2, withClockAt(600_000))];
  await linkAll(members);
  const lines = () => members.flatMap(({ logged }) => logged.filter(({ event }) => event === 'clock_skew'));
  await until(() => lines().length >= 2);
  assert.deepEqual(
    lines().map(({ fields }) => fields),
    [
      { peer: 2, peer_ahead_ms: 600_000 },
      { peer: 1, peer_ahead_ms: -600_000 },
    ],
  );
});
