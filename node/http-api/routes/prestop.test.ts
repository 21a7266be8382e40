import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import type { MemberStatus } from '../../server/api/member-status.ts';
import { Drain } from '../server/drain.ts';
import { startTestMember, WITH_LEARNER } from '../testing/test-member.ts';
import { mustWait, type PrestopOptions, prestop } from './prestop.ts';

const member = await startTestMember({ after });

/** The status of a member with this many voters and, during joint consensus, this many in the old voter set. */
function statusOf(voters: number, isQuorumCritical: boolean, leaving: number | null = null): Promise<MemberStatus> {
  const ids = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);
  member.shownMembership = { ...WITH_LEARNER, voters: ids(voters), leaving: leaving === null ? null : ids(leaving) };
  member.statusChange = { isQuorumCritical };
  return member.status();
}

const forever = new AbortController().signal;

function options(over: Partial<PrestopOptions>): PrestopOptions {
  return { status: async () => statusOf(3, false), drain: new Drain(), timeoutMs: 60_000, drainMs: 0, ...over };
}

test('prestop waits only if other voters can come back', async () => {
  assert.equal(mustWait(await statusOf(3, true)), true);
  assert.equal(mustWait(await statusOf(5, true)), true);
  assert.equal(mustWait(await statusOf(3, false)), false);
  assert.equal(mustWait(await statusOf(1, true)), false, 'the only voter');
  assert.equal(mustWait(await statusOf(2, true)), false, 'of two voters each is needed, always');
  assert.equal(mustWait(await statusOf(1, true, 3)), true, 'three are leaving in a joint change');
  assert.equal(mustWait(await statusOf(2, true, 2)), false, 'two give place to two: each is needed in its half');
});

test('a member that is not needed for quorum becomes unready and can stop immediately', async () => {
  const drain = new Drain();
  const responder = prestop(options({ drain }), forever);
  assert.equal(drain.isOn, true);
  const ready = { ready: true, checks: [] };
  assert.deepEqual(drain.readiness(ready).ready, false);
  assert.equal((await responder).quorum_critical, false);
  assert.equal(drain.isOn, true, 'it stays so: the stop comes now');
});

test('prestop waits until the member is no longer needed for quorum', async () => {
  let asked = 0;
  const status = async (): Promise<MemberStatus> => statusOf(3, ++asked < 3);
  assert.equal((await prestop(options({ status }), forever)).quorum_critical, false);
  assert.equal(asked, 3);
});

test('stop-together ends the wait for quorum, including waits in progress', async () => {
  const drain = new Drain();
  const status = async (): Promise<MemberStatus> => statusOf(3, true);
  const waiting = prestop(options({ drain, status }), forever);
  drain.stopTogether();
  assert.equal((await waiting).quorum_critical, false);
  assert.equal((await prestop(options({ drain, status }), forever)).quorum_critical, false);
  assert.equal(drain.isOn, true);
});

test('stop-together expires after a minute', (t) => {
  const drain = new Drain();
  assert.equal(drain.isTogether, false);
  const now = performance.now();
  const clock = t.mock.method(performance, 'now', () => now);
  drain.stopTogether();
  clock.mock.mockImplementation(() => now + 59_000);
  assert.equal(drain.isTogether, true);
  clock.mock.mockImplementation(() => now + 61_000);
  assert.equal(drain.isTogether, false);
});

test('the wait times out, and the response reports that the member is still quorum-critical', async () => {
  const status = async (): Promise<MemberStatus> => statusOf(3, true);
  const response = await prestop(options({ status, timeoutMs: 150 }), forever);
  assert.equal(response.quorum_critical, true);
  assert.ok(response.waited_ms >= 150, `${response.waited_ms} ms`);
  let times = 0;
  const counted = (): Promise<MemberStatus> => {
    times += 1;
    return status();
  };
  await prestop(options({ status: counted, timeoutMs: 0 }), forever);
  assert.equal(times, 1, 'without time it does not wait');
});

test('prestop waits for the drain time even if the member is not needed for quorum', async () => {
  const { waited_ms } = await prestop(options({ drainMs: 120 }), forever);
  assert.ok(waited_ms >= 120, `${waited_ms} ms`);
});

test('prestop stops waiting when the caller disconnects', async () => {
  const gone = new AbortController();
  const responder = prestop(options({ status: async () => statusOf(3, true) }), gone.signal);
  gone.abort();
  assert.ok((await responder).waited_ms < 60_000);
});

test('canceling a drain twice does not cancel another drain', () => {
  const drain = new Drain();
  const first = drain.begin();
  const second = drain.begin();
  first();
  first();
  assert.equal(drain.isOn, true);
  second();
  assert.equal(drain.isOn, false);
  assert.deepEqual(drain.readiness({ ready: true, checks: [] }), { ready: true, checks: [] });
});
