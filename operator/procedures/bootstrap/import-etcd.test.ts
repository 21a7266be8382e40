import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../../test/fast-check.ts';
import { decide } from '../../decide/decide.ts';
import { volumeView } from '../../observe/members/volume-view.ts';
import {
  clusterOf,
  configurationOf,
  instanceOf,
  ledInstances,
  memberOf,
  podOf,
  reportedStatusOf,
  settledOf,
  volumeOf,
  votersSet,
} from '../../observe/testing/healthy.ts';
import type { Observed, ObservedInstance } from '../../observe/types.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { type InstanceChange, type Scene, testRule } from '../testing/rule-cases.ts';
import { awaitEtcdVolumes, awaitImport } from './import-etcd.ts';

const spec = { bootstrap: { etcd: {} }, storage: { reclaimPolicy: 'Delete' } } as const;
const snapshot = 'etcd:3:.';
const unmarked = { incarnation: null, clusterId: null, memberId: null, ownerUid: null };
const etcdVolume = (ordinal: number) => volumeOf(ordinal, { ...unmarked, isLabelled: false, otherApplication: 'etcd' });
const stopped = [0, 1, 2].map((ordinal) =>
  instanceOf(ordinal, { pod: null, report: null, volume: etcdVolume(ordinal) }),
);

function emptyReport(ordinal: number): ObservedInstance['report'] {
  const { cluster_id: _, member_id: __, ...status } = reportedStatusOf(ordinal, { state: 'Parked', reason: 'NoData' });
  return { kind: 'Responded', status };
}

function beforeImport(change: Partial<Observed>) {
  const sets = { Voters: { ...votersSet, snapshot }, Readers: null };
  return decide(
    viewOf(settledOf(spec, { hasFormed: false, clusterID: undefined }, { configuration: null, sets, ...change })),
  );
}

test('pods start only when etcd is gone and a majority of its volumes exists', () => {
  const startedPods = (change: Partial<Observed>): number => {
    const { desired } = beforeImport({ sets: { Voters: null, Readers: null }, instances: stopped, ...change });
    return desired.mayApply ? desired.setReplicas.Voters : 0;
  };
  assert.equal(startedPods({}), 3);
  assert.equal(startedPods({ instances: stopped.slice(1) }), 3);
  assert.equal(startedPods({ instances: stopped.slice(2) }), 0);
  assert.equal(startedPods({ importBlockers: ['Pod db-0 still exists'] }), 0);
  assert.equal(
    startedPods({ instances: stopped.with(0, { ...stopped[0]!, volume: { ...etcdVolume(0), isTerminating: true } }) }),
    0,
  );
});

test('members that find no data are never bootstrapped, and their volumes are not marked', async () => {
  const instance = (ordinal: number) =>
    fc
      .constantFrom(
        etcdVolume(ordinal),
        volumeOf(ordinal, unmarked),
        volumeOf(ordinal, { clusterId: null, memberId: null }),
      )
      .map((volume) =>
        instanceOf(ordinal, { pod: podOf(ordinal, { snapshot }), volume, report: emptyReport(ordinal) }),
      );
  await fc.assert(
    fc.property(fc.tuple(instance(0), instance(1), instance(2)), (instances) => {
      const { action, plan } = beforeImport({ instances });
      assert.equal(action, null);
      assert.match(plan.blockers[0]!, /db-0 found no etcd data/);
    }),
  );
});

test('a corrected data directory replaces the pods', () => {
  const instances = stopped.map((instance) => ({
    ...instance,
    pod: podOf(instance.ordinal, { snapshot: 'etcd:3:wrong' }),
  }));
  assert.equal(beforeImport({ instances }).action?.kind, 'DeletePod');
});

test('an imported claim without any labels does not become deletable', () => {
  const metadata = { name: 'data-db-0', uid: 'u', resourceVersion: '1' };
  const volume = volumeView(
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata },
    clusterOf(spec),
    'NotKnown',
    {
      kind: 'OnNetwork',
    },
  );
  const { action } = decide(viewOf(settledOf(spec, {}, { instances: ledInstances([0, { volume }]) })));
  assert.partialDeepStrictEqual(action, { kind: 'MarkVolume', isBorrowed: true });
});

