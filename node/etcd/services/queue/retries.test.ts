// @test {"suite": "integration"}

/** Clients that repeat `Lock` and `Campaign` with the same lease, while members freeze, stall, stop and are cut off. */
import assert from 'node:assert/strict';
import { after, afterEach, mock, test } from 'node:test';
import { RequestError } from '../../../../platform/runtime/request-error.ts';
import fc from '../../../../test/fast-check.ts';
import { until } from '../../../../test/harness/until.ts';
import { LONG_TIMEOUT, startTestCluster } from '../../../server/testing/test-cluster.ts';
import { BY_MEMBER } from '../../../store/cluster/auth/proposer.ts';
import { rangeOf } from '../../../store/commands/range-of.ts';
import type { Command } from '../../../store/types.ts';
import { type Attempt, QueueMember, type QueueRpc } from '../../testing/queue-member.ts';
import { prefixOf, underPrefix } from './queue-entry.ts';

const LEASES = [1n, 2n, 3n];
const GRANT: Command = { kind: 'LeaseGrant', id: 0n, ttlSeconds: 3600 };

const { machines, network } = await startTestCluster({ after }, 3);
for (const machine of machines) machine.stopClock();
const leader = machines.find(({ member }) => member.replica!.leader.isSelf)!;
const members = [leader, ...machines.filter((one) => one !== leader)].map((one) => new QueueMember(one));
const [healthy, faulty] = members as [QueueMember, QueueMember];
const propose = (command: Command) => leader.member.propose(command, { ...LONG_TIMEOUT, proposer: BY_MEMBER });
for (const id of LEASES) await propose({ kind: 'LeaseGrant', id, ttlSeconds: 3600 });

const partition = () => network.links.set(faulty.member.machine.id, 'Partitioned');
const outcomeOf = (attempt: Attempt) => until('the call to end', () => attempt.state !== 'Running' && attempt.state);
const countWrites = ({ member }: QueueMember) => member.calls.filter(([method]) => method === 'propose').length;

function endFaults(): void {
  network.heal();
  for (const member of members) member.resume();
}

afterEach(endFaults);

async function finishCleanup(): Promise<void> {
  network.heal();
  await propose(GRANT);
  await until('the cleanup to finish', () => faulty.isIdle);
}

let queueCount = 0;

function newQueue(rpc: QueueRpc) {
  const name = Buffer.from(`queue-${queueCount++}`);
  const range = rangeOf(underPrefix(prefixOf(name)));
  const entries = async () =>
    (await leader.member.range(range, { ...LONG_TIMEOUT, consistency: 'linearizable' })).items;
  const leases = async () => (await entries()).map(({ lease }) => lease);
  const call = (member: QueueMember, lease: bigint, value = '') =>
    member.call(rpc, { name, lease, value: Buffer.from(value) });
  return {
    entries,
    leases,
    call,
    /** Makes a call that has to wait. */
    wait: async (member: QueueMember, lease: bigint): Promise<Attempt> => {
      const countWatches = () => member.member.calls.filter(([method]) => method === 'watch').length;
      const before = countWatches();
      const attempt = call(member, lease);
      await until('the call to wait', () => countWatches() > before);
      return attempt;
    },
    /** Makes a call whose entry is committed, but whose member does not learn that before the deadline. */
    timeOut: async (lease: bigint): Promise<void> => {
      const { machine } = faulty.member;
      const timeoutMs = 200;
      const queued = (await entries()).length;
      const { propose: proposeOnFaulty } = faulty.member;
      // A call without a lease must still learn the one that it is granted.
      const lagAtEntry = mock.method(faulty.member, 'propose', (...args: Parameters<typeof proposeOnFaulty>) => {
        if (args[0].kind === 'Txn') network.links.set(machine.id, 'Lagging');
        return proposeOnFaulty(...args);
      });
      const attempt = faulty.call(rpc, { name, lease }, timeoutMs);
      await until('the entry to be committed', async () => (await entries()).length > queued);
      lagAtEntry.mock.restore();
      // This write fails once the member notices that the time has passed, before or after it is forwarded.
      const other = machine.member.propose(GRANT, { timeoutMs, proposer: BY_MEMBER });
      machine.aheadMs += timeoutMs;
      await assert.rejects(other, { code: /^(?:overloaded|outcome_unknown)$/ });
      assert.equal(await outcomeOf(attempt), 'Failed');
    },
    release: (lease: bigint) =>
      propose({ kind: 'DeleteRange', key: Buffer.from(`${name}/${lease}`), rangeEnd: null, returnPrevious: false }),
  };
}

