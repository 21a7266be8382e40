/** The requests that each action sends to Kubernetes and the members. A missing kind of action does not compile. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { annotations, argoCdProtection, homeOf } from '../api/names.ts';
import { finalizer, foregroundFinalizer } from '../api/types.ts';
import { bootstrappedMark } from '../observe/cluster/origin.ts';
import { podOf, votersSet } from '../observe/testing/healthy.ts';
import { childMeta } from '../resources/child-meta.ts';
import { leaseDeadlineOf } from './lease-deadline.ts';
import { type ExternalAction, perform } from './perform.ts';
import { MemoryApi, type Write } from './testing/memory-api.ts';
import { clusterId, observedCluster, recordingMembers } from './testing/observed.ts';

type Case<Action> = {
  readonly action: Action;
  readonly calls?: readonly (readonly unknown[])[];
  readonly writes?: readonly Write[];
};

const notAfterMs = 1000;
const healthy = observedCluster();
const finalizers = ['other/finalizer', foregroundFinalizer, finalizer];
const cluster = { ...healthy.cluster, metadata: { ...healthy.cluster.metadata, finalizers } };
const observed = observedCluster({
  cluster,
  instances: healthy.instances.map((instance) => ({ ...instance, pod: podOf(instance.ordinal) })),
  sets: { Voters: { ...votersSet, uid: 'voters-uid' }, Readers: { ...votersSet, uid: 'readers-uid' } },
});

const pod = { name: 'db-2', uid: 'pod-uid', resourceVersion: '2' };
const volume = { name: 'data-db-2', uid: 'claim-uid', resourceVersion: '3' };
const otherVolume = { name: 'data-db-1', uid: 'other-claim-uid', resourceVersion: '4' };
const voters = { name: 'db', uid: 'voters-uid', resourceVersion: '5' };
const readers = { name: 'db-read', uid: 'readers-uid', resourceVersion: '6' };
const ownerMark = { [annotations.ownerUid]: cluster.metadata.uid };

/** A write that succeeds only for the observed version of the object, and only while the operator leads. */
function guarded(verb: string, kind: string, { name, uid, resourceVersion }: typeof pod, body?: object): Write {
  return { verb, object: `${kind}/${name}`, options: { uid, resourceVersion, notAfterMs }, ...(body && { body }) };
}

const annotate = (claim: typeof volume, marks: object): Write =>
  guarded('patch', 'PersistentVolumeClaim', claim, { metadata: { annotations: marks } });
const patchCluster = (metadata: object): Write => guarded('patch', 'RaftCluster', cluster.metadata, { metadata });
const scale = (set: typeof voters, replicas: number, start: number): Write =>
  guarded('patch', 'StatefulSet', set, { spec: { replicas, ordinals: { start } } });

const leaderFirst = ['db-1', 'db-0', 'db-2'];
const allStop = ['db-0', 'db-1', 'db-2'].map((name) => ['stopTogether', name]);
const expected = { expected_config_index: 9 };
const bootstrap = { cluster_id: clusterId, founders: [] };
const verifiedRestore = { ...bootstrap, snapshot_path: '/snapshot', snapshot_sha256: 'ab' };
const join = { cluster_id: clusterId, member_id: 4, incarnation: 'new', peers: [] };
const marks = {
  [annotations.incarnation]: 'new',
  [annotations.claimUid]: volume.uid,
  [annotations.home]: homeOf(cluster),
  ...argoCdProtection,
};
const mark = { kind: 'MarkVolume', volume, incarnation: 'new' } as const;
const withoutFinalizer = patchCluster({ finalizers: ['other/finalizer', foregroundFinalizer] });

