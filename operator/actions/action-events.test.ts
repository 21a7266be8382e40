import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Action } from '../plan/actions.ts';
import { doneEvent, failedEvent, refusedEvent } from './action-events.ts';

const object = { name: 'db-1', uid: 'u', resourceVersion: '7' };
const bootstrapRecord = { cluster_id: 'aa', founders: [] };
const event = { type: 'Warning', reason: 'QuorumLost', message: 'The quorum is lost: db-1 and db-2 are away' } as const;

const actions: { readonly [Kind in Action['kind']]: Extract<Action, { kind: Kind }> } = {
  Record: { kind: 'Record', status: {}, event },
  Bootstrap: { kind: 'Bootstrap', record: bootstrapRecord, slots: ['db-0', 'db-1'] },
  AddLearner: {
    kind: 'AddLearner',
    slot: 'db-1',
    peerAddress: 'db-1:2380',
    incarnation: 'i',
    expectedConfigIndex: 1,
  },
  Join: {
    kind: 'Join',
    slot: 'db-1',
    record: { cluster_id: 'aa', member_id: 4, incarnation: 'i', peers: [] },
  },
  Promote: { kind: 'Promote', memberId: 4, name: 'db-1', expectedConfigIndex: 1 },
  SetVoters: { kind: 'SetVoters', voters: [1, 2, 3], expectedConfigIndex: 1 },
  TransferLeader: { kind: 'TransferLeader', to: 2, toName: 'db-1' },
  SetAuthentication: { kind: 'SetAuthentication', isEnabled: true },
  SetFence: { kind: 'SetFence', change: { kind: 'Fence', cluster: 'a', successor: 'b', attempt: 1 } },
  DeleteSet: { kind: 'DeleteSet', set: 'Voters', uid: 'u', resourceVersion: '1' },
  RaiseRevision: { kind: 'RaiseRevision', revision: 9 },
  RemoveMember: { kind: 'RemoveMember', memberId: 4, name: 'db-1', incarnation: 'i', expectedConfigIndex: 1 },
  MarkVolume: {
    kind: 'MarkVolume',
    volume: object,
    incarnation: 'i',
    clusterId: null,
    memberId: null,
    restoredFrom: null,
  },
  DeleteVolume: { kind: 'DeleteVolume', volume: object, incarnation: 'i', clusterId: 'aa' },
  ShieldVolumes: { kind: 'ShieldVolumes', volumes: [object] },
  ReleaseVolume: { kind: 'ReleaseVolume', volume: object },
  GrowVolume: { kind: 'GrowVolume', volume: object, size: '2Gi' },
  ScaleSet: { kind: 'ScaleSet', set: 'Voters', replicas: 5, start: 0, resourceVersion: '7' },
  EvictPod: { kind: 'EvictPod', pod: object },
  DeletePod: { kind: 'DeletePod', pod: object },
  RecoverQuorum: { kind: 'RecoverQuorum', slot: 'db-1', clusterId: 'bb', nonce: 'n' },
  DisposeVolume: { kind: 'DisposeVolume', volume: object, ownerUid: 'u' },
  LetStop: { kind: 'LetStop', slots: ['db-1', 'db-2'] },
  LeaveServices: { kind: 'LeaveServices', slot: 'db-1' },
  AddFinalizer: { kind: 'AddFinalizer' },
  MarkCluster: { kind: 'MarkCluster' },
  StopCascade: { kind: 'StopCascade' },
  RemoveFinalizer: { kind: 'RemoveFinalizer', toProtect: [object], podsStay: false },
};

const plan = (reason: string) => ({ subject: 'db-1, db-2', reason });

