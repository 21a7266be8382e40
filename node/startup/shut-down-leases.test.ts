/** What a graceful stop does to leases while it waits for a list. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RequestError } from '../../platform/runtime/request-error.ts';
import { until } from '../../test/harness/until.ts';
import type { LocalMember } from '../server/member.ts';
import { LONG_TIMEOUT, startTestCluster, type TestMachine } from '../server/testing/test-cluster.ts';
import { BY_MEMBER } from '../store/cluster/auth/proposer.ts';
import type { LeaseId } from '../store/types.ts';
import type { ClientPort } from './client-port.ts';
import { shutDown } from './shut-down.ts';

const OPTIONS = { ...LONG_TIMEOUT, proposer: BY_MEMBER };
const HOUR_MS = 3_600_000;
const [RENEWED, IDLE] = [7n, 8n];

/** Begins a stop, and resolves when the client port has closed. The stop then waits for a list until `finish`. */
async function beginStop(member: LocalMember): Promise<{ finish(): Promise<void> }> {
  const [closed, listed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const port = {
    server: { close: async () => closed.resolve() },
    lockCalls: { endWaiters: () => {}, close: async () => {} },
    lists: { finished: () => listed.promise, end: () => {}, disconnectReaders: () => {} },
  };
  const stopped = shutDown(member, port as unknown as ClientPort, HOUR_MS);
  await closed.promise;
  return {
    finish: () => {
      listed.resolve();
      return stopped;
    },
  };
}

function isLeading({ member }: TestMachine): boolean {
  return member.replica !== null && member.replica.leadership.duties !== null;
}

function grant(member: LocalMember, id: LeaseId, hours: number): Promise<unknown> {
  return member.propose({ kind: 'LeaseGrant', id, ttlSeconds: hours * 3600 }, OPTIONS);
}

/** Skips time on a leader, and lets it expire the leases that are then due. */
function skipHours(machine: TestMachine, hours: number): void {
  machine.leadFor(hours * HOUR_MS);
}

async function hoursLeft(member: LocalMember, id: LeaseId): Promise<number> {
  return Math.round((await member.timeToLive(id, OPTIONS)).remainingMs / HOUR_MS);
}

test('after a restart, a lease has the time that it had when the client port closed', async (t) => {
  const [machine] = (await startTestCluster(t, 1)).machines as [TestMachine];
  await grant(machine.member, IDLE, 5);
  skipHours(machine, 2);
  const stop = await beginStop(machine.member);
  skipHours(machine, 10);
  await stop.finish();
  await machine.start();
  assert.equal(await hoursLeft(machine.member, IDLE), 3);
});

test('after a failed handover, the leader expires nothing and serves forwarded renewals', async (t) => {
  const { machines } = await startTestCluster(t, 3);
  const leader = await until(() => machines.find(isLeading));
  const { member: follower } = machines.find((machine) => machine !== leader)!;
  for (const machine of machines) machine.stopClock();
  for (const id of [RENEWED, IDLE]) await grant(leader.member, id, 5);
  skipHours(leader, 2);
  t.mock.method(leader.member, 'transferLeader', () => Promise.reject(new RequestError('transfer_failed', 'too slow')));
  const stop = await beginStop(leader.member);
  skipHours(leader, 10);
  assert.deepEqual(await follower.keepAlive(RENEWED, OPTIONS), { ttlSeconds: 5 * 3600 });
  skipHours(leader, 10);
  assert.deepEqual([await hoursLeft(follower, RENEWED), await hoursLeft(follower, IDLE)], [5, 3]);
  await stop.finish();
  // The followers have the last checkpoint, but may only learn from the next leader that it is committed.
  for (const machine of machines) machine.resumeClock();
  const { member: successor } = await until('the next leader', () => machines.find(isLeading));
  assert.deepEqual([await hoursLeft(successor, RENEWED), await hoursLeft(successor, IDLE)], [5, 3]);
});

test('a member that becomes the leader during its stop freezes leases, and its successor counts them down', async (t) => {
  const { machines } = await startTestCluster(t, 3);
  const first = await until(() => machines.find(isLeading));
  const stopping = machines.find((machine) => machine !== first)!;
  for (const machine of machines) machine.stopClock();
  const handOver = async (from: TestMachine, to: TestMachine): Promise<void> => {
    await from.member.transferLeader(to.id, OPTIONS);
    await until(() => isLeading(to));
  };
  await grant(first.member, IDLE, 5);
  skipHours(first, 2);
  const stop = await beginStop(stopping.member);
  await handOver(first, stopping);
  skipHours(stopping, 10);
  assert.equal(await hoursLeft(first.member, IDLE), 3);
  await handOver(stopping, first);
  await stop.finish();
  assert.equal(await hoursLeft(first.member, IDLE), 3);
  skipHours(first, 3);
  await until('the expiry', () => first.member.replica!.state.servingStore().lease(IDLE) === null);
});
