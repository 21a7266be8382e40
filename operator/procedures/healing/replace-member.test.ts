import type { RaftClusterStatus } from '../../api/types.ts';
import type { ConfiguredView } from '../../view/cluster-view.ts';
import { assertActs, type InstanceChange, type Scene, testRule, testViews } from '../testing/rule-cases.ts';
import { continueReplacement } from './replace-member.ts';

const replacing = { name: 'db-2', memberID: '3', incarnation: 'i2', since: 'now' };
const removed = (change: InstanceChange): Scene => ({ status: { replacing }, voters: 2, changes: { 'db-2': change } });
const terminating = { isTerminating: true };
const DELETED = 'DeleteVolume data-db-2: its member is no longer in the configuration';
const FINISHED = 'Record db-2: db-2 is now empty and joins as a new member';
const DELETING = 'volume data-db-2 is being deleted (if this persists, check its finalizers and those of its pod)';

testRule(continueReplacement, {
  "a removed member's volume is deleted": [removed({}), DELETED],
  "a removed member's volume is deleted even if its pod does not respond": [removed({ reports: null }), DELETED],
  "a removed member's volume is deleted even if its incarnation is unreadable": [
    removed({ reports: { incarnation: '' } }),
    DELETED,
  ],
  'a replacement keeps a volume whose member reports new data': [
    removed({ reports: { incarnation: 'new' } }),
    FINISHED,
  ],
  'a replacement keeps a volume that is marked with new data': [
    removed({ reports: null, volume: { incarnation: 'new' } }),
    FINISHED,
  ],
  'a replacement keeps a retained volume': [removed({ volume: { isReleased: true } }), FINISHED],
  "a replacement keeps another RaftCluster's volume": [removed({ volume: { ownerUid: 'earlier' } }), FINISHED],
  'a replacement ends once the volume is gone': [removed({ volume: null }), FINISHED],
  'a replacement ends if neither pod nor volume exists': [{ status: { replacing }, voters: 2 }, FINISHED],
  'a replacement deletes the pod after the volume': [
    removed({ volume: terminating }),
    'DeletePod db-2: the pod needs a new volume',
  ],
  'a replacement does not delete a terminating pod again': [
    removed({ volume: terminating, pod: { deletionDueMs: 0 } }),
    DELETING,
  ],
  'a replacement waits for the volume after the pod is gone': [removed({ volume: terminating, pod: null }), DELETING],
  'a replacement of a surplus member is not canceled': [
    { ...removed({ reports: null }), voters: 3, spec: { replicas: 2 } },
    'RemoveMember db-2: member 3 is being replaced',
  ],
});

function replacementsAfterCancellation(view: ConfiguredView): RaftClusterStatus['replacements'] | false {
  const { action } = assertActs(continueReplacement(view));
  return action.kind === 'Record' && action.status.replacements;
}
const canceled = { name: 'db-2', at: 'now' };
const others = [
  { name: 'db-1', at: 'now' },
  { name: 'db-2', at: 'earlier' },
];

testViews(replacementsAfterCancellation, {
  'a canceled replacement does not count toward the limit': [
    { status: { replacing, replacements: [canceled] } },
    undefined,
  ],
  'a cancellation keeps the other replacements of the last hour': [
    { status: { replacing, replacements: [...others, canceled] } },
    others,
  ],
});
