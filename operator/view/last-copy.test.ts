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
import { hasLastingCopy, holdsVoterData } from './last-copy.ts';

function third(instance: Partial<ObservedInstance>, change: Partial<Observed> = {}, status: RaftClusterStatus = {}) {
  const view = viewOf(settledOf({}, status, { instances: ledInstances([2, instance]), ...change }));
  return [view, instanceNamed(view, 'db-2')!] as const;
}

const noQuorum = { configuration: null };

test("a missing or lost volume, and a read replica's, hold no voter's data", () => {
  for (const change of [{}, noQuorum]) {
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
  assert.ok(holdsVoterData(...third(unmarked, noQuorum, foundedBy(2))));
  assert.equal(holdsVoterData(...third(unmarked, noQuorum, foundedBy(1))), false);
  assert.equal(holdsVoterData(...third(unmarked, noQuorum)), false);
});

test('a copy does not last if it is damaged, or ends with its pod', () => {
  assert.ok(hasLastingCopy(...third({})));
  for (const report of [{ reason: 'Damaged' }, { data_directory_deleted: true }] as const) {
    const status = reportedStatusOf(2, report);
    assert.equal(hasLastingCopy(...third({ report: { kind: 'Responded', status } })), false);
  }
  assert.equal(hasLastingCopy(...third({ volume: volumeOf(2, { isTerminating: true }) })), false);
});
