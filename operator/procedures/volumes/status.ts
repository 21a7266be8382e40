/** The StorageReady condition, and how the volumes affect Ready and Degraded. */

import { isLeaving } from '../../api/deletion.ts';
import { bytesText, quantityValue } from '../../api/quantity.ts';
import { listed, verb, wholeSentence } from '../../api/sentence.ts';
import type { RaftCluster } from '../../api/types.ts';
import type { ObservedInstance } from '../../observe/types.ts';
import { deletedClaimAdvice, endangeredData } from '../../view/last-copy.ts';
import { storageClassProblem } from '../../view/pod-diagnosis.ts';
import { blockerText } from '../../view/refused-writes.ts';
import type { Facts } from '../facts.ts';
import { type Finder, type Finding, falseOf, no, unknown, yes } from '../finding.ts';
import { mayReuseRevisions } from './restored-volumes.ts';
import { hasOtherClass, listSetsWithOtherClass } from './storage-class.ts';
import { growthOf, isTooSmallToJoin, wantedSize, wantedSizeIn } from './volume-size.ts';

export const storageReady: Finder = ({ view, cluster, observed, wantedInstances }) => {
  const size = wantedSize(cluster);
  const wanted = quantityValue(size) ?? 0;
  const field = size === cluster.spec.storage.size ? 'storage.size' : 'storage.growTo';
  const instances = cluster.spec.replicas === 0 ? observed.instances : wantedInstances;
  const volumesWhere = (holds: (volume: NonNullable<ObservedInstance['volume']>) => boolean): readonly string[] =>
    instances.flatMap(({ volume }) => (volume !== null && holds(volume) ? [volume.name] : []));

  const lost = volumesWhere(({ phase }) => phase === 'Lost');
  if (lost.length > 0) {
    return no('VolumeLost', `The PersistentVolume of ${listed(lost)} no longer exists.`);
  }
  const going = volumesWhere(({ isTerminating }) => isTerminating);
  if (going.length > 0) {
    const advice = deletedClaimAdvice(view);
    const found = `${listed(going)} ${verb(going, 'is', 'are')} being deleted and will be removed when the pod stops.`;
    return no('VolumeTerminating', advice === null ? found : `${found} ${wholeSentence(advice)}`);
  }
  const pending = volumesWhere(({ phase }) => phase === 'Pending');
  if (pending.length > 0) {
    const [cause] = instances.flatMap(({ volume }) => storageClassProblem(volume) ?? []);
    const waiting = `${listed(pending)} ${verb(pending, 'is', 'are')} waiting for a PersistentVolume.`;
    return no('VolumePending', cause === undefined ? waiting : `${waiting} ${wholeSentence(cause)}`);
  }
  const full = instances.filter(({ report }) => report?.kind === 'Responded' && report.status.no_space === true);
  if (full.length > 0) {
    const names = full.map(({ name }) => name);
    return no(
      'NoSpace',
      `${listed(names)} ${verb(names, 'has', 'have')} too little free space, so writes that grow the store are ` +
        'rejected: raise storage.size, or delete keys and compact (runbook QuorateNoSpace).',
    );
  }
  const stuck = volumesWhere(({ canExpand, requestedBytes }) => !canExpand && requestedBytes < wanted);
  const other = instances.find(({ volume }) => volume !== null && hasOtherClass(cluster, volume))?.volume ?? null;
  if (stuck.length > 0) {
    const alternative = other === null ? '' : ` ${adviseMove(cluster)}`;
    return no(
      'CannotGrow',
      `The storage class of ${listed(stuck)} does not allow expansion to ${size}: set allowVolumeExpansion on ` +
        `the class, or revert ${field}.${alternative}`,
    );
  }
  const newMember = view.instances.find(
    (instance) =>
      instance.isWanted &&
      !instance.isMember &&
      instance.volume?.hasGrowthFailed === true &&
      isTooSmallToJoin(view, instance),
  );
  // A new member's volume must be as large as those of the existing members, so lowering the size in the spec would not
  // help.
  if (newMember !== undefined && wantedSizeIn(view, newMember) !== size) {
    return no(
      'GrowthFailed',
      `The storage cannot expand ${newMember.volume!.name} to ${wantedSizeIn(view, newMember)}, the size of the ` +
        `members' volumes, and ${newMember.name} cannot join with less: free up storage capacity, or raise the ` +
        'quota.',
    );
  }
  const failed = volumesWhere(({ hasGrowthFailed, capacityBytes }) => hasGrowthFailed && (capacityBytes ?? 0) < wanted);
  if (failed.length > 0) {
    return no(
      'GrowthFailed',
      `The storage cannot expand ${listed(failed)} to ${size}: lower ${field} to a size above the current capacity.`,
    );
  }
  const smallerThan = (bytes: number): readonly string[] =>
    volumesWhere(({ requestedBytes, capacityBytes }) => Math.min(requestedBytes, capacityBytes ?? 0) < bytes);
  const isBelowSpec = smallerThan(quantityValue(cluster.spec.storage.size) ?? 0).length > 0;
  const refused = observed.blocked.find(
    ({ kind, cause }) => kind === 'GrowVolume' && (cause === 'Refused' || cause === 'Ineffective'),
  );
  if (refused !== undefined) {
    const message = `${wholeSentence(blockerText(refused))} Allow the expansion, or set ${field} back to its previous value.`;
    return isBelowSpec ? no('GrowthRefused', message) : yes('GrowthHeldUp', message);
  }
  const small = smallerThan(wanted);
  if (small.length > 0) {
    const message = `${listed(small)} ${verb(small, 'is', 'are')} expanding to ${size}.`;
    // The condition stays True during an automatic expansion, which can take hours in a cloud and blocks nothing.
    return isBelowSpec ? no('Growing', message) : yes('Growing', message);
  }
  if (instances.every(({ volume }) => volume === null)) return unknown('NoVolumes', 'There are no volumes yet.');
  const wantedClass = cluster.spec.storage.storageClassName;
  // With an empty class, users bind their own volumes, which may have any class. That must not raise an alert.
  if (other !== null && wantedClass !== '') {
    const found = `Volume ${other.name} has the StorageClass ${other.storageClass?.name ?? '""'}`;
    return no('OtherStorageClass', `${found}, not ${wantedClass} as in the spec. ${adviseMove(cluster)}`);
  }
  const [outdatedSet] = listSetsWithOtherClass(view);
  if (outdatedSet !== undefined) {
    const found = `StatefulSet ${outdatedSet} creates volumes of another StorageClass than ${wantedClass || '""'}`;
    return no('OtherStorageClass', `${found}. ${adviseMove(cluster)}`);
  }
  const growth = growthOf(view);
  if (growth.kind === 'HeldUp') return yes('GrowthHeldUp', `All volumes are bound, but ${growth.why}.`);
  // Kubernetes rejects a request that does not exceed the capacity, so the operator cannot revert such an expansion.
  const retried = volumesWhere(({ hasGrowthFailed }) => hasGrowthFailed);
  if (retried.length > 0) {
    const advice = 'to cancel it, set storage.size slightly above the current capacity';
    return yes('GrowthHeldUp', `Kubernetes keeps retrying the failed expansion of ${listed(retried)}: ${advice}.`);
  }
  const leastBytes = Math.min(...instances.flatMap(({ volume }) => volume?.requestedBytes ?? []));
  const surplus = `${bytesText(leastBytes)}, which is more than ${field} (${size}): volumes never shrink`;
  return yes('Bound', `All volumes are bound and have ${leastBytes > wanted ? surplus : 'the requested size'}.`);
};

/** With fewer than three voters, a replacement loses quorum or the only copy of the data. */
function adviseMove({ metadata: { namespace, name }, spec }: RaftCluster): string {
  const first = spec.replicas < 3 ? 'scale to three voters, and ' : '';
  const command = `kubectl quorate replace ${name} --other-storage-class -n ${namespace}`;
  return `To move to the spec's class, ${first}run: ${command}`;
}

export function revisionPending({ view }: Facts): Finding | null {
  if (!mayReuseRevisions(view)) return null;
  const message =
    'The volumes were restored from copies, and the cluster reuses revisions until the operator has raised them.';
  return no('RaisingRevision', message);
}

/** A cluster on another StorageClass serves normally, and must not fail the deployments that wait for Ready. */
export function storageNotReady(facts: Facts): Finding | null {
  const finding = storageReady(facts);
  return finding.reason === 'OtherStorageClass' ? null : falseOf(finding);
}

export function lastCopy({ view, cluster }: Facts): Finding | null {
  const danger = isLeaving(cluster) ? null : endangeredData(view);
  return danger === null ? null : yes('VolumeTerminating', wholeSentence(danger));
}