test('a member that missed the import is replaced only if its volume has no data', () => {
  const configuration = {
    ...configurationOf(3),
    members: [memberOf(0), memberOf(1), memberOf(2, { incarnation: '' })],
  };
  const decideWith = (change: Partial<ObservedInstance>) =>
    decide(
      viewOf(
        settledOf(spec, {}, { configuration, instances: ledInstances([2, { volume: etcdVolume(2), ...change }]) }),
      ),
    );
  const failing = decideWith({
    report: null,
    pod: podOf(2, { isReady: false, exitMessage: 'EACCES', lacksFileAccess: true }),
  });
  assert.equal(failing.action, null);
  assert.match(failing.plan.reason, /db-2 exited \(check spec.podSecurityContext\)/);
  assert.partialDeepStrictEqual(decideWith({ report: emptyReport(2) }).action, {
    status: { replacing: { name: 'db-2' } },
  });
});

test('a replacement does not remove another member that missed the import', () => {
  const members = [0, 1, 2, 3, 4].map((ordinal) => memberOf(ordinal, ordinal < 3 ? {} : { incarnation: '' }));
  const replacing = { name: 'db-4', memberID: '5', incarnation: '', since: '2026-01-02T03:04:00Z' };
  const { action } = decide(
    viewOf(settledOf(spec, { replacing }, { configuration: { ...configurationOf(5), members } })),
  );
  assert.partialDeepStrictEqual(action, { kind: 'RemoveMember', memberId: 5 });
});

test('retained volumes do not start under another peer Service', () => {
  const instances = stopped.map((instance) => ({
    ...instance,
    volume: volumeOf(instance.ordinal, { home: 'apps/db/old' }),
  }));
  const { plan, desired } = beforeImport({ instances });
  assert.match(plan.blockers[0]!, /peerServiceName old/);
  assert.equal(desired.mayApply, false);
});

const importing = (third: InstanceChange, name = 'db-2'): Scene => ({
  spec,
  status: { hasFormed: false, clusterID: undefined },
  set: { snapshot },
  changes: {
    'db-0': { pod: { snapshot } },
    'db-1': { pod: { snapshot } },
    'db-2': { pod: { snapshot } },
    [name]: third,
  },
  observed: { configuration: null },
});
const wrong = { snapshot: 'etcd:3:wrong' };
const IMPORTING = /^Wait: waiting for the members to import etcd's data/;

testRule(awaitImport, {
  'only the pod with outdated import settings is deleted': [
    importing({ pod: wrong }),
    'DeletePod db-2: the settings of the import have changed',
  ],
  'a terminating pod with outdated import settings is not deleted again': [
    importing({ pod: { ...wrong, deletionDueMs: 0 } }),
    IMPORTING,
  ],
  'a surplus pod keeps its import settings': [importing({ pod: wrong }, 'db-3'), IMPORTING],
  'an import waits for a missing pod': [importing({ pod: null }), IMPORTING],
  'a pod keeps its import settings while a new pod would have them too': [
    { ...importing({ pod: wrong }), set: wrong },
    IMPORTING,
  ],
  'a pod keeps its import settings until the new template is observed': [
    { ...importing({ pod: wrong }), set: { snapshot, isObserved: false } },
    IMPORTING,
  ],
});

const unbound: InstanceChange = { volume: { phase: 'Pending' } };

testRule(awaitEtcdVolumes, {
  "the plan says how to save etcd's terminating volume": [
    { ...importing({ volume: { isTerminating: true } }), set: null },
    "Wait: waiting to take over etcd's volumes | volume data-db-2 is being deleted: to keep its data, set the reclaim policy of its PersistentVolume to Retain",
  ],
  'unbound claims do not count toward the majority of an import': [
    { ...importing({}), set: null, changes: { 'db-1': unbound, 'db-2': unbound } },
    /\| only 1 of 3 claims named data-db-N are bound/,
  ],
  'the volumes of an import are not checked once its StatefulSet exists': [
    importing({ volume: { isTerminating: true } }),
    null,
  ],
});