const cases: { readonly [Kind in ExternalAction['kind']]: readonly Case<Extract<ExternalAction, { kind: Kind }>>[] } = {
  Bootstrap: [bootstrap, verifiedRestore].map((record) => ({
    action: { kind: 'Bootstrap', record, slots: ['db-0', 'db-1'] },
    calls: ['db-0', 'db-1'].map((name) => ['bootstrap', name, record]),
  })),
  AddLearner: [
    {
      action: { kind: 'AddLearner', slot: 'db-3', peerAddress: 'a:1', incarnation: 'new', expectedConfigIndex: 9 },
      calls: [['addMember', leaderFirst, { name: 'db-3', peer_address: 'a:1', incarnation: 'new', ...expected }]],
    },
  ],
  Join: [{ action: { kind: 'Join', slot: 'db-3', record: join }, calls: [['join', 'db-3', join]] }],
  Promote: [
    {
      action: { kind: 'Promote', memberId: 4, name: 'db-3', expectedConfigIndex: 9 },
      calls: [['promote', leaderFirst, 4, expected]],
    },
  ],
  SetVoters: [
    {
      action: { kind: 'SetVoters', voters: [1, 2, 4], expectedConfigIndex: 9 },
      calls: [['replaceVoters', leaderFirst, { voters: [1, 2, 4], ...expected }]],
    },
  ],
  TransferLeader: [
    { action: { kind: 'TransferLeader', to: 3, toName: 'db-2' }, calls: [['transferLeader', leaderFirst, 3]] },
  ],
  SetAuthentication: [true, false].map((isEnabled) => ({
    action: { kind: 'SetAuthentication', isEnabled },
    calls: [['setAuthentication', leaderFirst, isEnabled]],
  })),
  SetFence: [
    {
      action: { kind: 'SetFence', change: { kind: 'Unfence', successor: 'b', attempt: 1 } },
      calls: [['changeReplication', leaderFirst, { kind: 'Unfence', successor: 'b', attempt: 1 }]],
    },
  ],
  DeleteSet: [
    {
      action: { kind: 'DeleteSet', set: 'Voters', uid: voters.uid, resourceVersion: voters.resourceVersion },
      writes: [
        {
          verb: 'delete',
          object: 'StatefulSet/db',
          options: { uid: voters.uid, resourceVersion: voters.resourceVersion, notAfterMs },
        },
      ],
    },
  ],
  RaiseRevision: [{ action: { kind: 'RaiseRevision', revision: 9 }, calls: [['raiseRevision', leaderFirst, 9]] }],
  RemoveMember: [
    {
      action: { kind: 'RemoveMember', memberId: 3, name: 'db-2', incarnation: 'inc-2', expectedConfigIndex: 9 },
      calls: [['remove', leaderFirst, 3, expected]],
    },
  ],
  RecoverQuorum: [
    {
      action: { kind: 'RecoverQuorum', slot: 'db-2', clusterId: 'c2', nonce: 'n' },
      calls: [['recover', 'db-2', { cluster_id: 'c2', nonce: 'n' }]],
    },
  ],
  LetStop: [{ action: { kind: 'LetStop', slots: ['db-2'] }, calls: [['stopTogether', 'db-2']] }],
  LeaveServices: [{ action: { kind: 'LeaveServices', slot: 'db-2' }, calls: [['leaveServices', 'db-2']] }],
  MarkVolume: [
    {
      action: { ...mark, clusterId, memberId: 4, restoredFrom: 'backup' },
      writes: [
        annotate(volume, {
          ...marks,
          ...ownerMark,
          [annotations.clusterId]: clusterId,
          [annotations.memberId]: '4',
          [annotations.restoredFrom]: 'backup',
        }),
      ],
    },
    {
      action: { ...mark, clusterId: null, memberId: null, restoredFrom: null, isBorrowed: true },
      writes: [
        annotate(volume, {
          ...marks,
          [annotations.ownerUid]: null,
          [annotations.clusterId]: null,
          [annotations.memberId]: null,
          [annotations.restoredFrom]: null,
          [annotations.minRevision]: null,
        }),
      ],
    },
  ],
  DeleteVolume: [
    {
      action: { kind: 'DeleteVolume', volume, incarnation: 'removed', clusterId },
      calls: [['cluster', leaderFirst]],
      writes: [guarded('delete', 'PersistentVolumeClaim', volume)],
    },
  ],
  DisposeVolume: [
    {
      action: { kind: 'DisposeVolume', volume, ownerUid: cluster.metadata.uid },
      writes: [guarded('delete', 'PersistentVolumeClaim', volume)],
    },
  ],
  ReleaseVolume: [
    { action: { kind: 'ReleaseVolume', volume }, writes: [annotate(volume, { [annotations.released]: 'true' })] },
  ],
  ShieldVolumes: [
    {
      action: { kind: 'ShieldVolumes', volumes: [volume, otherVolume] },
      writes: [annotate(volume, argoCdProtection), annotate(otherVolume, argoCdProtection)],
    },
  ],
  GrowVolume: [
    {
      action: { kind: 'GrowVolume', volume, size: '2Gi' },
      writes: [
        guarded('patch', 'PersistentVolumeClaim', volume, { spec: { resources: { requests: { storage: '2Gi' } } } }),
      ],
    },
  ],
  ScaleSet: [
    {
      action: { kind: 'ScaleSet', set: 'Voters', replicas: 1, start: 2, resourceVersion: voters.resourceVersion },
      writes: [scale(voters, 1, 2)],
    },
    {
      action: { kind: 'ScaleSet', set: 'Voters', replicas: 0, start: 0, resourceVersion: voters.resourceVersion },
      calls: allStop,
      writes: [scale(voters, 0, 0)],
    },
    {
      action: { kind: 'ScaleSet', set: 'Readers', replicas: 0, start: 0, resourceVersion: readers.resourceVersion },
      writes: [scale(readers, 0, 0)],
    },
  ],
  EvictPod: [
    {
      action: { kind: 'EvictPod', pod },
      writes: [{ verb: 'evict', object: 'Pod/db-2', options: { uid: pod.uid, notAfterMs } }],
    },
  ],
  DeletePod: [
    { action: { kind: 'DeletePod', pod }, writes: [guarded('delete', 'Pod', pod)] },
    {
      action: { kind: 'DeletePod', pod, isForced: true },
      writes: [guarded('delete', 'Pod', pod)].map((write) => ({
        ...write,
        options: { ...write.options, gracePeriodSeconds: 0 },
      })),
    },
  ],
  AddFinalizer: [{ action: { kind: 'AddFinalizer' }, writes: [patchCluster({ finalizers })] }],
  MarkCluster: [
    {
      action: { kind: 'MarkCluster' },
      writes: [patchCluster({ annotations: { [annotations.bootstrapped]: bootstrappedMark(cluster.metadata) } })],
    },
  ],
  StopCascade: [
    { action: { kind: 'StopCascade' }, writes: [patchCluster({ finalizers: ['other/finalizer', finalizer] })] },
  ],
  RemoveFinalizer: [
    {
      action: { kind: 'RemoveFinalizer', toProtect: [volume], podsStay: false },
      calls: allStop,
      writes: [
        annotate(volume, argoCdProtection),
        guarded('patch', 'StatefulSet', voters, {
          metadata: { ownerReferences: childMeta(cluster, voters.name).ownerReferences },
        }),
        withoutFinalizer,
      ],
    },
    {
      action: { kind: 'RemoveFinalizer', toProtect: [volume], podsStay: true },
      writes: [annotate(volume, argoCdProtection), withoutFinalizer],
    },
  ],
};

