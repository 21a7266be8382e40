/** Tests members whose data differs. decide.test.ts checks the invariants in that state. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterStatus } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import {
  configurationOf,
  ledInstances,
  podOf,
  reportedStatusOf,
  settledOf,
  volumeOf,
} from '../../observe/testing/healthy.ts';
import type { Comparison, Observed, ObservedInstance } from '../../observe/types.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { testRule } from '../testing/rule-cases.ts';
import { handleDataMismatch } from './data-mismatch.ts';

const differs = (members: readonly string[], isDecided = true): Comparison => ({ kind: 'Differs', members, isDecided });
const noted = (...members: string[]): RaftClusterStatus => ({ dataMismatch: { members, isDecided: true, since: 's' } });

const observed = (status: RaftClusterStatus, change: Partial<Observed>): Observed => settledOf({}, status, change);

test('a data mismatch and its resolution are recorded, each with an event', () => {
  const found = decide(viewOf(observed({}, { comparison: differs(['db-1']) }))).action;
  assert.ok(found?.kind === 'Record');
  assert.deepEqual(found.event, {
    type: 'Warning',
    reason: 'DataDiffers',
    message: "The data of db-1 differs from the majority's: writes are rejected until this is fixed",
  });
  assert.partialDeepStrictEqual(found.status.dataMismatch, { members: ['db-1'], isDecided: true });
  const over = decide(viewOf(observed(noted('db-1'), {}))).action;
  assert.ok(over?.kind === 'Record' && over.event?.reason === 'DataConsistent');
  assert.equal(over.status.dataMismatch, undefined);
  assert.ok('dataMismatch' in over.status);
});

test('a divergent follower is left alone, and the plan tells the user what to do', () => {
  const { action, plan } = decide(viewOf(observed(noted('db-1'), { comparison: differs(['db-1']) })));
  assert.equal(action, null);
  assert.deepEqual(plan.blockers, [
    "the data of db-1 differs from the majority's: to replace a member, delete its PersistentVolumeClaim and its pod (runbook QuorateCorrupt)",
  ]);
});

test('a divergent leader transfers leadership, because other members would copy its data', () => {
  const { action } = decide(viewOf(observed(noted('db-0'), { comparison: differs(['db-0']) })));
  assert.ok(action?.kind === 'TransferLeader' && action.toName !== 'db-0');
});

test('no healthy member restarts during a data mismatch', () => {
  const outdated = ledInstances(
    ...[0, 1, 2].map((n): [number, Partial<ObservedInstance>] => [n, { pod: podOf(n, { templateHash: 'old' }) }]),
  );
  const { action, plan } = decide(
    viewOf(observed(noted('db-1'), { comparison: differs(['db-1']), instances: outdated })),
  );
  assert.equal(action, null);
  assert.ok(plan.blockers.includes("the rollout is waiting until the data of db-1 matches the majority's"));
});

test('a lost member is not replaced if the consistent members would lack quorum', () => {
  const parked = reportedStatusOf(2, { state: 'Parked', reason: 'Damaged', leader: 0 });
  const lost: Partial<ObservedInstance> = { report: { kind: 'Responded', status: parked } };
  const { action, plan } = decide(
    viewOf(observed(noted('db-1'), { comparison: differs(['db-1']), instances: ledInstances([2, lost]) })),
  );
  assert.equal(action, null);
  assert.match(plan.blockers.join(), /db-2 is not replaced: without db-2, only 1 of the remaining 2 voters/);
});

test('a divergent member is replaced after the user deletes its volume', () => {
  const empty = reportedStatusOf(1, { state: 'Parked', reason: 'NoData', incarnation: 'new', leader: 0 });
  const { cluster_id: _, member_id: __, ...status } = empty;
  const emptied: Partial<ObservedInstance> = {
    volume: volumeOf(1, { incarnation: 'new', clusterId: null, memberId: null }),
    report: { kind: 'Responded', status },
  };
  const { action } = decide(
    viewOf(observed(noted('db-1'), { comparison: differs(['db-1']), instances: ledInstances([1, emptied]) })),
  );
  assert.ok(action?.kind === 'Record');
  assert.equal(action.status.replacing?.memberID, '2');
});

test('no member joins, leaves or restarts while no majority agrees', () => {
  const status = { dataMismatch: { members: [], isDecided: false, since: 's' } };
  const configuration = configurationOf(2);
  const { action, plan } = decide(viewOf(observed(status, { comparison: differs([], false), configuration })));
  assert.equal(action, null);
  assert.equal(plan.reason, "the members' data differs, and no majority agrees");
});

test('recovery uses a divergent survivor only if the user names it', () => {
  const unavailable: Partial<ObservedInstance> = { pod: null, report: null, volume: null };
  const left = ledInstances([1, unavailable], [2, unavailable]).map((instance): ObservedInstance => {
    if (instance.report?.kind !== 'Responded') return instance;
    return {
      ...instance,
      report: { kind: 'Responded', status: { ...instance.report.status, leader: 0, role: 'Follower' } },
    };
  });
  const offered = { nonce: 'n', survivors: ['db-0'], lost: ['db-1', 'db-2'], step: 'Offered' as const, since: 's' };
  const members = [0, 1, 2].map((n) => ({
    name: `db-${n}`,
    role: 'Follower' as const,
    ready: false,
    incarnation: `i${n}`,
    lostSince: '2026-01-01T00:00:00.000Z',
  }));
  const consenting = (survivor?: string): ReturnType<typeof decide> => {
    const view = observed(
      { ...noted('db-0'), hasFormed: true, quorumRecovery: offered, members },
      { comparison: differs(['db-0']), instances: left, configuration: null, configurationError: 'no quorum' },
    );
    const consent = { ...view.cluster.spec.quorumRecovery, acknowledge: 'n', ...(survivor && { survivor }) };
    return decide(
      viewOf({ ...view, cluster: { ...view.cluster, spec: { ...view.cluster.spec, quorumRecovery: consent } } }),
    );
  };
  assert.match(consenting().plan.blockers.join(), /data of db-0 differs from the former majority's: set spec/);
  const { action } = consenting('db-0');
  assert.ok(action?.kind === 'Record' && action.status.quorumRecovery?.survivor === 'db-0');
});

const found = (status: RaftClusterStatus, members: readonly string[], isDecided = true) => ({
  status,
  observed: { comparison: differs(members, isDecided) },
});
const leaderless = { reports: { role: 'Follower', leader: 0 } } as const;
const NO_LEADER = "Wait: the data of db-1 differs from the majority's | no member can join until the leader responds";

testRule(handleDataMismatch, {
  'a mismatch stays recorded while no member reports a result': [
    { status: noted('db-1'), observed: { comparison: { kind: 'Unknown' } } },
    null,
  ],
  'a further divergent member is recorded': [
    found(noted('db-1'), ['db-1', 'db-2']),
    /^Record db-1: The data of db-1, db-2 differs/,
  ],
  'a change of the divergent members is recorded': [
    found(noted('db-1', 'db-2'), ['db-0', 'db-2']),
    /^Record db-0: The data of db-0, db-2 differs/,
  ],
  'the loss of the agreeing majority is recorded': [
    found(noted('db-1'), ['db-1'], false),
    /^Record db-1: The members' data differs, and no majority agrees/,
  ],
  'no member joins during a mismatch while the leader does not respond': [
    { ...found(noted('db-1'), ['db-1']), changes: { 'db-0': { reports: null } } },
    NO_LEADER,
  ],
  'no member joins during a mismatch while there is no leader': [
    { ...found(noted('db-1'), ['db-1']), changes: { 'db-0': leaderless, 'db-1': leaderless, 'db-2': leaderless } },
    NO_LEADER,
  ],
  'no member joins while a divergent leader has no successor': [
    { ...found(noted('db-0'), ['db-0']), changes: { 'db-1': { reports: null }, 'db-2': { reports: null } } },
    "Wait: the data of db-0 differs from the majority's | db-0 is the leader, and no other voter can take over | no member can join until the leader changes or the CORRUPT alarm is disarmed",
  ],
});