test('every action has a one-sentence event with a one-word reason, including failed and deferred ones', () => {
  for (const action of Object.values(actions)) {
    const done = doneEvent(action, plan('the pod template is outdated'));
    assert.match(done.message, /^[A-Z][^.]*[^.:]\.$/, action.kind);
    assert.match(done.reason, /^([A-Z][a-z]+)+$/, action.kind);
    const failed = failedEvent(action, plan('why'), 'the API server says no.');
    assert.match(
      failed.message,
      /^Could not [a-z][^.]*: the API server says no\. The operator will retry\.$/,
      action.kind,
    );
    assert.equal(failed.type, 'Warning');
    const refused = refusedEvent(action, plan('why'), 'the budget db needs 2');
    assert.match(refused.message, /^Cannot [a-z][^.]* yet: the budget db needs 2\.$/, action.kind);
    assert.equal(refused.type, 'Normal');
  }
});

test('events for pod deletion, member removal and scaling include the reason', () => {
  const reported = (action: Action, why: string): string => doneEvent(action, plan(why)).message;
  assert.equal(
    reported(actions.EvictPod, 'the pod template is outdated'),
    'Evicted pod db-1: the pod template is outdated.',
  );
  assert.equal(
    reported(actions.RemoveMember, 'the cluster is scaling down'),
    'Removed db-1 (member 4) from the cluster: the cluster is scaling down.',
  );
  assert.equal(
    reported(actions.SetVoters, 'both learners are in sync'),
    'Promoted db-1, db-2 to voters in one joint change (3 voters in total).',
  );
  assert.equal(
    reported(actions.DeletePod, 'its node n1 is out of service'),
    'Deleted pod db-1: its node n1 is out of service.',
  );
});

test('each action is reported with its own reason, and as a warning if it puts data or access at risk', () => {
  const reasons: { readonly [Kind in Action['kind']]: string } = {
    Record: 'Warning QuorumLost',
    Bootstrap: 'Normal FoundersTold',
    AddLearner: 'Normal MemberAdded',
    Join: 'Normal MemberJoining',
    Promote: 'Normal MemberPromoted',
    SetVoters: 'Normal VotersChanged',
    TransferLeader: 'Normal LeaderTransferred',
    SetAuthentication: 'Normal AuthenticationSet',
    SetFence: 'Warning WritesStopped',
    DeleteSet: 'Normal StatefulSetDeleted',
    RaiseRevision: 'Normal RevisionRaised',
    RemoveMember: 'Normal MemberRemoved',
    MarkVolume: 'Normal VolumeMarked',
    DeleteVolume: 'Normal VolumeDeleted',
    ShieldVolumes: 'Normal VolumesShielded',
    ReleaseVolume: 'Normal VolumeReleased',
    GrowVolume: 'Normal VolumeGrown',
    ScaleSet: 'Normal Scaled',
    EvictPod: 'Normal PodEvicted',
    DeletePod: 'Normal PodDeleted',
    RecoverQuorum: 'Warning QuorumRecovered',
    DisposeVolume: 'Normal VolumeDeleted',
    LetStop: 'Normal MembersLetGo',
    LeaveServices: 'Normal LeavingServices',
    AddFinalizer: 'Normal Guarded',
    MarkCluster: 'Normal ClusterMarked',
    StopCascade: 'Warning DeletionHeldBack',
    RemoveFinalizer: 'Normal Finalized',
  };
  for (const action of Object.values(actions)) {
    const { type, reason } = doneEvent(action, plan('why'));
    assert.equal(`${type} ${reason}`, reasons[action.kind]);
  }
  assert.equal(doneEvent({ kind: 'SetAuthentication', isEnabled: false }, plan('why')).type, 'Warning');
});

test('an event names the volume, and the member and cluster if the volume holds their data', () => {
  const messageOf = (action: Action): string => doneEvent(action, plan('why')).message;
  for (const action of Object.values(actions).filter(({ kind }) => kind.includes('Volume')))
    assert.match(messageOf(action), /db-1/, action.kind);
  const marked = (memberId: number | null, clusterId: string | null): string =>
    messageOf({ ...actions.MarkVolume, memberId, clusterId });
  assert.match(marked(4, 'c1'), /\b4\b.*\bc1\b/);
  assert.doesNotMatch(marked(null, 'c1') + marked(4, null), /null|undefined/);
});
