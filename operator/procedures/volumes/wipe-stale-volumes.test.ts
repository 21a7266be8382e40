import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../../client/api/status.ts';
import { ledInstances, reportedStatusOf, settledOf, volumeOf, votersSet } from '../../observe/testing/healthy.ts';
import type { VolumeView } from '../../observe/types.ts';
import { isConfigured, viewOf } from '../../view/cluster-view.ts';
import { testRule } from '../testing/rule-cases.ts';
import { wipeStaleVolumes } from './wipe-stale-volumes.ts';

type Scene = {
  readonly volume?: Partial<VolumeView>;
  readonly report?: Partial<ApiStatus>;
  readonly scaleDownPolicy?: 'Delete' | 'Retain';
  readonly replicas?: number;
};

/** The third instance has the data of a member that is no longer in the configuration. */
function decideFor({ volume, report, scaleDownPolicy = 'Delete', replicas = 3 }: Scene) {
  const former = { incarnation: 'former' };
  const instances = ledInstances([
    2,
    {
      volume: volumeOf(2, { ...former, memberId: 9, ...volume }),
      report: { kind: 'Responded', status: reportedStatusOf(2, { ...former, state: 'Parked', ...report }) },
    },
  ]);
  const sets = { Voters: { ...votersSet, replicas }, Readers: null };
  const view = viewOf(settledOf({ storage: { scaleDownPolicy } }, {}, { instances, sets }));
  assert.ok(isConfigured(view));
  return wipeStaleVolumes(view);
}

test("a former member's volume is wiped as a replacement", () => {
  assert.partialDeepStrictEqual(decideFor({}), {
    action: { kind: 'Record', status: { replacing: { name: 'db-2', memberID: '9', incarnation: 'former' } } },
  });
});

for (const [what, scene] of [
  ['may hold the only copy of another cluster', { report: { reason: 'ForeignCluster' } }],
  ['the policy retains', { scaleDownPolicy: 'Retain' }],
  ['belongs to an earlier RaftCluster', { volume: { ownerUid: 'earlier-uid' } }],
  ['was retained after a scale-down', { volume: { isReleased: true } }],
] as const) {
  test(`a volume that ${what} is left to the user`, () => {
    const outcome = decideFor(scene);
    assert.equal(outcome.kind, 'Note');
    assert.match(outcome.blockers[0]!, /^volume data-db-2 .*: delete it to let db-2 join$/);
  });
}

for (const [what, scene] of [
  ['is terminating', { volume: { isTerminating: true } }],
  ['is outside the StatefulSet', { replicas: 2 }],
  ['has never been in a cluster', { volume: { clusterId: null } }],
  ["holds a current member's data", { volume: { incarnation: 'i2' }, report: { incarnation: 'i2' } }],
  ['holds other data than its annotation says', { report: { incarnation: 'i2' } }],
] as const) {
  test(`a volume that ${what} is not wiped`, () => assert.equal(decideFor(scene).kind, 'Skip'));
}

const stale = { spec: { storage: { scaleDownPolicy: 'Delete' } }, voters: 2, changes: { 'db-2': {} } } as const;

testRule(wipeStaleVolumes, {
  'the event of a wipe names the former data directory': [
    stale,
    'Record db-2: Wiping volume data-db-2: it holds the data of a former member (incarnation i2)',
  ],
  'no volume is wiped during a replacement': [
    { ...stale, status: { replacing: { name: 'db-1', memberID: '2', incarnation: 'i1', since: 's' } } },
    null,
  ],
  'a volume beyond the target size is not wiped': [{ ...stale, spec: { ...stale.spec, replicas: 2 } }, null],
  'no volume is wiped without a StatefulSet': [{ ...stale, set: null }, null],
});