for (const rpc of ['Lock', 'Campaign'] as const) {
  test(`${rpc}: a late cleanup spares the entry that a retry has taken over`, async () => {
    const { call, wait, release, leases } = newQueue(rpc);
    await outcomeOf(call(healthy, 1n));
    const first = await wait(faulty, 2n);
    faulty.freeze();
    first.abandon();
    await release(1n);
    assert.equal(await outcomeOf(call(healthy, 2n)), 'Granted');
    faulty.resume();
    await outcomeOf(first);
    assert.deepEqual(await leases(), [2n]);
  });

  for (const isReleased of [false, true]) {
    test(`${rpc}: a late enqueue changes nothing after its retry has ${isReleased ? 'released' : 'won'}`, async () => {
      const { call, release, entries } = newQueue(rpc);
      faulty.freeze();
      const first = call(faulty, 1n, 'old');
      first.abandon();
      assert.equal(await outcomeOf(call(healthy, 1n, 'new')), 'Granted');
      if (isReleased) await release(1n);
      const before = await entries();
      faulty.resume();
      await outcomeOf(first);
      assert.deepEqual(await entries(), before);
    });
  }

  test(`${rpc}: a call whose deadline passes while its entry is written fails at once, and leaves the queue`, async () => {
    const { call, timeOut, leases } = newQueue(rpc);
    await outcomeOf(call(healthy, 1n));
    await timeOut(2n);
    await finishCleanup();
    assert.deepEqual(await leases(), [1n]);
  });

  test(`${rpc}: the cleanup after a deadline removes the head`, async () => {
    for (const lease of [0n, 2n]) {
      const { timeOut, leases } = newQueue(rpc);
      await timeOut(lease);
      await finishCleanup();
      assert.deepEqual(await leases(), []);
    }
  });

  test(`${rpc}: the cleanup after a deadline spares a waiting retry`, async () => {
    const { call, wait, timeOut, release } = newQueue(rpc);
    await outcomeOf(call(healthy, 1n));
    await timeOut(2n);
    const retry = await wait(healthy, 2n);
    await finishCleanup();
    await release(1n);
    assert.equal(await outcomeOf(retry), 'Granted');
  });

  test(`${rpc}: a moved waiter keeps its position, and wins while its member is still cut off`, async () => {
    const { call, wait, release, leases } = newQueue(rpc);
    await outcomeOf(call(healthy, 1n));
    const [moved, last] = [await wait(faulty, 2n), await wait(healthy, 3n)];
    partition();
    await release(1n);
    faulty.moveClients();
    assert.equal(await outcomeOf(moved), 'Failed');
    assert.equal(await outcomeOf(call(healthy, 2n)), 'Granted');
    assert.deepEqual([await leases(), last.state], [[2n, 3n], 'Running']);
    await release(2n);
    assert.equal(await outcomeOf(last), 'Granted');
  });

  for (const cause of ['NoProgress', 'StorageStalled'] as const) {
    for (const isRetry of [false, true]) {
      test(`${rpc}: a ${isRetry ? 'retry' : 'waiter'} that is moved for ${cause} leaves the queue`, async () => {
        const { call, wait, release, leases } = newQueue(rpc);
        await outcomeOf(call(healthy, 1n));
        if (isRetry) {
          const first = await wait(faulty, 2n);
          faulty.moveClients();
          await outcomeOf(first);
        }
        const moved = await wait(faulty, 2n);
        network.links.set(faulty.member.machine.id, 'Lagging');
        const last = await wait(healthy, 3n);
        faulty.moveClients(cause);
        await until('the entry to leave', async () => !(await leases()).includes(2n));
        await release(1n);
        assert.equal(await outcomeOf(last), 'Granted');
        assert.equal(moved.state, 'Running', 'the call did not wait for its cleanup');
        network.heal();
        await release(3n);
        assert.equal(await outcomeOf(moved), 'Failed');
      });
    }
  }

  test(`${rpc}: waiters that give up after a retry leave the queue`, async () => {
    const { call, wait, leases } = newQueue(rpc);
    await outcomeOf(call(healthy, 1n));
    const moved = [await wait(faulty, 2n), await wait(faulty, 3n)];
    faulty.moveClients();
    await Promise.all(moved.map(outcomeOf));
    const retries = [await wait(healthy, 2n), await wait(healthy, 3n)];
    for (const retry of retries) retry.abandon();
    await Promise.all(retries.map(outcomeOf));
    assert.deepEqual(await leases(), [1n]);
  });

  test(`${rpc}: the late cleanup of a retry spares an entry that has won since`, async (t) => {
    const { call, wait, release, leases } = newQueue(rpc);
    await outcomeOf(call(healthy, 1n));
    const [first, retry] = [await wait(healthy, 2n), await wait(faulty, 2n)];
    const send = faulty.member.propose;
    const sendLate: typeof send = async (command, options) => {
      await release(1n);
      await outcomeOf(first);
      return send(command, options);
    };
    t.mock.method(faulty.member, 'propose', sendLate);
    retry.abandon();
    await outcomeOf(retry);
    assert.deepEqual([first.state, await leases()], ['Granted', [2n]]);
  });

  test(`${rpc}: a waiter without a lease is not moved, and wins after the partition`, async () => {
    const { call, wait, release } = newQueue(rpc);
    await outcomeOf(call(healthy, 1n));
    const waiter = await wait(faulty, 0n);
    partition();
    faulty.moveClients();
    network.heal();
    await release(1n);
    assert.equal(await outcomeOf(waiter), 'Granted');
  });

  for (const fault of ['NoProgress', 'StorageStalled'] as const) {
    test(`${rpc}: under ${fault}, new calls write nothing, and only a waiter without a lease stays`, async () => {
      const { call, wait, release, leases } = newQueue(rpc);
      const stalled = new QueueMember(faulty.member.machine);
      await outcomeOf(call(healthy, 1n));
      const [leased, unleased] = [await wait(stalled, 2n), await wait(stalled, 0n)];
      stalled.fault = fault;
      assert.equal(await outcomeOf(leased), 'Failed');
      assert.ok(!(await leases()).includes(2n));
      const writeCount = countWrites(stalled);
      for (const lease of [0n, 3n]) assert.equal(await outcomeOf(call(stalled, lease)), 'Failed');
      assert.equal(countWrites(stalled), writeCount);
      stalled.fault = null;
      await release(1n);
      assert.equal(await outcomeOf(unleased), 'Granted');
    });
  }

  test(`${rpc}: a stopping member fails waiting and enqueuing calls after their cleanup, and grants a free lock`, async () => {
    const { call, wait, leases } = newQueue(rpc);
    const stopping = new QueueMember(faulty.member.machine);
    await outcomeOf(call(healthy, 1n));
    const waiters = [await wait(stopping, 2n), await wait(stopping, 0n)];
    stopping.freeze();
    waiters.push(call(stopping, 3n));
    const free = newQueue(rpc).call(stopping, 3n);
    stopping.lockCalls.endWaiters();
    waiters.push(call(stopping, 0n));
    const closed = stopping.lockCalls.close();
    assert.equal(await outcomeOf(newQueue(rpc).call(stopping, 3n)), 'Failed');
    for (const { state } of waiters) assert.equal(state, 'Running');
    stopping.resume();
    await closed;
    assert.deepEqual(await leases(), [1n]);
    for (const waiter of waiters) assert.equal(await outcomeOf(waiter), 'Failed');
    assert.equal(await outcomeOf(free), 'Granted');
  });

  test(`${rpc}: a stall also ends a waiter that is reading its queue`, async (t) => {
    const { call, leases } = newQueue(rpc);
    const stalled = new QueueMember(faulty.member.machine);
    await outcomeOf(call(healthy, 1n));
    const read = t.mock.method(stalled.member, 'range', () => new Promise<never>(() => undefined));
    const waiter = call(stalled, 2n);
    await until('the read', () => read.mock.callCount() > 0);
    stalled.fault = 'NoProgress';
    assert.equal(await outcomeOf(waiter), 'Failed');
    assert.deepEqual(await leases(), [1n]);
  });

  test(`${rpc}: an overloaded member repeats a cleanup, unless the client has left`, async (t) => {
    const { call, wait, leases } = newQueue(rpc);
    const stopping = new QueueMember(faulty.member.machine);
    await outcomeOf(call(healthy, 1n));
    const [staying, leaving] = [await wait(stopping, 2n), await wait(stopping, 3n)];
    const refusal = t.mock.method(stopping.member, 'propose', () => Promise.reject(new RequestError('overloaded', '')));
    stopping.lockCalls.endWaiters();
    await until('both refusals', () => refusal.mock.callCount() >= 2);
    leaving.abandon();
    refusal.mock.restore();
    await Promise.all([staying, leaving].map(outcomeOf));
    assert.deepEqual(await leases(), [1n, 3n]);
  });

  test(`${rpc}: a member that stops without a leader proposes no cleanup`, async () => {
    const { call, wait } = newQueue(rpc);
    const stopping = new QueueMember(faulty.member.machine);
    await outcomeOf(call(healthy, 1n));
    const waiter = await wait(stopping, 2n);
    stopping.member.isLeaderLost = true;
    stopping.lockCalls.endWaiters();
    assert.equal(await outcomeOf(waiter), 'Failed');
    assert.equal(countWrites(stopping), 1);
  });

  test(`${rpc}: concurrent calls with one lease all succeed, and write the key twice`, async () => {
    const { call, entries } = newQueue(rpc);
    const attempts = Array.from({ length: 30 }, (_, at) => call(members[at % members.length]!, 1n));
    for (const attempt of attempts) assert.equal(await outcomeOf(attempt), 'Granted');
    assert.equal((await entries())[0]?.version, 2);
  });

  test(`${rpc}: under random faults, there is at most one holder, and every waiter that retries wins`, async () => {
    const step: fc.Arbitrary<Step> = fc.record({
      kind: fc.oneof(
        fc.constant('Call' as const),
        fc.constantFrom('Release', 'Freeze', 'Resume', 'Partition', 'Heal', 'Move', 'MoveAndDequeue'),
      ),
      lease: fc.constantFrom(...LEASES),
      memberIndex: fc.nat(members.length - 1),
      roundTrips: fc.nat(4),
    });
    const schedules = fc.noBias(fc.array(step, { minLength: 30, maxLength: 30 }));
    await fc.assert(
      fc.property(schedules, (steps) => checkSchedule(rpc, steps)),
      { numRuns: 25, endOnFailure: true },
    );
  });
}

