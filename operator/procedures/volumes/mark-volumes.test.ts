import { clusterId } from '../../observe/testing/healthy.ts';
import {
  assertActs,
  type InstanceChange,
  type Scene,
  testRule,
  testViews,
  type VolumeChange,
} from '../testing/rule-cases.ts';
import { protectFromPruning } from './argocd-protection.ts';
import { markVolumes } from './mark-volumes.ts';

const second = (volume: VolumeChange, more: InstanceChange = {}): Scene => ({
  changes: { 'db-1': { volume, ...more } },
});
const fresh = (volume: VolumeChange): Scene => ({
  changes: { 'db-3': { isEmpty: true, volume: { incarnation: null, ...volume } } },
});
const unowned = { ownerUid: null, isLabelled: false };
const MARKED = 'MarkVolume data-db-1: it holds incarnation i1, member 2';

testRule(markVolumes, {
  'a volume with another incarnation is marked again': [second({ incarnation: 'old' }), MARKED],
  'a volume with another member ID is marked again': [second({ memberId: 9 }), MARKED],
  'a volume without a cluster ID is marked again': [second({ clusterId: null }), MARKED],
  'a volume without a recorded home is marked again': [second({ home: null }), MARKED],
  "an earlier RaftCluster's volume is adopted once its member responds": [second({ ownerUid: 'earlier' }), MARKED],
  'a borrowed volume is marked only once': [second(unowned), null],
  'a terminating volume is not marked': [second({ incarnation: null, isTerminating: true }), null],
  'a retained volume is not marked': [second({ incarnation: null, isReleased: true }), null],
  'a volume is not marked while its member cannot read its incarnation': [
    second({}, { reports: { incarnation: '' } }),
    null,
  ],
  "an empty member does not mark another application's volume": [fresh({ ...unowned, otherApplication: 'etcd' }), null],
  'the mark of an empty volume names no member': [fresh({}), 'MarkVolume data-db-3: it holds incarnation i3'],
  'an added member keeps the mark of its volume before it joins': [
    second({ clusterId, memberId: 2 }, { isEmpty: true }),
    null,
  ],
});

testViews((view) => 'isBorrowed' in assertActs(markVolumes(view)).action, {
  'an empty member proves no ownership of a bare claim': [fresh(unowned), true],
  "a claim with the cluster's label is owned": [fresh({ ownerUid: null }), false],
  'a claim that was created for a RaftCluster is owned without its label': [fresh({ isLabelled: false }), false],
});

const unprotected = { hasArgoCdProtection: false };

testRule(protectFromPruning, {
  'all marked volumes are protected from Argo CD in one action': [
    { changes: { 'db-1': { volume: unprotected }, 'db-2': { volume: unprotected } } },
    'ShieldVolumes data-db-1, data-db-2: Argo CD could prune the volumes',
  ],
  'an unmarked volume is not protected from Argo CD': [second({ ...unprotected, incarnation: null }), null],
  'a terminating volume is not protected from Argo CD': [second({ ...unprotected, isTerminating: true }), null],
});
