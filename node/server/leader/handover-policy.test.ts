import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HealthReport } from '../peers/member-calls.ts';
import { DelayMeter } from './delay-meter.ts';
import { DistanceMeter } from './distance-meter.ts';
import {
  addEvidence,
  chooseSuccessor,
  countCooldownRounds,
  type Delays,
  diagnose,
  diagnoseLinks,
  type Evidence,
  estimateVoterDelayMs,
  findBetterPlaced,
  findCandidates,
} from './handover-policy.ts';

/** One round with equal gaps between its ticks, and one write per tick. */
function measure(gapMs: number, cpuShare: number, writeMs: number | null): Delays {
  let ticks = 0;
  const meter = new DelayMeter({ nowMs: () => ticks * gapMs, cpuMs: () => ticks * gapMs * cpuShare }, 25, 1000);
  for (; ; ticks++) {
    const delays = meter.tick({ count: writeMs === null ? 0 : ticks, durationMs: ticks * (writeMs ?? 0) });
    if (delays !== null) return delays;
  }
}

test('a slow disk and a pausing process count against a leader, but a busy event loop does not', () => {
  assert.deepEqual(diagnose(measure(25, 0.05, 400), 1000), { reason: 'SlowDisk', delayMs: 400 });
  assert.deepEqual(diagnose(measure(625, 0.01, null), 1000), { reason: 'ProcessPauses', delayMs: 288 });
  assert.equal(diagnose(measure(25, 0.05, 99), 1000), 'Healthy');
  assert.equal(diagnose(measure(25, 0.05, null), 1000), 'Idle');
  for (const gapMs of [30, 60, 200, 900]) assert.equal(diagnose(measure(gapMs, 0.3, 2 * gapMs), 1000), 'Healthy');
});

test('a busy event loop counts against a successor, and an unknown disk is no evidence', () => {
  assert.equal(estimateVoterDelayMs(measure(625, 1, 2)), 288);
  assert.equal(estimateVoterDelayMs(measure(25, 0, null)), null);
});

test('a candidate needs a fast, near and caught-up quorum without the leader', () => {
  const peersAt = (roundTripMs: number) => [1, 2, 3, 4, 5].map((id) => ({ id, roundTripMs }));
  const find = (voterCount: number, ...voters: Partial<HealthReport>[]): number[] => {
    const reports = voters.map(({ peers = peersAt(1), ...rest }, at): [number, HealthReport] => [
      at + 2,
      { delayMs: 5, appliedIndex: 9, peers: peers.filter(({ id }) => id !== at + 2), ...rest },
    ]);
    return findCandidates({ delayMs: 300, commitIndex: 9, voterCount }, new Map(reports)).map(({ id }) => id);
  };
  assert.deepEqual(find(3, { peers: peersAt(20) }, {}), [3, 2]);
  assert.deepEqual(find(3, { peers: [] }, {}), [3]);
  assert.deepEqual(find(5, {}, {}, {}, { delayMs: 300 }), [2, 3, 4]);
  assert.deepEqual(find(3, {}, { delayMs: 101 }), []);
  assert.deepEqual(find(3, {}, { appliedIndex: 8 }), []);
  assert.deepEqual(find(3, { peers: peersAt(120) }, { peers: peersAt(120) }), []);
  assert.deepEqual(find(3, {}), []);
  assert.deepEqual(find(2, {}), []);
  assert.deepEqual(find(4, {}, {}), []);
});

test('a successor needs sustained, recent and current evidence', () => {
  /** Each character is one round's candidate. */
  const choose = (rounds: string, spacing = 1): number | undefined => {
    let history: readonly Evidence[] = [];
    for (const [at, id] of rounds.split('').entries()) {
      const candidates = id === '-' ? [] : [{ id: Number(id), delayMs: 1 }];
      history = addEvidence(history, { round: at * spacing, candidates });
    }
    return chooseSuccessor(history, [4])?.id;
  };
  assert.equal(choose('222-222-22'), 2);
  for (const rounds of ['2222222', '222222222-', '2-2-2-2-2-2-2-2-2', '2323232323', '44444444'])
    assert.equal(choose(rounds), undefined, rounds);
  assert.equal(choose('22222222', 60), undefined);
});

test('the cooldown doubles with each handover, up to a limit', () => {
  assert.deepEqual([0, 1, 2, 3, 5000].map(countCooldownRounds), [5, 60, 120, 240, 3600]);
});

test('CPU load, pauses and bulk traffic can lower the estimate of a distance, but never raise it', () => {
  const meter = new DistanceMeter(1000);
  let bytesSent = 0;
  const estimate = (leastRoundTripMs: number | null, delays: Delays, bytes = 0): number | undefined => {
    bytesSent += bytes;
    meter.endRound([{ id: 2, leastRoundTripMs, bytesSent, bytesReceived: 0 }], delays);
    return meter.roundTripsMs.get(2);
  };
  const [quiet, busy, starved] = [measure(25, 0.05, 1), measure(26, 0.9, 1), measure(60, 0.05, 1)];
  assert.equal(estimate(3, busy), 3);
  assert.equal(estimate(1, busy), 1);
  assert.deepEqual([estimate(80, busy), estimate(80, starved), estimate(80, quiet, 1e6)], [1, 1, 1]);
  estimate(null, busy);
  assert.equal(estimate(80, busy), 1, 'the peer reconnected under load');
  assert.equal(estimate(80, quiet), 80);
  meter.endRound([], quiet);
  assert.equal(meter.roundTripsMs.size, 0);
});

test('the nearest quorum determines whether a leader is distant', () => {
  const diagnoseAt = (...roundTripsMs: number[]) =>
    diagnoseLinks(
      roundTripsMs.map((roundTripMs, id) => ({ id, isActive: true, roundTripMs })),
      false,
    );
  for (const near of [[], [80], [80, 9], [80, 1, 80, 1]]) assert.equal(diagnoseAt(...near), null);
  for (const far of [
    [100, 80],
    [1, 80, 90],
    [100, 1, 80, 90],
  ])
    assert.deepEqual(diagnoseAt(...far), { reason: 'Distance', delayMs: 80 });
});

test('a broken link needs a healthy successor that gains a voter and loses none', () => {
  const peersOf = (...ids: number[]) => ids.map((id) => ({ id, roundTripMs: 1 }));
  const isCandidate = (report: Partial<HealthReport>, responder = 3): boolean => {
    const responses = new Map<number, HealthReport | null>([[responder, null]]);
    responses.set(2, { delayMs: 5, appliedIndex: 9, peers: peersOf(1, 3, 4), ...report });
    const leader = { commitIndex: 9, otherVoters: [2, 3, 4, 5], roundMs: 1000 };
    return findBetterPlaced({ reason: 'BrokenLink', inactive: [4, 5] }, leader, responses).length > 0;
  };
  assert.equal(isCandidate({}), true);
  assert.equal(isCandidate({}, 4), false, 'the link to an inactive voter may work');
  for (const report of [{ peers: peersOf(1, 3) }, { peers: peersOf(1, 4, 5) }, { delayMs: 100 }, { appliedIndex: 8 }])
    assert.equal(isCandidate(report), false, JSON.stringify(report));
});
