/** Tests bootstrap from a snapshot. decide.test.ts covers bootstrap without one. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiBootstrap } from '../../../client/api/membership.ts';
import type { ApiStatus } from '../../../client/api/status.ts';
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
import { viewOf } from '../../view/cluster-view.ts';
import { digest } from '../../view/digest.ts';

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
