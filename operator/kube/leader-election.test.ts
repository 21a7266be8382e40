import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import fc from '../../test/fast-check.ts';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { until } from '../../test/harness/until.ts';
import { leaseDeadlineOf } from '../actions/lease-deadline.ts';
import { LeaderElection, defaultLeaderElectionTimes as times } from './leader-election.ts';
import { LeaseServer } from './testing/lease-server.ts';

interface Process {
  readonly clock: ManualClock;
  readonly election: LeaderElection;
  readonly log: string[];
}

function startProcess(server: LeaseServer, identity: string): Process {
  const clock = new ManualClock(1_000_000);
  const log: string[] = [];
  const election = new LeaderElection({
    api: server.apiOf(identity, clock),
    clock,
    random: () => 0,
    lease: { namespace: 'ns', name: 'operator' },
    identity,
    onStarted: () => log.push('started'),
    onLost: (why) => log.push(`lost: ${why}`),
  });
  return { clock, election, log };
}

/** Completes the calls of all processes except one, until no more calls arrive. */
async function settle(server: LeaseServer, except?: string): Promise<void> {
  for (let quiet = 0; quiet < 3;) {
    await setImmediate();
    if (server.settleAll(except) === 0) quiet += 1;
    else quiet = 0;
  }
}

async function advance(server: LeaseServer, ms: number, ...processes: readonly Process[]): Promise<void> {
  for (let passed = 0; passed < ms; passed += 500) {
    for (const { clock } of processes) clock.advance(500);
    await settle(server);
  }
}

test('the first candidate leads and the second waits, with the renew deadline counted from before the request', async () => {
  const server = new LeaseServer();
  const one = startProcess(server, 'one');
  await until('it reads', () => server.calls.length === 1);
  server.settleAll();
  await until('it writes', () => server.calls.length === 1);
  const sentMs = one.clock.nowMs();
  one.clock.advance(1500);
  server.settleAll();
  await settle(server);
  assert.deepEqual(one.log, ['started']);
  assert.equal(one.election.validUntilMs, sentMs + times.renewDeadlineMs);
  const two = startProcess(server, 'two');
  await advance(server, 60_000, one, two);
  assert.ok(one.election.isLeader);
  assert.deepEqual(two.log, []);
  assert.equal(two.election.holder, 'one');
  assert.equal(two.election.validUntilMs, Number.NEGATIVE_INFINITY);
  assert.equal(server.lease?.spec?.leaseTransitions, 0);
});

test('a dead leader is replaced after the lease duration, and not before', async () => {
  const server = new LeaseServer();
  const one = startProcess(server, 'one');
  await settle(server);
  const two = startProcess(server, 'two');
  await settle(server);
  await advance(server, times.leaseDurationMs - 500, two);
  assert.deepEqual(two.log, []);
  await advance(server, 5000, two);
  assert.deepEqual(two.log, ['started']);
  assert.equal(server.holder, 'two');
  assert.equal(server.lease?.spec?.leaseTransitions, 1);
  one.clock.sleepThrough(60_000);
  assert.equal(one.election.isLeader, false, 'revived, it is none before any timer was called');
});

test('a suspended leader loses leadership when it resumes and finds a successor', async () => {
  const server = new LeaseServer();
  const one = startProcess(server, 'one');
  await settle(server);
  const two = startProcess(server, 'two');
  await advance(server, 20_000, two);
  assert.deepEqual(two.log, ['started']);
  one.clock.advance(times.retryPeriodMs);
  await settle(server);
  assert.deepEqual(one.log, ['started', 'lost: two holds the lease']);
  assert.ok(!one.election.isLeader);
  await advance(server, 20_000, one, two);
  assert.equal(server.holder, 'two');
});

test('the deadline advances while the lease is renewed, and stays expired after a loss even if the lease becomes free', async () => {
  const server = new LeaseServer();
  const one = startProcess(server, 'one');
  await settle(server);
  const deadline = leaseDeadlineOf(one.election, one.clock);
  await advance(server, 30_000, one);
  deadline.check('write');
  const two = startProcess(server, 'two');
  await advance(server, 20_000, two);
  await advance(server, 60_000, one);
  assert.throws(() => deadline.check('write'), { code: 'TooLate' });
  assert.equal(deadline.options.notAfterMs, Number.NEGATIVE_INFINITY);
});

