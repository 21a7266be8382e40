import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeEvent, describeStep, traitsOf } from './action-table.ts';
import type { Action } from './actions.ts';

const pod = { name: 'db-1', uid: 'u', resourceVersion: '1' };
const volume = { ...pod, name: 'data-db-1' };
const member = { memberId: 4, name: 'db-1', incarnation: 'i', expectedConfigIndex: 9 };
const mark = {
  kind: 'MarkVolume',
  volume,
  incarnation: 'i',
  clusterId: 'aa',
  memberId: 4,
  restoredFrom: null,
} as const;
const scale = { kind: 'ScaleSet', set: 'Voters', replicas: 3, start: 0, resourceVersion: '1' } as const;
const fence = { successor: 'bb', attempt: 1 };
const slots = ['db-0', 'db-1'];

const texts: readonly (readonly [Action, step: string, done: string])[] = [
  [
    { kind: 'Record', status: {}, event: { type: 'Normal', reason: 'Woken', message: 'Resumed' } },
    'record in the status: Resumed',
    'Resumed',
  ],
  [
    { kind: 'AddFinalizer' },
    'add the finalizer',
    'Added the finalizer: deletion waits until the volumes are retained or deleted according to the reclaim policy',
  ],
  [{ kind: 'MarkCluster' }, 'mark the RaftCluster as bootstrapped', 'Marked the RaftCluster as bootstrapped: WHY'],
  [
    { kind: 'StopCascade' },
    "stop the cascading deletion of the cluster's resources",
    "Stopped the cascading deletion of the cluster's resources: WHY",
  ],
  [{ kind: 'RemoveFinalizer', toProtect: [], podsStay: false }, 'remove the finalizer', 'Finished the deletion'],
  [
    { kind: 'Bootstrap', record: { cluster_id: 'aa', founders: [] }, slots },
    'bootstrap the cluster with db-0, db-1',
    'Requested the bootstrap of cluster aa on db-0, db-1',
  ],
  [
    { kind: 'AddLearner', slot: 'db-1', peerAddress: 'a:1', ...member },
    'add db-1 as a learner',
    'Added db-1 as a learner',
  ],
  [
    { kind: 'Join', slot: 'db-1', record: { cluster_id: 'aa', member_id: 4, incarnation: 'i', peers: [] } },
    'tell db-1 to join the cluster',
    'Told db-1 to join as member 4',
  ],
  [{ kind: 'Promote', ...member }, 'promote db-1 to voter', 'Promoted db-1 to voter'],
  [
    { kind: 'SetVoters', voters: [1, 2, 3], expectedConfigIndex: 9 },
    'change to 3 voters in one joint change',
    'Promoted SUBJECT to voters in one joint change (3 voters in total)',
  ],
  [{ kind: 'TransferLeader', to: 2, toName: 'db-1' }, 'transfer leadership to db-1', 'Transferred leadership to db-1'],
  [{ kind: 'LeaveServices', slot: 'db-1' }, 'remove db-1 from the Services', 'Removed db-1 from the Services: WHY'],
  [{ kind: 'RemoveMember', ...member }, 'remove member db-1', 'Removed db-1 (member 4) from the cluster: WHY'],
  [
    { kind: 'RecoverQuorum', slot: 'db-1', clusterId: 'bb', nonce: 'n' },
    'recover quorum from db-1 alone',
    'Made db-1 the only voter of the new cluster bb: writes that only the lost members had are lost',
  ],
  [
    { kind: 'SetAuthentication', isEnabled: true },
    'enable authentication',
    'Enabled authentication: unauthenticated clients are now rejected',
  ],
  [
    { kind: 'SetAuthentication', isEnabled: false },
    'disable authentication',
    'Disabled authentication: any client that can reach the members now has full access',
  ],
  [
    { kind: 'SetFence', change: { kind: 'Fence', cluster: 'aa', ...fence } },
    'stop client writes',
    'Stopped client writes: WHY',
  ],
  [{ kind: 'SetFence', change: { kind: 'Unfence', ...fence } }, 'resume client writes', 'Resumed client writes: WHY'],
  [
    { kind: 'RaiseRevision', revision: 9 },
    'raise the revision of the restored volumes, and compact the history',
    'Raised the revision to 9 and compacted the history: WHY',
  ],
  [scale, 'scale StatefulSet db to 3 pods', "Scaled the voters' StatefulSet to 3: WHY"],
  [
    { ...scale, set: 'Readers', replicas: 1 },
    'scale StatefulSet db-read to 1 pod',
    "Scaled the readers' StatefulSet to 1: WHY",
  ],
  [
    { kind: 'DeleteSet', set: 'Voters', uid: 'u', resourceVersion: '1' },
    'delete StatefulSet db',
    "Deleted the voters' StatefulSet: WHY",
  ],
  [{ kind: 'EvictPod', pod }, 'restart db-1, if the PodDisruptionBudget allows it', 'Evicted pod db-1: WHY'],
  [{ kind: 'DeletePod', pod }, 'restart db-1', 'Deleted pod db-1: WHY'],
  [
    { kind: 'LetStop', slots },
    'tell db-0, db-1 to stop without waiting for quorum',
    'Told db-0, db-1 to stop without waiting for quorum',
  ],
  [
    mark,
    "mark volume data-db-1 with its member's identity",
    'Marked volume data-db-1 as holding the data of member 4 of cluster aa',
  ],
  [
    { ...mark, clusterId: null, memberId: null },
    "mark volume data-db-1 with its member's identity",
    'Marked volume data-db-1 as holding incarnation i, which is not a member yet',
  ],
  [
    { kind: 'ShieldVolumes', volumes: [{ ...volume, name: 'data-db-0' }, volume] },
    'protect data-db-0, data-db-1 from pruning by Argo CD',
    'Protected data-db-0, data-db-1 from pruning by Argo CD',
  ],
  [
    { kind: 'GrowVolume', volume, size: '2Gi' },
    'expand volume data-db-1 to 2Gi',
    'Requested expansion of volume data-db-1 to 2Gi',
  ],
  [
    { kind: 'ReleaseVolume', volume },
    'release and retain volume data-db-1',
    'Released volume data-db-1: its data is retained but no longer used',
  ],
  [
    { kind: 'DeleteVolume', volume, incarnation: 'i', clusterId: 'aa' },
    'delete volume data-db-1',
    'Deleted volume data-db-1: its data belongs to no current member',
  ],
  [{ kind: 'DisposeVolume', volume, ownerUid: 'u' }, 'delete volume data-db-1', 'Deleted volume data-db-1: WHY'],
];

test('the planned step and the event of each action name its object, and the reason or the consequence', () => {
  for (const [action, step, done] of texts) {
    assert.equal(describeStep(action, 'db'), step);
    assert.equal(describeEvent(action, { subject: 'SUBJECT', why: 'WHY' }).done, done);
  }
});

test('only patches can be found ineffective, and only routine steps omit their reason', () => {
  const kindsWith = (trait: keyof ReturnType<typeof traitsOf>) =>
    new Set(texts.filter(([action]) => traitsOf(action)[trait]).map(([{ kind }]) => kind));
  assert.deepEqual(
    kindsWith('isPatch'),
    new Set(['AddFinalizer', 'MarkCluster', 'ScaleSet', 'MarkVolume', 'ShieldVolumes', 'GrowVolume', 'ReleaseVolume']),
  );
  assert.deepEqual(kindsWith('isSelfExplanatory'), new Set(['Record', 'Join', 'MarkVolume']));
});
