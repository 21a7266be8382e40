import assert from 'node:assert/strict';
import { test } from 'node:test';
import { locationDigest } from '../../api/backup.ts';
import type { RaftClusterSpecInput } from '../../api/types.ts';
import { childObjects } from '../../decide/child-objects.ts';
import { decide } from '../../decide/decide.ts';
import { clusterOf, instanceOf, reportedStatusOf, settledOf, volumeOf } from '../../observe/testing/healthy.ts';
import type { Observed } from '../../observe/types.ts';
import { statusOf } from '../../status/status-of.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { assessExistingBackups } from './existing-backups.ts';

const [OLDER, NEWEST] = ['000000000000000a', '000000000000000b'];
const destination = { s3: { bucket: 'backups' } };
const location = locationDigest(clusterOf({ backup: { destination } }).spec.backup!);
const clusters = [NEWEST, OLDER].map((clusterID) => ({ clusterID, from: 'Monday', until: 'Friday' }));
const found = { location, clusters, overlap: false };

function newCluster(spec: RaftClusterSpecInput, existingBackups?: typeof found, change: Partial<Observed> = {}) {
  const status = { hasFormed: undefined, clusterID: undefined, existingBackups };
  return viewOf(
    settledOf({ backup: { destination }, ...spec }, status, {
      origin: { kind: 'Unmarked' },
      sets: { Voters: null, Readers: null },
      instances: [],
      configuration: null,
      backupCheck: { kind: 'Pending', problem: null },
      ...change,
    }),
  );
}

const verdictOf = (...given: Parameters<typeof newCluster>) => assessExistingBackups(newCluster(...given)).kind;
const restoring = (archive: object) => ({ bootstrap: { restore: { archive: { destination, ...archive } } } });

test('nothing starts before the check has passed, and its cause is shown', () => {
  const view = newCluster(restoring({}), undefined, {
    backupCheck: { kind: 'Pending', problem: 'secret "s3" not found' },
  });
  const { plan, desired } = decide(view);
  assert.deepEqual(plan.blockers, ['the destination cannot be read yet: secret "s3" not found']);
  const context = { ...view.observed, sets: { Voters: null, Readers: null }, leader: null, operatorNamespace: 'o' };
  const kinds = childObjects(view.cluster, desired, context).map(({ kind }) => kind.kind);
  assert.ok(kinds.includes('Service') && !kinds.includes('StatefulSet') && !kinds.includes('Deployment'));
});

test('a check without a report starts nothing, and the status names the causes and the ways forward', () => {
  const view = newCluster({}, undefined, { backupCheck: { kind: 'Unreported' } });
  const decision = decide(view);
  assert.deepEqual([decision.action, decision.desired.checksBackups], [null, true]);
  const { plan, existingBackups } = statusOf(view, decision, view.status);
  assert.equal(existingBackups, undefined);
  assert.match(plan!.blockers[0]!, /no readable report: .*spec\.image.*runtimeClassName.*ifBackupsExist to Ignore$/);
});

test('backups of the same name stall a new cluster, and the message names their time and the ways forward', () => {
  const view = newCluster({}, found);
  const { conditions } = statusOf(view, decide(view), view.status);
  const [ready, stalled] = ['Ready', 'Stalled'].map((type) => conditions!.find((one) => one.type === type)!);
  assert.deepEqual([ready!.reason, stalled!.status], ['BackupsExist', 'True']);
  assert.match(ready!.message, /cluster 0+b, from Friday.*kubectl quorate restore db -n apps.*to Restore.*to Ignore/);
});

test('an empty destination delays nothing, but its result does not count for another destination', () => {
  assert.equal(verdictOf({}, { ...found, clusters: [] }), 'Bootstrap');
  assert.equal(verdictOf({}, { ...found, clusters: [], location: 'other' }), 'Unknown');
});

test('spec.bootstrap proceeds only if it restores the cluster with the newest backup', () => {
  assert.equal(verdictOf(restoring({ clusterId: NEWEST }), found), 'Bootstrap');
  assert.equal(verdictOf(restoring({}), { ...found, clusters: clusters.slice(0, 1) }), 'Bootstrap');
  assert.equal(verdictOf(restoring({}), found), 'Stop');
  assert.equal(verdictOf(restoring({ clusterId: OLDER }), found), 'Stop');
  assert.equal(verdictOf(restoring({ destination: { s3: { bucket: 'elsewhere' } } }), found), 'Stop');
  assert.equal(verdictOf({ bootstrap: { restore: { url: 'https://backups/old' } } }, found), 'Stop');
});

test('Restore takes the newest cluster, unless two clusters overlap', () => {
  const spec = { backup: { destination, ifBackupsExist: 'Restore' }, ...restoring({ clusterId: OLDER }) } as const;
  const { action } = decide(newCluster(spec, found));
  assert.deepEqual(action?.kind === 'Record' && action.status.restore?.source, { clusterID: NEWEST });
  const { plan } = decide(newCluster(spec, { ...found, overlap: true }));
  assert.match(plan.blockers[0]!, /same period: 0+b \(Monday to Friday\), 0+a .*--cluster-id ID/);
});

