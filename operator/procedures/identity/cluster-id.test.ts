import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterStatus } from '../../api/types.ts';
import { clusterId, instanceOf, reportedStatusOf, settledOf, volumeOf } from '../../observe/testing/healthy.ts';
import type { ObservedInstance, VolumeView } from '../../observe/types.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { checkClusterId } from './cluster-id.ts';

const OTHER = '00000000000000bb';
const stopped = (ordinal: number, change: Partial<VolumeView> = {}): ObservedInstance =>
  instanceOf(ordinal, { pod: null, report: null, volume: volumeOf(ordinal, change) });

/** The blockers, without their advice. */
function conflictsOf(instances: readonly ObservedInstance[], status: RaftClusterStatus = {}): readonly string[] {
  const outcome = checkClusterId(viewOf(settledOf({}, status, { instances, configuration: null })));
  if (outcome.kind !== 'Wait') return [];
  assert.equal(outcome.mayApply, false);
  return outcome.blockers.map((blocker) => blocker.split(':')[0]!);
}

test('data of another cluster than the recorded one stops the operator, even if it is the only data', () => {
  const foreign = [`volume data-db-1 holds data of cluster ${OTHER}, not of ${clusterId}`];
  assert.deepEqual(conflictsOf([stopped(0), stopped(1)]), []);
  assert.deepEqual(conflictsOf([stopped(0), stopped(1, { clusterId: OTHER })]), foreign);
  assert.deepEqual(conflictsOf([stopped(1, { clusterId: OTHER })]), foreign);
  const bootstrapping = { clusterID: undefined, founding: { cluster_id: clusterId, founders: [] } };
  assert.deepEqual(conflictsOf([stopped(1, { clusterId: OTHER })], bootstrapping), foreign);
  const report = { kind: 'Responded', status: reportedStatusOf(0, { cluster_id: OTHER }) } as const;
  assert.deepEqual(conflictsOf([instanceOf(0, { report })]), [
    `member db-0 holds data of cluster ${OTHER}, not of ${clusterId}`,
  ]);
});

test('without a recorded ID, the volumes must only agree with each other', () => {
  const unknown = { clusterID: undefined };
  assert.deepEqual(conflictsOf([stopped(0, { clusterId: OTHER }), stopped(1, { clusterId: null })], unknown), []);
  assert.deepEqual(conflictsOf([stopped(0), stopped(1, { clusterId: OTHER })], unknown), [
    `volume data-db-0 holds data of cluster ${clusterId}`,
    `volume data-db-1 holds data of cluster ${OTHER}`,
  ]);
});

test('a terminating or retained volume is no conflict', () => {
  for (const change of [{ isTerminating: true }, { isReleased: true }])
    assert.deepEqual(conflictsOf([stopped(0), stopped(1, { clusterId: OTHER, ...change })]), []);
});
