import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freePorts } from '../../../test/harness/free-ports.ts';
import { until } from '../../../test/harness/until.ts';
import { call, callsFrom, linkAll, startMember, type TestMember } from '../testing/members.ts';
import type { Peer, RefusedHandshake } from '../types.ts';

test('members of two clusters refuse each other, and both report the reason', async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2, { hello: { clusterId: '00000000000000ff' } })];
  await expectRefusals(one, two, 'ClusterIdMismatch', [two.peer()], [one.peer()]);
});

test('a call to another member’s address is refused, and both sides report the reason', async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2)];
  const wrong: Peer = { id: 3, address: two.network.address(), incarnation: 'incarnation-3' };
  await expectRefusals(one, two, 'MemberIdMismatch', [wrong], [one.peer()]);
});

test('a member that lost its data directory is refused under its old ID, and both sides report the reason', async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2)];
  await expectRefusals(one, two, 'IncarnationMismatch', [two.peer()], [{ ...one.peer(), incarnation: 'before' }]);
});

test('builds without a common format refuse each other, and both report the reason', async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2, { hello: { format: 3, oldestFormat: 2 } })];
  await expectRefusals(one, two, 'FormatTooNew', [two.peer()], [one.peer()]);
});

test('a removed member that returns is refused as removed, and both sides report the reason', async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2)];
  await expectRefusals(one, two, 'Removed', [two.peer()], []);
});

test('a caller retries until the other member knows its peers', async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2)];
  one.network.setPeers([two.peer()], 2);
  await until(() => one.refused.some(({ refusal }) => refusal.code === 'NotReady'));
  two.network.setPeers([one.peer()], 2);
  await until(() => one.isConnectedTo(2) && two.isConnectedTo(1));
});

test('unknown members beyond the limit are refused', async (t) => {
  const one = await startMember(t, 1);
  one.network.setPeers([], 0);
  const outsiders = await Promise.all(
    Array.from({ length: 17 }, async (_, i) => {
      const outsider = await startMember(t, 2 + i);
      outsider.network.setPeers([one.peer()], 20);
      return outsider;
    }),
  );
  await until(() => outsiders.filter((outsider) => outsider.isConnectedTo(1)).length === 16);
  await until(() => outsiders.some(({ refused }) => refused.some(({ refusal }) => refusal.code === 'UnknownMember')));
});

test('a caller that dials a stale address does not displace its own existing stream', async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2)];
  await linkAll([one, two]);
  one.network.setPeers([two.peer(), { id: 3, address: two.network.address(), incarnation: 'incarnation-3' }], 3);
  await until(() => two.refused.length >= 3);
  one.network.send(2, call(1));
  await until(() => two.frames.length === 1);
  assert.deepEqual([...one.disconnected, ...two.disconnected], []);
});

test('a member that is removed while connected receives the reason in the goodbye frame', async (t) => {
  const [one, two] = [await startMember(t, 1), await startMember(t, 2)];
  await linkAll([one, two]);
  one.network.setPeers([one.peer()], 2);
  await until(() => two.disconnected.length === 2);
  assert.deepEqual(
    two.disconnected.map(({ isDeliberate }) => isDeliberate),
    [true, true],
  );
  assert.equal(two.refused[0]?.refusal.code, 'Removed');
  assert.match(two.refused[0].refusal.message, /member 2 was removed from cluster 00000000000000c1/);
  assert.deepEqual(one.disconnected, []);
  assert.deepEqual(one.network.peers(), []);
});

test('a lagging member accepts a stream from an unknown member and connects back', async (t) => {
  const joiner = await startMember(t, 4);
  joiner.network.setPeers([], 0);
  const listen = { host: '127.0.0.1', port: await freePorts(1) };
  const outsider = await startMember(t, 5, {
    hello: { peerAddress: `127.0.0.1:${listen.port}` },
    options: { listen },
  });
  outsider.network.setPeers([joiner.peer()], 5);
  await until(() => outsider.isConnectedTo(4) && joiner.isConnectedTo(5));
  outsider.network.send(4, call(1));
  await until(() => joiner.frames.length === 1);
  joiner.network.send(5, call(2));
  await until(() => callsFrom(outsider, 4).length === 1);
  // The unknown member's streams survive when it is listed, and are closed when it is known to be removed.
  joiner.network.setPeers([outsider.peer()], 5);
  joiner.network.send(5, call(3));
  await until(() => callsFrom(outsider, 4).length === 2);
  assert.deepEqual(outsider.disconnected, []);
  joiner.network.setPeers([], 5);
  await until(() => outsider.refused.some(({ refusal }) => refusal.code === 'Removed'));
});

async function expectRefusals(
  one: TestMember,
  two: TestMember,
  code: RefusedHandshake['code'],
  peersOfOne: readonly Peer[],
  peersOfTwo: readonly Peer[],
): Promise<void> {
  // List member two at an unreachable address, so that only member one connects.
  two.network.setPeers(
    peersOfTwo.map((peer) => ({ ...peer, address: '127.0.0.1:1' })),
    3,
  );
  one.network.setPeers(peersOfOne, 3);
  const refusalSeenBy = (member: TestMember): RefusedHandshake | undefined =>
    member.refused.find(({ refusal }) => refusal.code === code)?.refusal;
  await until(() => refusalSeenBy(one) !== undefined && refusalSeenBy(two) !== undefined);
  assert.equal(refusalSeenBy(one)!.message, refusalSeenBy(two)!.message);
  assert.deepEqual([...one.connected, ...two.connected], []);
}