test('Ignore, standbys and imports from etcd skip the check', () => {
  assert.equal(verdictOf({ backup: { destination, ifBackupsExist: 'Ignore' } }), 'Bootstrap');
  assert.equal(verdictOf({ bootstrap: { follow: { endpoints: ['http://source'] } } }), 'Bootstrap');
  assert.equal(verdictOf({ bootstrap: { etcd: {} } }), 'Bootstrap');
});

test('existing volumes skip the check, until their members report that they are empty', () => {
  const volume = volumeOf(0, { clusterId: null, incarnation: null });
  const withInstance = (change: object) => verdictOf({}, found, { instances: [instanceOf(0, { volume, ...change })] });
  assert.equal(withInstance({ pod: null, report: null }), 'Bootstrap');
  assert.equal(withInstance({ pod: null, report: null, volume: { ...volume, isTerminating: true } }), 'Stop');
  const { cluster_id: _, ...status } = reportedStatusOf(0, { state: 'Parked', reason: 'NoData' });
  assert.equal(withInstance({ report: { kind: 'Responded', status } }), 'Stop');
});

test('a volume that no initial member would mount does not skip the check', () => {
  const volume = volumeOf(3, { clusterId: null, incarnation: null });
  const leftover = instanceOf(3, { volume, pod: null, report: null });
  assert.equal(verdictOf({}, found, { instances: [leftover] }), 'Stop');
  assert.equal(
    verdictOf({ readReplicas: 1 }, found, { instances: [{ ...leftover, set: 'Readers', ordinal: 0 }] }),
    'Stop',
  );
});

test('Restore does not leave the choice of the cluster to a bootstrap that names neither a cluster nor a target', () => {
  const backup = { destination, ifBackupsExist: 'Restore' } as const;
  const one = { ...found, clusters: clusters.slice(0, 1) };
  assert.equal(verdictOf({ backup, ...restoring({}) }, one), 'Restore');
  assert.equal(verdictOf({ backup, ...restoring({ revision: 7 }) }, one), 'Bootstrap');
});

test('a RaftCluster that Velero restored without claims is checked after five minutes, and never starts empty', () => {
  const createdMs = Date.parse(clusterOf().metadata.creationTimestamp);
  const decideAt = (ageMs: number, spec: RaftClusterSpecInput, result?: typeof found, change: Partial<Observed> = {}) =>
    decide(
      newCluster(spec, result, {
        origin: { kind: 'Restored', missingSecrets: [] },
        nowMs: createdMs + ageMs,
        ...change,
      }),
    );
  assert.equal(decideAt(299_000, {}).desired.mayApply, false);
  const checking = decideAt(300_000, {});
  assert.partialDeepStrictEqual(checking.desired, { mayApply: true, checksBackups: true, writesOnlyJobs: true });
  assert.match(checking.plan.blockers.join(), /restore its volumes.*checking the backup destination/);

  for (const spec of [{}, restoring({ clusterId: NEWEST })]) {
    const { plan, desired } = decideAt(300_000, spec, found);
    assert.match(plan.blockers[0]!, /kubectl quorate restore db.*Ignore, and remove the annotation/);
    assert.equal(desired.writesOnlyJobs, true);
  }
  const restore = { backup: { destination, ifBackupsExist: 'Restore' } } as const;
  assert.partialDeepStrictEqual(decideAt(300_000, restore, found).action, {
    status: { restore: { step: 'Bootstrapping' } },
  });

  const instances = [
    instanceOf(3, { pod: null, report: null, volume: volumeOf(3, { clusterId: null, incarnation: null }) }),
  ];
  assert.equal(decideAt(300_000, restore, found, { instances }).action, null);
  for (const { plan, desired } of [
    decideAt(300_000, restore, { ...found, clusters: [] }),
    decideAt(300_000, { backup: { destination, ifBackupsExist: 'Ignore' } }),
  ])
    assert.deepEqual([plan.reason, desired.mayApply], ['the RaftCluster was restored without its data', false]);
});

test('the result of the check is recorded once, also if the destination has no backups', () => {
  const empty = { ...found, clusters: [] };
  for (const [result, message] of [
    [found, 'The destination has backups of this RaftCluster until Friday'],
    [empty, 'The destination has no backups of this RaftCluster'],
  ] as const) {
    const backupCheck = { kind: 'Done', found: result } as const;
    assert.deepEqual(decide(newCluster({}, undefined, { backupCheck })).action, {
      kind: 'Record',
      status: { existingBackups: result },
      event: { type: 'Normal', reason: 'BackupsChecked', message },
    });
    assert.notEqual(decide(newCluster({}, result, { backupCheck })).plan.reason, message);
  }
});

test('a caller that cannot run the check, such as the plugin, does not wait for it', () => {
  assert.equal(verdictOf({}, undefined, { backupCheck: undefined }), 'Bootstrap');
});

test('an archive at another destination does not restore the only cluster with backups', () => {
  const elsewhere = restoring({ destination: { s3: { bucket: 'elsewhere' } } });
  assert.equal(verdictOf(elsewhere, { ...found, clusters: clusters.slice(0, 1) }), 'Stop');
});

test('a retained or blank volume does not skip the check', () => {
  for (const change of [{ isReleased: true }, { isBlank: true }] as const) {
    const instances = [instanceOf(0, { pod: null, report: null, volume: volumeOf(0, change) })];
    assert.equal(verdictOf({}, found, { instances }), 'Stop');
  }
});