test('a partitioned leader steps down exactly at its deadline, even if a request hangs', async () => {
  const server = new LeaseServer();
  const one = startProcess(server, 'one');
  await settle(server);
  const { validUntilMs } = one.election;
  while (one.clock.nowMs() < validUntilMs - 1) {
    one.clock.advance(1);
    if (one.clock.nowMs() % 500 === 0) await setImmediate();
  }
  assert.ok(one.election.isLeader);
  one.clock.advance(1);
  assert.ok(!one.election.isLeader);
  assert.deepEqual(one.log, ['started', 'lost: the lease could not be renewed for 10 s']);
});

test('a lost response to a successful renewal does not end leadership', async () => {
  const server = new LeaseServer();
  const one = startProcess(server, 'one');
  await settle(server);
  one.clock.advance(times.retryPeriodMs);
  await until('it renews', () => server.calls.length === 1);
  server.calls[0]?.arrive();
  server.calls[0]?.lose();
  await until('it waits for the next try', () => one.clock.delaysMs.length === 2);
  await advance(server, 30_000, one);
  assert.ok(one.election.isLeader);
  assert.deepEqual(one.log, ['started']);
});

test('a released lease is acquired at the next attempt', async () => {
  const server = new LeaseServer();
  const one = startProcess(server, 'one');
  await settle(server);
  const two = startProcess(server, 'two');
  await settle(server);
  // The leader gives up the Lease while a renewal is under way.
  one.clock.advance(times.retryPeriodMs);
  await until('it renews', () => server.calls.length === 1);
  server.calls[0]?.arrive();
  const released = one.election.release();
  await settle(server);
  await released;
  assert.deepEqual(one.log, ['started'], 'giving back is no loss');
  assert.equal(server.holder, '');
  await advance(server, times.retryPeriodMs, two);
  assert.deepEqual(two.log, ['started']);
});

test('release writes nothing for a candidate that never led or has lost the lease', async () => {
  const server = new LeaseServer();
  const one = startProcess(server, 'one');
  await settle(server);
  const two = startProcess(server, 'two');
  await settle(server);
  await two.election.release();
  assert.equal(server.holder, 'one');
  await advance(server, 4000, one);
  assert.ok(one.election.isLeader);
});

test("a former leader that has not noticed its successor does not release the successor's lease", async () => {
  const server = new LeaseServer();
  const one = startProcess(server, 'one');
  await settle(server);
  const two = startProcess(server, 'two');
  await advance(server, 20_000, two);
  await Promise.all([one.election.release(), settle(server)]);
  assert.equal(server.holder, 'two');
});

test('a candidate does not lead if the response to its acquisition arrives after the renew deadline', async () => {
  const server = new LeaseServer();
  const one = startProcess(server, 'one');
  await until('it reads', () => server.calls.length === 1);
  server.settleAll();
  await until('it writes', () => server.calls.length === 1);
  one.clock.sleepThrough(times.renewDeadlineMs);
  await settle(server);
  assert.deepEqual([server.holder, one.log], ['one', []]);
});

test('a candidate that is released just after it has acquired the lease does not lead', async () => {
  const server = new LeaseServer();
  const one = startProcess(server, 'one');
  await until('it reads', () => server.calls.length === 1);
  server.settleAll();
  await until('it writes', () => server.calls.length === 1);
  server.settleAll();
  await one.election.release();
  assert.deepEqual([one.election.isLeader, one.log], [false, []]);
});

test('timestamps in the lease and wall clock jumps are ignored', async () => {
  const server = new LeaseServer();
  const one = startProcess(server, 'one');
  one.clock.jumpWall(-3_600_000);
  await settle(server);
  const two = startProcess(server, 'two');
  two.clock.jumpWall(3_600_000);
  await advance(server, 30_000, one, two);
  assert.ok(one.election.isLeader);
  assert.deepEqual(two.log, []);
});

