/** Tests the steps of a bootstrap. decide.test.ts checks the invariants of a whole one. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiBootstrap } from '../../../client/api/membership.ts';
import type { ApiStatus } from '../../../client/api/status.ts';
import { REVISION_GAP, restoreTimeAfter } from '../../../node/formats/revision-clock.ts';
import { urlDigest } from '../../api/restore.ts';
import type { RaftClusterStatus } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import {
  clusterId,
  clusterOf,
  configurationOf,
  instanceOf,
  memberOf,
  observedOf,
  peerOf,
  podOf,
  reportedStatusOf,
  settledOf,
  volumeOf,
  votersSet,
} from '../../observe/testing/healthy.ts';
import type { Observed, ObservedInstance } from '../../observe/types.ts';
import type { ClusterView } from '../../view/cluster-view.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { digest } from '../../view/digest.ts';
import {
  assertActs,
  type Changes,
  type InstanceChange,
  type Scene,
  testRule,
  testViews,
} from '../testing/rule-cases.ts';
import { bootstrapCluster, finishBootstrap } from './bootstrap.ts';

const url = 'https://backups/1';
const source = urlDigest(url);
const restore = { bootstrap: { restore: { url } } };
const founding = {
  cluster_id: clusterId,
  founders: [0, 1, 2].map((ordinal) => {
    const { role: _, ...initialMember } = memberOf(ordinal);
    return initialMember;
  }),
  snapshot_path: '/restore/snapshot',
};
const read: ApiBootstrap = { ...founding, snapshot_sha256: 'ab' };

function forming(instances: readonly ObservedInstance[], status: RaftClusterStatus): Observed {
  const cluster = clusterOf(restore, { founding, target: { replicas: 3, readReplicas: 0, generation: 1 }, ...status });
  return observedOf({
    cluster: { ...cluster, metadata: { ...cluster.metadata, finalizers: ['quorate.dev/volumes'] } },
    instances,
    sets: { Voters: { ...votersSet, snapshot: source }, Readers: null },
    configuration: null,
    configurationError: 'no member has a leader',
  });
}

const before: RaftClusterStatus = { hasFormed: false, clusterID: undefined };

function emptyInstance(ordinal: number, templateHash = 'now'): ObservedInstance {
  const { name, peer_address, incarnation, client_url, version, format, uptime_seconds } = reportedStatusOf(ordinal);
  const checkClusterId = { name, peer_address, incarnation, client_url, version, format, uptime_seconds };
  const status: ApiStatus = { ...checkClusterId, state: 'Parked', reason: 'NoData' };
  const volume = volumeOf(ordinal, { clusterId: null, memberId: null });
  const pod = podOf(ordinal, { isReady: false, templateHash, snapshot: templateHash === 'before' ? source : null });
  return instanceOf(ordinal, { volume, pod, report: { kind: 'Responded', status } });
}

const volume = (ordinal: number) => volumeOf(ordinal, { restoredFrom: digest(restore.bootstrap.restore) });
const acceptedInstance = (ordinal: number): ObservedInstance =>
  instanceOf(ordinal, {
    volume: volume(ordinal),
    report: { kind: 'Responded', status: reportedStatusOf(ordinal, { founding: read, leader: 0, role: 'Follower' }) },
  });

const unreachable: Partial<ObservedInstance> = { report: { kind: 'Unreachable', error: 'no answer' } };

test('the first initial member reads the snapshot before the others', () => {
  const { action } = decide(viewOf(forming([emptyInstance(2), emptyInstance(0), emptyInstance(1)], before)));
  assert.deepEqual(action, { kind: 'Bootstrap', record: founding, slots: ['db-0', 'db-1', 'db-2'] });
});

test('no other member reads the snapshot while the first is unavailable', () => {
  const { action, plan } = decide(
    viewOf(forming([{ ...emptyInstance(0), ...unreachable }, emptyInstance(1), emptyInstance(2)], before)),
  );
  assert.equal(action, null);
  assert.deepEqual(plan.blockers, ['db-0 is not responding']);
});

test('the next initial member reads the snapshot only if the first is known to have lost its data directory', () => {
  const decideWith = (...first: readonly ObservedInstance[]) =>
    decide(viewOf(forming([...first, emptyInstance(1), emptyInstance(2)], before)));
  const unmarked = volumeOf(0, { incarnation: null, clusterId: null, memberId: null });
  for (const unknown of [[], [{ ...emptyInstance(0), ...unreachable, volume: unmarked }]])
    assert.notEqual(decideWith(...unknown).action?.kind, 'Bootstrap');
  const wiped = { ...emptyInstance(0), ...unreachable, volume: { ...unmarked, incarnation: 'another' } };
  assert.deepEqual(decideWith(wiped).action, { kind: 'Bootstrap', record: founding, slots: ['db-1', 'db-2'] });
});

test('late initial members must read the same snapshot, and keep their pods until they do', () => {
  const status = { hasFormed: true, clusterID: clusterId };
  const { action } = decide(
    viewOf(forming([acceptedInstance(0), acceptedInstance(1), emptyInstance(2, 'before')], status)),
  );
  assert.deepEqual(action, { kind: 'Bootstrap', record: read, slots: ['db-2'] });
  const silent = [0, 1].map((ordinal) => ({ ...acceptedInstance(ordinal), ...unreachable }));
  const withoutChecksum = decide(viewOf(forming([...silent, emptyInstance(2, 'before')], status)));
  assert.notEqual(withoutChecksum.action?.kind, 'Bootstrap');
});

test('an initial member that restarted without the snapshot before accepting the record is replaced', () => {
  const status = { hasFormed: true, clusterID: clusterId };
  const silent = { ...peerOf(3), match: 0, state: 'Probe' as const, last_contact_ms: null };
  const leader = reportedStatusOf(0, { founding: read, peers: [peerOf(2), silent], last_index: 9 });
  const instances = [
    instanceOf(0, { volume: volume(0), report: { kind: 'Responded', status: leader } }),
    instanceOf(1, {
      volume: volume(1),
      report: { kind: 'Responded', status: reportedStatusOf(1, { founding: read }) },
    }),
    { ...emptyInstance(2), volume: volume(2) },
  ];
  const { action } = decide(viewOf({ ...forming(instances, status), configuration: configurationOf(3) }));
  assert.ok(action?.kind === 'Record', JSON.stringify(action));
  assert.equal(action.status.replacing?.name, 'db-2');
});

test('the bootstrap record is saved only when every pod has the snapshot and no volume is terminating', () => {
  const unwritten = { ...before, founding: undefined, restored: { from: url } };
  const withSnapshot = (ordinal: number): ObservedInstance => ({
    ...emptyInstance(ordinal),
    pod: podOf(ordinal, { isReady: false, snapshot: source }),
  });
  const actionOf = (instances: readonly ObservedInstance[]) => decide(viewOf(forming(instances, unwritten))).action;
  const ready = actionOf([0, 1, 2].map(withSnapshot));
  assert.ok(ready?.kind === 'Record' && ready.status.founding !== undefined);
  const older = actionOf([emptyInstance(0), withSnapshot(1), withSnapshot(2)]);
  assert.ok(older?.kind === 'DeletePod');
  assert.equal(older.pod.name, 'db-0');
  const corrected = actionOf(
    [0, 1, 2].map((ordinal) => ({
      ...emptyInstance(ordinal),
      ...unreachable,
      pod: podOf(ordinal, { isReady: false, snapshot: urlDigest('https://typo/1') }),
    })),
  );
  assert.ok(corrected?.kind === 'DeletePod', 'a pod that can never fetch its snapshot begins anew with the right one');
  const going = volumeOf(1, { clusterId: null, memberId: null, isTerminating: true });
  const held = actionOf([withSnapshot(0), { ...withSnapshot(1), volume: going }, withSnapshot(2)]);
  assert.ok(held?.kind === 'DeletePod');
  assert.equal(held.pod.name, 'db-1');
});

test('a recreated RaftCluster sends the bootstrap record to an initial member that missed it', () => {
  const { snapshot_path: _, ...record } = founding;
  const reported = instanceOf(0, { report: { kind: 'Responded', status: reportedStatusOf(0, { founding: record }) } });
  const instances = [reported, instanceOf(1), { ...emptyInstance(2), volume: volumeOf(2) }];
  const { action } = decide(viewOf(settledOf({}, {}, { instances })));
  assert.deepEqual(action, { kind: 'Bootstrap', record, slots: ['db-2'] });
});

test('a cluster that will follow another is bootstrapped as a standby', () => {
  const actionWith = (status: RaftClusterStatus) => {
    const observed = forming(
      [0, 1, 2].map((ordinal) => emptyInstance(ordinal)),
      { ...before, founding: undefined, ...status },
    );
    const { spec } = clusterOf({ bootstrap: { follow: { endpoints: ['http://10.0.1.1:2379'] } } });
    const sets = { Voters: votersSet, Readers: null };
    return decide(viewOf({ ...observed, sets, cluster: { ...observed.cluster, spec } })).action;
  };
  const saved = actionWith({});
  assert.ok(saved?.kind === 'Record');
  const sent = actionWith({ founding: saved.status.founding });
  assert.equal(sent?.kind === 'Bootstrap' && sent.record.standby, true);
});

test('all initial members receive the time of the restore', () => {
  const instances = [0, 1, 2].map((ordinal) => ({
    ...emptyInstance(ordinal),
    pod: podOf(ordinal, { isReady: false, snapshot: source }),
  }));
  const actionWith = (status: RaftClusterStatus) =>
    decide(viewOf(forming(instances, { ...before, founding: undefined, restored: { from: url }, ...status }))).action;
  const saved = actionWith({});
  assert.ok(saved?.kind === 'Record');
  const sent = actionWith({ founding: saved.status.founding });
  assert.ok(sent?.kind === 'Bootstrap');
  assert.equal(sent.record.restored_at_ms, Date.parse(clusterOf().metadata.creationTimestamp));
});

const empty: InstanceChange = { isEmpty: true };
const fresh = (changes: Changes = {}, status: RaftClusterStatus = {}): Scene => ({
  status: { ...before, ...status },
  changes: { 'db-0': empty, 'db-1': empty, 'db-2': empty, ...changes },
  observed: { configuration: null },
});
const third = (change: InstanceChange) => fresh({ 'db-2': { ...empty, ...change } });
const plainRecord = { cluster_id: clusterId, founders: founding.founders };
const sending = (changes: Changes = {}) => fresh(changes, { founding: plainRecord });
const otherSnapshot = { pod: { snapshot: 'other' } };
const STARTED = /^Record db: Bootstrapping cluster \w+ with db-0, db-1, db-2$/;
const WAITING = 'Wait: waiting for all initial members';
const OUTDATED = 'Wait: waiting for the StatefulSet to be updated with the snapshot to restore';
const RESIZED = 'ScaleSet db: the initial members must run to bootstrap the cluster';
const TOO_FEW = 'Wait: too few initial members respond with the data directory in the bootstrap record';

testRule(bootstrapCluster, {
  'a surplus empty pod is no initial member': [fresh({ 'db-3': empty }), STARTED],
  'a new number of read replicas applies before the bootstrap': [
    { ...fresh({}, { target: { replicas: 3, readReplicas: 0, generation: 1 } }), spec: { readReplicas: 1 } },
    /^Record db: Changed the size to .* before bootstrap$/,
  ],
  'the bootstrap waits for a terminating pod': [
    fresh({ 'db-3': { ...empty, pod: { deletionDueMs: 0 } } }),
    `${WAITING} | pod db-3 is being deleted`,
  ],
  'the bootstrap waits for a terminating volume': [
    fresh({ 'db-3': { pod: null, volume: { isTerminating: true } } }),
    `${WAITING} | volume data-db-3 is being deleted`,
  ],
  'the bootstrap waits for a member of another cluster': [
    fresh({ 'db-3': { volume: { isReleased: true } } }),
    `${WAITING} | db-3 belongs to cluster ${clusterId}`,
  ],
  'the bootstrap names a parked initial member': [
    third({ reports: { reason: 'Damaged' } }),
    `${WAITING} | db-2 is parked: Damaged`,
  ],
  'the bootstrap names an initial member without a volume': [
    third({ volume: null }),
    `${WAITING} | db-2 has no volume`,
  ],
  'the bootstrap names an initial member without a pod': [
    third({ pod: null, volume: null }),
    /^Wait: waiting for all initial members \| pod db-2 does not exist yet/,
  ],
  'a terminating pod with another snapshot is not deleted again': [
    third({ pod: { snapshot: 'other', deletionDueMs: 0 } }),
    /^Wait: waiting for all initial members \| pod db-2 is being deleted/,
  ],
  'a pod with another snapshot stays while a new pod would have it too': [
    { ...third(otherSnapshot), set: { snapshot: 'other' } },
    OUTDATED,
  ],
  'a pod with another snapshot stays until the new template is observed': [
    { ...third(otherSnapshot), set: { isObserved: false } },
    OUTDATED,
  ],
  'the bootstrap record waits for a deleted StatefulSet': [
    { ...sending(), set: null },
    'Wait: the StatefulSet is being created',
  ],
  'a StatefulSet that skips an initial member is reset': [{ ...sending(), set: { start: 1 } }, RESIZED],
  'a quorum of the initial members receives the bootstrap record': [
    sending({ 'db-1': { ...empty, reports: null } }),
    'Bootstrap db-0, db-2: the bootstrap record is saved in the status',
  ],
  'the plan names initial members that are gone or cannot fetch the snapshot': [
    {
      ...sending(),
      voters: 1,
      changes: { 'db-0': empty, 'db-1': { ...empty, reports: null, pod: { fetchError: 'not found' } } },
    },
    `${TOO_FEW} | pod db-1 cannot fetch the snapshot: not found | db-2 is not responding`,
  ],
});

const late = (change: InstanceChange = {}, record = plainRecord): Scene => ({
  status: { founding: record },
  changes: { 'db-2': { ...empty, ...change } },
});
const LATE =
  'Bootstrap db-2: the cluster is bootstrapped, but this initial member has not accepted the bootstrap record yet';

testRule(finishBootstrap, {
  'a late initial member receives the bootstrap record': [late(), LATE],
  'a late initial member receives the record also without a quorum': [
    { ...late(), observed: { configuration: null } },
    LATE,
  ],
  'a removed initial member does not receive the bootstrap record': [{ ...late(), voters: 2 }, null],
  'a new data directory does not receive the bootstrap record': [
    { ...late({ reports: { incarnation: 'new' } }), observed: { configuration: null } },
    null,
  ],
  'the bootstrap record of a cluster before its quorum recovery is not sent': [
    late({}, { ...plainRecord, cluster_id: 'former' }),
    null,
  ],
});

function restoreTimeIn(view: ClusterView) {
  const { action } = assertActs(bootstrapCluster(view));
  return action.kind === 'Record' && action.status.founding?.restored_at_ms;
}

const since = '2026-01-02T03:04:05Z';
/** Far ahead of the revision clock, so that the revision decides the time. */
const LAST_REVISION = 100 * REVISION_GAP;

function restoringInPlace(lastBackup?: string): Scene {
  const fetched = { ...empty, pod: { snapshot: source } };
  const former = { clusterID: clusterId, revision: LAST_REVISION, lastBackup, hadAuthentication: false };
  const status: RaftClusterStatus = { restored: { from: url }, restore: { step: 'Bootstrapping', since, former } };
  return { ...fresh({ 'db-0': fetched, 'db-1': fetched, 'db-2': fetched }, status), spec: restore };
}

testViews(restoreTimeIn, {
  'a restore in place continues after the revision of its last backup': [
    restoringInPlace('last'),
    restoreTimeAfter(LAST_REVISION, Date.parse(since)),
  ],
  'a restore in place without a last backup also skips a possible quorum recovery': [
    restoringInPlace(),
    restoreTimeAfter(LAST_REVISION + REVISION_GAP, Date.parse(since)),
  ],
});
