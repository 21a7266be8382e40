/** Tests the urgent connection with real sockets. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { until } from '../../../test/harness/until.ts';
import { call, callsFrom, startMember, startRelay, timing } from '../testing/members.ts';

const BULK_BYTES = 1 << 20;
const KEEP_ALIVE_MS = 1000;

/** Connects two members through a relay, and holds call 1 in it. New connections are not delayed. */
async function congest(t: TestContext) {
  const [clock, relayClock] = [new ManualClock(), new ManualClock()];
  // Close the relay first. With the clock stopped, a member would wait forever to deliver its goodbye frame.
  t.after(() => relay.close());
  const one = await startMember(t, 1, { options: { clock, keepAliveMs: KEEP_ALIVE_MS } });
  const two = await startMember(t, 2);
  const relay = await startRelay(t, two, { clock: relayClock });
  two.network.setPeers([{ ...one.peer(), address: '127.0.0.1:1' }], 2);
  one.network.setPeers([{ ...two.peer(), address: relay.address }], 2);
  await until(() => one.network.peers()[0]!.roundTripMs !== null);
  one.network.send(2, call(0), true);
  await until(() => two.frames.length === 1);
  relay.uploadBytesPerMs = 1;
  const { chunkCount } = relay;
  one.network.send(2, call(1, 'x'.repeat(BULK_BYTES)));
  await until('several chunks in the relay', () => relay.chunkCount > chunkCount + 5);
  relay.uploadBytesPerMs = Number.POSITIVE_INFINITY;
  assert.equal(relay.connectionCount, 1, 'only an urgent frame on a congested stream opens an urgent connection');
  const receivedBytes = (): number => two.network.peers()[0]!.bytesReceived;
  /** Resolves when the call's copy has reached the peer's process. */
  const sendUrgent = async (id: number): Promise<void> => {
    const expectedBytes = receivedBytes() + 5000;
    one.network.send(2, call(id, 'x'.repeat(5000)), true);
    await until('the copy', () => receivedBytes() >= expectedBytes);
  };
  const drain = async (): Promise<number[]> => {
    one.network.send(2, call(9));
    relayClock.advance(2 * BULK_BYTES);
    await until('the last call', () => callsFrom(two, 1).includes(9));
    return callsFrom(two, 1);
  };
  return { one, two, relay, clock, relayClock, sendUrgent, drain };
}

test('an urgent call overtakes data that has left the process, unless the stream is stalled', async (t) => {
  const { one, two, relayClock, sendUrgent, drain } = await congest(t);
  one.network.send(2, call(2));
  await sendUrgent(3);
  assert.deepEqual(callsFrom(two, 1), [0]);
  relayClock.advance(relayClock.delaysMs[0]!);
  await until('the urgent call', () => two.frames.length === 2);
  assert.deepEqual(await drain(), [0, 3, 1, 2, 9]);
});

test('a dead stream times out beside a working urgent connection, and the next stream gets a new one', async (t) => {
  const { one, two, relay, clock, sendUrgent } = await congest(t);
  await spinUntil(
    () => one.disconnected.length > 0,
    async () => {
      await sendUrgent(2);
      clock.advance(KEEP_ALIVE_MS);
    },
  );
  clock.advance(timing.reconnect.maxMs);
  await until('a new stream', () => one.connected.length === 2);
  one.network.send(2, call(3, 'x'.repeat(BULK_BYTES)));
  one.network.send(2, call(4), true);
  await until(() => two.frames.length === 3 && relay.connectionCount === 4);
  assert.deepEqual(callsFrom(two, 1), [0, 4, 3]);
});
