import type { BlockedAction } from '../../observe/types.ts';
import { type Changes, type Scene, testFinder, type VolumeChange } from '../testing/rule-cases.ts';
import { storageNotReady, storageReady } from './status.ts';

const GIB = 2 ** 30;
const every = (volume: VolumeChange): Changes => ({ 'db-0': { volume }, 'db-1': { volume }, 'db-2': { volume } });
const sized = (requested: number, capacity = requested) => ({
  requestedBytes: requested * GIB,
  capacityBytes: capacity * GIB,
});
type Storage = { readonly size?: string; readonly growTo?: string; readonly storageClassName?: string };
const scene = (changes: Changes, storage: Storage = {}, spec: { readonly replicas?: number } = {}): Scene => ({
  spec: { storage: { size: '1Gi', ...storage }, ...spec },
  changes,
});
const second = (volume: VolumeChange, storage: Storage = {}) => scene({ 'db-1': { volume } }, storage);
const blocked = (kind: string, cause: BlockedAction['cause'], base = scene({}, { size: '2Gi' })): Scene => ({
  ...base,
  observed: { blocked: [{ kind, cause, task: 'expand it', problem: 'denied', key: '', advice: null, attempts: 1 }] },
});
const automatic = {
  ...scene({}, { growTo: '4Gi' }),
  status: { volumeGrowth: { size: '2Gi', at: '2026-01-02T00:00:00Z' } },
};
const newMember = (volume: VolumeChange, size = '1Gi'): Scene => ({
  ...scene({ ...every(sized(2)), 'db-2': { isEmpty: true, volume } }, { size }),
  voters: 2,
});
const fast = { storageClassName: 'fast' };
const ofClass = (name: string) => ({ storageClass: { name, isMissing: false } });
const BOUND = 'True Bound: All volumes are bound and have the requested size.';
const MOVE = "To move to the spec's class, run: kubectl quorate replace db --other-storage-class -n apps";
const REFUSED =
  'False GrowthRefused: Could not expand it: denied. Allow the expansion, or set storage.size back to its previous value.';
const GROWING = 'False Growing: data-db-0, data-db-1 and data-db-2 are expanding to 2Gi.';

testFinder(storageReady, {
  'a lost PersistentVolume is reported': [
    second({ phase: 'Lost' }),
    'False VolumeLost: The PersistentVolume of data-db-1 no longer exists.',
  ],
  'a lost PersistentVolume is reported during hibernation': [
    scene({ 'db-1': { volume: { phase: 'Lost' } } }, {}, { replicas: 0 }),
    /^False VolumeLost/,
  ],
  'a surplus volume does not affect StorageReady': [scene({ 'db-3': { volume: { phase: 'Lost' } } }), BOUND],
  "a member's terminating volume is reported with advice": [
    second({ isTerminating: true }),
    /^False VolumeTerminating: .* when the pod stops\. .* delete pod db-1 to move its member/,
  ],
  'a terminating volume without a pod needs no advice': [
    scene({ 'db-1': { pod: null, volume: { isTerminating: true } } }),
    'False VolumeTerminating: data-db-1 is being deleted and will be removed when the pod stops.',
  ],
  'an unbound claim is reported': [
    second({ phase: 'Pending' }),
    'False VolumePending: data-db-1 is waiting for a PersistentVolume.',
  ],
  'a member without free space is reported': [
    scene({ 'db-1': { reports: { no_space: true } } }),
    'False NoSpace: db-1 has too little free space, so writes that grow the store are rejected: raise storage.size, or delete keys and compact (runbook QuorateNoSpace).',
  ],
  'a class that forbids expansion is no problem at the right size': [second({ canExpand: false }), BOUND],
  'a class that forbids a required expansion is reported': [
    second({ canExpand: false }, { size: '2Gi' }),
    'False CannotGrow: The storage class of data-db-1 does not allow expansion to 2Gi: set allowVolumeExpansion on the class, or revert storage.size.',
  ],
  "the spec's class is offered as an alternative to an expansion": [
    second({ canExpand: false }, { size: '2Gi', ...fast }),
    /^False CannotGrow: .* revert storage\.size\. To move to the spec's class, run: /,
  ],
  "a new member that cannot reach the others' size needs more capacity": [
    newMember({ ...sized(2, 1), hasGrowthFailed: true }),
    "False GrowthFailed: The storage cannot expand data-db-2 to 2Gi, the size of the members' volumes, and db-2 cannot join with less: free up storage capacity, or raise the quota.",
  ],
  "a new member that cannot reach the spec's size needs a lower size": [
    newMember({ ...sized(3, 1), hasGrowthFailed: true }, '3Gi'),
    'False GrowthFailed: The storage cannot expand data-db-2 to 3Gi: lower storage.size to a size above the current capacity.',
  ],
  "a new member that is expanding to the others' size is no failure": [newMember(sized(2, 1)), /^True Bound/],
  'a refused expansion is reported': [blocked('GrowVolume', 'Refused'), REFUSED],
  'an expansion without effect is reported': [blocked('GrowVolume', 'Ineffective'), REFUSED],
  'a transient error of an expansion is not a refusal': [blocked('GrowVolume', 'Failed'), GROWING],
  'another refused action is not a refused expansion': [blocked('DeletePod', 'Refused'), GROWING],
  'a refused automatic expansion keeps the storage ready': [
    blocked('GrowVolume', 'Refused', automatic),
    /^True GrowthHeldUp: .* set storage\.growTo back/,
  ],
  'a volume is expanding until it has the capacity': [
    second(sized(1, 0.5)),
    'False Growing: data-db-1 is expanding to 1Gi.',
  ],
  'a failed expansion that cannot be reverted keeps the storage ready': [
    second({ ...sized(2, 1), hasGrowthFailed: true }),
    'True GrowthHeldUp: Kubernetes keeps retrying the failed expansion of data-db-1: to cancel it, set storage.size slightly above the current capacity.',
  ],
  'volumes that are larger than the spec are reported': [
    scene(every(sized(2))),
    'True Bound: All volumes are bound and have 2Gi, which is more than storage.size (1Gi): volumes never shrink.',
  ],
  'one larger volume is not reported': [second(sized(2)), BOUND],
  "volumes of the spec's class are accepted": [scene(every(ofClass('fast')), fast), BOUND],
  'an empty class in the spec accepts any volume': [scene(every(ofClass('slow')), { storageClassName: '' }), BOUND],
  'a volume of another class is reported': [
    scene(every(ofClass('slow')), fast),
    `False OtherStorageClass: Volume data-db-0 has the StorageClass slow, not fast as in the spec. ${MOVE}`,
  ],
  'a single voter must scale up before it changes its class': [
    scene({}, fast, { replicas: 1 }),
    /the StorageClass "", not fast .* class, scale to three voters, and run: /,
  ],
  'a claim template of another class is reported': [
    { ...scene(every(ofClass('fast')), fast), set: { claimClass: 'slow' } },
    `False OtherStorageClass: StatefulSet db creates volumes of another StorageClass than fast. ${MOVE}`,
  ],
  'a claim template with a class differs from an empty class': [
    { ...scene({}, { storageClassName: '' }), set: { claimClass: 'slow' } },
    /another StorageClass than ""\. /,
  ],
  'a spec without a class accepts any claim template': [{ ...scene({}), set: { claimClass: 'slow' } }, BOUND],
});

testFinder(storageNotReady, {
  'a volume of another class does not make the cluster unready': [scene({}, fast), null],
});