type Step = {
  readonly kind: 'Call' | 'Release' | 'Freeze' | 'Resume' | 'Partition' | 'Heal' | 'Move' | 'MoveAndDequeue';
  readonly lease: bigint;
  readonly memberIndex: number;
  /** How far the calls get before the next step. */
  readonly roundTrips: number;
};

async function checkSchedule(rpc: QueueRpc, steps: readonly Step[]): Promise<void> {
  const queue = newQueue(rpc);
  const attempts: Attempt[] = [];
  const latest = new Map<bigint, Attempt>();
  const leasesIn = (state: Attempt['state']) => LEASES.filter((lease) => latest.get(lease)?.state === state);
  const call = (member: QueueMember, lease: bigint): void => {
    if (latest.get(lease)?.state === 'Granted') return;
    latest.get(lease)?.abandon();
    attempts.push(queue.call(member, lease));
    latest.set(lease, attempts.at(-1)!);
  };
  const checkHolder = async (): Promise<bigint | undefined> => {
    const [holder, ...others] = leasesIn('Granted');
    assert.deepEqual(others, [], 'two clients hold the lock');
    const queued = await queue.leases();
    assert.ok(holder === undefined || queued.includes(holder), "the holder's entry was deleted");
    return holder;
  };
  const release = async (): Promise<void> => {
    const holder = await checkHolder();
    if (holder === undefined) return;
    latest.delete(holder);
    await queue.release(holder);
  };

  for (const { kind, lease, memberIndex, roundTrips } of steps) {
    const member = members[memberIndex]!;
    if (kind === 'Call') call(member, lease);
    else if (kind === 'Release') await release();
    else if (kind === 'Freeze') member.freeze();
    else if (kind === 'Resume') member.resume();
    else if (kind === 'Partition') partition();
    else if (kind === 'Heal') network.heal();
    else member.moveClients(kind === 'Move' ? 'LeaderUnreachable' : 'NoProgress');
    for (let trip = 0; trip < roundTrips; trip++) await checkHolder();
  }

  endFaults();
  const isFinished = async (): Promise<boolean> => {
    for (const lease of leasesIn('Failed')) call(healthy, lease);
    await release();
    return latest.size === 0 && attempts.every(({ state }) => state !== 'Running');
  };
  await until('every waiter to win', isFinished, { maxIntervalMs: 1 });
  assert.deepEqual(await queue.leases(), []);
}
