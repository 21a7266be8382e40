import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterStatus } from '../api/types.ts';
import {
  clusterId,
  ledInstances,
  memberOf,
  reportedStatusOf,
  settledOf,
  volumeOf,
} from '../observe/testing/healthy.ts';
import type { Observed, ObservedInstance } from '../observe/types.ts';
import { instanceNamed, viewOf } from './cluster-view.ts';
import { deletedClaimAdvice, endangeredData, hasLastingCopy, holdsVoterData, lastCopyAdvice } from './last-copy.ts';
import { assertCases, down, noQuorum, podless, withVoters } from './testing/scene.ts';

function third(instance: Partial<ObservedInstance>, change: Partial<Observed> = {}, status: RaftClusterStatus = {}) {
  const view = viewOf(settledOf({}, status, { instances: ledInstances([2, instance]), ...change }));
  return [view, instanceNamed(view, 'db-2')!] as const;
}

test("a missing or lost volume, and a read replica's, hold no voter's data", () => {
  for (const change of [{}, noQuorum.observed]) {
    assert.ok(holdsVoterData(...third({}, change)));
    for (const instance of [{ volume: null }, { volume: volumeOf(2, { phase: 'Lost' }) }, { set: 'Readers' }] as const)
      assert.equal(holdsVoterData(...third(instance, change)), false, JSON.stringify(instance));
  }
});

test("with a quorum, the data must be the voter's, and the member's report counts more than the annotation", () => {
  const volume = volumeOf(2, { incarnation: 'another' });
  assert.ok(holdsVoterData(...third({ volume })));
  assert.ok(holdsVoterData(...third({ report: null })));
  assert.equal(holdsVoterData(...third({ volume, report: null })), false);
  const members = [memberOf(0), memberOf(1), memberOf(2, { role: 'Learner' })];
  assert.equal(
    holdsVoterData(...third({}, { configuration: { cluster_id: clusterId, config_index: 9, members } })),
    false,
  );
});

test("without a quorum, a volume without the cluster's ID counts only for an initial member", () => {
  const unmarked = { report: null, volume: volumeOf(2, { clusterId: null }) };
  const foundedBy = (ordinal: number) => ({ founding: { cluster_id: clusterId, founders: [memberOf(ordinal)] } });
  assert.ok(holdsVoterData(...third(unmarked, noQuorum.observed, foundedBy(2))));
  assert.equal(holdsVoterData(...third(unmarked, noQuorum.observed, foundedBy(1))), false);
  assert.equal(holdsVoterData(...third(unmarked, noQuorum.observed)), false);
});

test('a copy does not last if it is damaged, or ends with its pod', () => {
  assert.ok(hasLastingCopy(...third({})));
  for (const report of [{ reason: 'Damaged' }, { data_directory_deleted: true }] as const) {
    const status = reportedStatusOf(2, report);
    assert.equal(hasLastingCopy(...third({ report: { kind: 'Responded', status } })), false);
  }
  assert.equal(hasLastingCopy(...third({ volume: volumeOf(2, { isTerminating: true }) })), false);
});

const deleted = { isTerminating: true };
const deletePod = (name: string) =>
  `once at least three voters exist and all are healthy, delete pod ${name} to move its member to a new volume, and delete no other pod until that member is replaced`;

test('data is endangered if a running pod holds a copy without which no quorum could return', () => {
  const recorded = (...roles: readonly ('Leader' | 'Follower' | 'Learner')[]) => ({
    status: { members: roles.map((role, n) => ({ name: `db-${n}`, role, ready: false })) },
  });
  assertCases(
    (view) => endangeredData(view) !== null,
    { volume: deleted },
    {
      'two of three copies last': [false],
      'one of three copies lasts': [true, { otherVolume: deleted }],
      'the pods are already stopping': [
        false,
        { otherVolume: deleted, pod: { deletionDueMs: 0 }, otherPod: null, otherReport: null },
      ],
      'the other copy differs': [
        true,
        { observed: { comparison: { kind: 'Differs', members: ['db-1'], isDecided: true } } },
      ],
      'without a quorum, two of three copies last': [false, noQuorum],
      'without a quorum, one of three copies lasts': [true, noQuorum, { otherVolume: deleted }],
      'the status lists four voters': [true, noQuorum, recorded('Leader', 'Follower', 'Follower', 'Follower')],
      'the status lists three voters and a learner': [
        false,
        noQuorum,
        recorded('Leader', 'Follower', 'Follower', 'Learner'),
      ],
    },
  );
});

test('the advice for a last copy depends on how it would be lost', () => {
  assertCases(
    (view, instance) => lastCopyAdvice(view, [instance]),
    {},
    {
      'a deleted directory': [
        'the cluster depends on db-2, whose data directory was deleted: restart no pod, stop all writers, save a snapshot, and restore it',
        { report: { data_directory_deleted: true } },
      ],
      'deleted claims': [
        `the cluster depends on volumes data-db-1 and data-db-2, which are being deleted: take a snapshot; then, ${deletePod('db-1')}`,
        { volume: deleted, otherVolume: deleted },
      ],
      neither: ['no other voter has a volume that outlasts its pod: take a snapshot'],
    },
  );
});

test('the one pod to delete is that of the first voter with a deleted claim, or else another ready one', () => {
  assertCases(
    deletedClaimAdvice,
    { volume: deleted },
    {
      'no claim is deleted': [null, { volume: { isTerminating: false } }],
      'an unready voter': [deletePod('db-2'), down],
      'a voter precedes another pod': [deletePod('db-2'), withVoters(0, 2), { otherVolume: deleted }],
      'a ready pod without a vote': [deletePod('db-2'), withVoters(0, 1)],
      'an unready pod without a vote': [null, withVoters(0, 1), down],
      'the pod is gone': [null, podless],
      'the first voter is stopping': [
        'delete no pod until db-1, which is stopping, is replaced',
        { otherVolume: deleted, otherPod: { deletionDueMs: 0 } },
      ],
    },
  );
});
