/** Tests expiring keys from the client to members in memory, whose leases count down. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { createClient, register, withLock } from '../../client/index.ts';
import { nodeFetch } from '../../client/node/index.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { testMemberOn } from '../../node/http-api/testing/test-member.ts';
import { LONG_TIMEOUT, startTestCluster } from '../../node/server/testing/test-cluster.ts';
import { maxLeases } from '../../node/server/write-admission/lease-limit.ts';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { until } from '../harness/until.ts';

const TTL_MS = 3_600_000;
const TTL = { ttlSeconds: TTL_MS / 1000 };

async function start(t: TestContext, size: number) {
  const { machines, network } = await startTestCluster(t, size);
  const apis = await Promise.all(machines.map((machine) => startTestApi(t, { member: testMemberOn(machine) })));
  const leader = machines.find(({ member }) => member.replica!.leader.isSelf)!;
  const endpoints = apis.filter(({ member }) => size === 1 || member.machine !== leader).map(({ url }) => url);
  const connect = () => createClient({ endpoints, fetch: nodeFetch(), ...LONG_TIMEOUT });
  return { machines, network, leader, connect };
}

test('refreshes leave one lease per key, also when the leader fails, and each has its full TTL', async (t) => {
  const { machines, network, leader, connect } = await start(t, 3);
  const client = connect();
  const keys = Array.from({ length: 20 }, (_, n) => `sessions/${n}`);
  const refreshAll = (round: number) => Promise.all(keys.map((key) => client.put(key, String(round), TTL)));
  for (let round = 0; round < 10; round++) {
    // The checkpoints of this time would make the next leader expire the keys early.
    if (round === 4) leader.leadFor(TTL_MS / 2);
    const refreshing = refreshAll(round);
    if (round === 5) network.links.set(leader.id, 'Partitioned');
    await refreshing;
  }
  assert.equal((await client.leases()).length, keys.length);

  const successor = machines.find((one) => one !== leader && one.member.replica!.leader.isSelf)!;
  for (const { id } of await client.leases())
    assert.ok((await successor.member.timeToLive(BigInt(id), LONG_TIMEOUT)).remainingMs > 0.9 * TTL_MS);
  network.heal();
});

test('a key expires although its writers keep sending puts that a quota refuses', async (t) => {
  const { leader, connect } = await start(t, 1);
  const client = connect();
  await client.setLimit('sessions/', { bytes: 50 });
  await until(async () => (await client.limits())[0]!.usage !== null);
  await client.put('sessions/42', 'old', TTL);
  await until(async () => {
    for (const writer of [client, connect()])
      await assert.rejects(writer.put('sessions/42', 'x'.repeat(100), TTL), { code: 'limit_reached' });
    leader.leadFor(TTL_MS / 2);
    return (await client.get('sessions/42')) === null;
  });
});

test('at the lease limit, refreshes, locks and registrations work, and new expiring keys are refused', async (t) => {
  const { leader, connect } = await start(t, 1);
  const { member } = leader;
  await connect().put('sessions/42', 'old', TTL);
  const grant = () => member.propose({ kind: 'LeaseGrant', id: 0n, ...TTL }, { ...LONG_TIMEOUT, proposer: BY_MEMBER });
  for (let left = maxLeases(member.admission.memory.limitBytes) - 1; left > 0; left -= 500)
    await Promise.all(Array.from({ length: Math.min(left, 500) }, grant));

  const refused = new AbortController();
  const endpoints = connect().endpoints;
  const impatient = createClient({ endpoints, onRetry: (error) => refused.abort(error) });
  const options = { ...TTL, signal: refused.signal };
  await assert.rejects(impatient.put('sessions/43', 'new', options), { message: /limit of \d+ leases/ });
  await connect().put('sessions/42', 'new', TTL);
  await withLock(connect(), 'locks/a', () => undefined);
  await using _ = await register(connect(), 'services/a', 'here');
});