/** @param change applied to the metadata of every object after the observation */
function setUp(nowMs: number, change: object = {}) {
  const api = new MemoryApi();
  const put = (kind: string, metadata: object): void => api.put(kind, { metadata: { ...metadata, ...change } });
  put('RaftCluster', cluster.metadata);
  put('Pod', pod);
  put('PersistentVolumeClaim', { ...volume, annotations: { ...ownerMark, [annotations.incarnation]: 'removed' } });
  put('PersistentVolumeClaim', otherVolume);
  // Deletion protection has detached both StatefulSets, but the second one from an earlier RaftCluster.
  put('StatefulSet', { ...voters, annotations: ownerMark });
  put('StatefulSet', { ...readers, annotations: { [annotations.ownerUid]: 'earlier' } });
  const calls: unknown[][] = [];
  const members = recordingMembers(calls, { cluster: () => observed.configuration });
  const deadline = leaseDeadlineOf({ isLeader: true, validUntilMs: notAfterMs }, { nowMs: () => nowMs });
  return { api, calls, run: (action: ExternalAction) => perform(action, observed, { api, members, deadline }) };
}

for (const [kind, variants] of Object.entries<readonly Case<ExternalAction>[]>(cases)) {
  test(`${kind} sends its requests with their preconditions`, async () => {
    for (const { action, calls = [], writes = [] } of variants) {
      const world = setUp(0);
      assert.deepEqual(await world.run(action), { kind: 'Done' });
      assert.deepEqual({ calls: world.calls, writes: world.api.writes }, { calls, writes });
    }
  });
}

const all: readonly Case<ExternalAction>[] = Object.values(cases).flat();

test('no action changes a member once the lease may have expired', async () => {
  for (const { action, calls = [] } of all) {
    if (calls.every(([method]) => method === 'cluster')) continue;
    const world = setUp(notAfterMs);
    await assert.rejects(world.run(action), { code: 'TooLate' }, action.kind);
    assert.deepEqual(world.calls, [], action.kind);
  }
});

test('an action on an object that was recreated after the observation is superseded', async () => {
  for (const { action } of all.filter(({ writes }) => writes !== undefined)) {
    assert.equal((await setUp(0, { uid: 'recreated' }).run(action)).kind, 'Superseded', action.kind);
  }
});

test('an action on an object that changed after the observation is superseded, unless it can recheck', async () => {
  for (const { action } of all.filter(({ writes }) => writes !== undefined)) {
    // The budget decides on an eviction, and DeleteVolume reads the claim and the membership again.
    const outcome = action.kind === 'EvictPod' || action.kind === 'DeleteVolume' ? 'Done' : 'Superseded';
    assert.equal((await setUp(0, { resourceVersion: '99' }).run(action)).kind, outcome, action.kind);
  }
});