test('a deleted lease is recreated by its holder', async () => {
  const server = new LeaseServer();
  const one = startProcess(server, 'one');
  await settle(server);
  server.lease = null;
  await advance(server, 2000, one);
  assert.equal(server.holder, 'one');
  assert.deepEqual(one.log, ['started']);
});

test('inconsistent durations are rejected', () => {
  const server = new LeaseServer();
  const clock = new ManualClock(1_000_000);
  for (const wrong of [{ renewDeadlineMs: 15_000 }, { retryPeriodMs: 5000 }, { leaseDurationMs: 15_500 }]) {
    const options = {
      api: server.apiOf('one', clock),
      clock,
      random: () => 0,
      lease: { namespace: 'ns', name: 'operator' },
      identity: 'one',
      times: { ...times, ...wrong },
      onStarted: () => {},
      onLost: () => {},
    };
    assert.throws(() => new LeaderElection(options), RangeError);
  }
});

test('there are never two leaders under network faults and 20% clock drift', async () => {
  const step = fc.oneof(
    { weight: 4, arbitrary: fc.record({ advance: fc.integer({ min: 1, max: 3000 }) }) },
    { weight: 1, arbitrary: fc.record({ freeze: fc.nat(2), ms: fc.integer({ min: 1, max: 30_000 }) }) },
    { weight: 1, arbitrary: fc.record({ cut: fc.nat(2), ms: fc.integer({ min: 1, max: 30_000 }) }) },
    { weight: 4, arbitrary: fc.record({ arrive: fc.nat(5) }) },
    { weight: 4, arbitrary: fc.record({ respond: fc.nat(5) }) },
    { weight: 1, arbitrary: fc.record({ lose: fc.nat(5) }) },
    { weight: 3, arbitrary: fc.constant('settle' as const) },
  );
  const names = ['one', 'two', 'three'];
  const rates = [0.9, 1, 1.1];
  let terms = 0;
  await fc.assert(
    fc.property(fc.array(step, { minLength: 20, maxLength: 80 }), async (steps) => {
      const server = new LeaseServer();
      const processes = names.map((name) => startProcess(server, name));
      const check = () => {
        const leaders = processes.filter(({ election }) => election.isLeader);
        assert.ok(leaders.length <= 1, `${leaders.length} leaders`);
      };
      /** Advances all clocks in small steps with checks in between, and answers the calls of connected processes. */
      const pass = async (ms: number, out: { frozen?: number; cut?: number } | null) => {
        for (let passed = 0; passed < ms; passed += 250) {
          for (const [index, { clock }] of processes.entries()) {
            if (index === out?.frozen) clock.sleepThrough(250 * rates[index]!);
            else clock.advance(250 * rates[index]!);
            check();
          }
          if (out !== null) await settle(server, names[out.frozen ?? out.cut ?? -1]);
          check();
        }
      };
      for (const it of steps) {
        if (it === 'settle') await settle(server);
        else if ('advance' in it) await pass(it.advance, null);
        else if ('freeze' in it) await pass(it.ms, { frozen: it.freeze });
        else if ('cut' in it) await pass(it.ms, { cut: it.cut });
        else if ('arrive' in it) server.calls[it.arrive]?.arrive();
        else if ('respond' in it) server.calls[it.respond]?.respond();
        else server.calls[it.lose]?.lose();
        check();
        await setImmediate();
        check();
      }
      terms += processes.filter(({ log }) => log.includes('started')).length;
      // Once the network works again, there is one leader, or every process has ended.
      for (let rounds = 0; rounds < 80; rounds += 1) {
        await pass(500, {});
      }
      const alive = processes.filter(({ log }) => !log.some((line) => line.startsWith('lost')));
      if (alive.length > 0) assert.equal(alive.filter(({ election }) => election.isLeader).length, 1);
      await Promise.all([...processes.map(({ election }) => election.release()), settle(server)]);
    }),
    { numRuns: 60 },
  );
  assert.ok(terms > 30, 'it elected often enough to mean something');
});
