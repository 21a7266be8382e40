/** Extracts the claim and StatefulSet fields that decisions depend on. */

import { hasCertificateArgument } from '../../api/client-certificates.ts';
import { annotations, argoCdProtection, labels, operatorName } from '../../api/names.ts';
import { quantityValue } from '../../api/quantity.ts';
import { readRestartRequest } from '../../api/restart-request.ts';
import { readSavedTemplate } from '../../api/saved-template.ts';
import type { RaftCluster } from '../../api/types.ts';
import { controllerOf } from '../../kube/controller-of.ts';
import type { PersistentVolumeClaim, StatefulSet, StorageClass } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import type { Disk, SetView, VolumeView } from '../types.ts';

/** `NotKnown`: the operator may not read StorageClasses. */
export type ClassObject = StorageClass | 'Absent' | 'NotKnown';

export function volumeView(
  claim: Stored<PersistentVolumeClaim>,
  cluster: RaftCluster,
  storageClass: ClassObject,
  disk: Disk,
): VolumeView {
  const { metadata, spec, status } = claim;
  const known = metadata.annotations ?? {};
  const isLabelled = metadata.labels?.[labels.cluster] === cluster.metadata.name;
  const presumedApplication = cluster.spec.bootstrap?.etcd === undefined ? operatorName : 'etcd';
  // A StatefulSet copies its selector to its claims, and charts select by one of these labels.
  const application = metadata.labels?.[labels.name] ?? metadata.labels?.['app'] ?? presumedApplication;
  const isOfOther = !isLabelled && application !== operatorName;
  const memberId = Number(known[annotations.memberId]);
  const capacity = status?.capacity?.['storage'];
  const resizePending = status?.conditions?.find(
    ({ type, status: holds }) => type === 'FileSystemResizePending' && holds === 'True',
  );
  const phase = status?.phase === 'Bound' || status?.phase === 'Lost' ? status.phase : 'Pending';
  const isMarked = known[annotations.incarnation] !== undefined;
  const isCopy = detectCopy(claim, cluster);
  const minRevision = Number(known[annotations.minRevision]);
  const hasSource = Boolean(spec?.volumeName || spec?.selector || spec?.dataSource || spec?.dataSourceRef);
  const className = spec?.storageClassName;
  return {
    name: metadata.name,
    uid: metadata.uid,
    resourceVersion: metadata.resourceVersion,
    ...(metadata.creationTimestamp !== undefined && { createdMs: Date.parse(metadata.creationTimestamp) }),
    phase,
    isLabelled,
    ...(isOfOther ? { otherApplication: application } : {}),
    ...(phase === 'Pending' && !isMarked && !hasSource ? { isBlank: true } : {}),
    ...(isMarked ? { isOriginal: known[annotations.claimUid] === metadata.uid } : {}),
    ...(isCopy !== null && { isCopy }),
    ...(Number.isSafeInteger(minRevision) ? { minRevision } : {}),
    ...(className ? { storageClass: { name: className, isMissing: storageClass === 'Absent' } } : {}),
    requestedBytes: quantityValue(spec?.resources?.requests?.['storage'] ?? '0') ?? 0,
    capacityBytes: capacity === undefined ? null : quantityValue(capacity),
    resizePendingSinceMs:
      resizePending?.lastTransitionTime === undefined ? null : Date.parse(resizePending.lastTransitionTime),
    // ControllerResizeInfeasible and NodeResizeInfeasible; before Kubernetes 1.31 these ended in Failed.
    hasGrowthFailed: /(?:Infeasible|Failed)$/.test(status?.allocatedResourceStatuses?.['storage'] ?? ''),
    // If the class cannot be read, assume that it allows expansion: the API server rejects an unsupported one.
    canExpand: storageClass === 'NotKnown' || (storageClass !== 'Absent' && storageClass.allowVolumeExpansion === true),
    isTerminating: metadata.deletionTimestamp !== undefined,
    isReleased: known[annotations.released] === 'true',
    hasArgoCdProtection: Object.keys(argoCdProtection).some((name) => name in known),
    disk,
    ...(spec?.volumeName ? { diskName: spec.volumeName } : {}),
    incarnation: known[annotations.incarnation] ?? null,
    clusterId: known[annotations.clusterId] ?? null,
    memberId: Number.isSafeInteger(memberId) ? memberId : null,
    home: known[annotations.home] ?? null,
    restoredFrom: known[annotations.restoredFrom] ?? null,
    // Operators before 0.3.0 annotated every claim with a matching name as their own.
    ownerUid: isOfOther ? null : (known[annotations.ownerUid] ?? null),
  };
}

/** Whether the annotations or the status show that the claim is a copy; null if neither knows the claim. */
function detectCopy({ metadata }: Stored<PersistentVolumeClaim>, cluster: RaftCluster): boolean | null {
  const known = metadata.annotations ?? {};
  const claimUid = known[annotations.claimUid];
  if (claimUid === 'copy') return true;
  if (claimUid === metadata.uid || cluster.status.originalClaims?.[metadata.name] === metadata.uid) return false;
  if (known[annotations.incarnation] === undefined) return null;
  // Early operators recorded only the RaftCluster's UID, which a restore changes too.
  return claimUid !== undefined || known[annotations.ownerUid] !== cluster.metadata.uid;
}

export function setView(set: Stored<StatefulSet>): SetView {
  const template = set.spec?.template.metadata?.annotations ?? {};
  const claim = set.spec?.volumeClaimTemplates?.[0];
  const claimOwnerUid = claim?.metadata?.annotations?.[annotations.ownerUid];
  const claimClass = claim?.spec?.storageClassName;
  const saved = readSavedTemplate(set.metadata.annotations);
  const templates = [set.spec?.template ?? {}, ...(saved === null ? [] : [saved.template])];
  return {
    uid: set.metadata.uid,
    resourceVersion: set.metadata.resourceVersion,
    replicas: set.spec?.replicas ?? 1,
    start: set.spec?.ordinals?.start ?? 0,
    templateHash: template[annotations.templateHash] ?? null,
    ...(saved === null ? {} : { proven: { hash: saved.hash, format: saved.format } }),
    restartedAt: readRestartRequest(set.spec?.template ?? {}),
    snapshot: template[annotations.snapshot] ?? null,
    isObserved: (set.status?.observedGeneration ?? 0) >= (set.metadata.generation ?? 0),
    ownerUid: controllerOf(set.metadata)?.uid ?? null,
    ...(template[annotations.requiresAuth] === 'true' ? { requiresAuth: true } : {}),
    ...(templates.every(hasCertificateArgument) && { requiresCertificates: true }),
    madeForUid: template[annotations.ownerUid] ?? claimOwnerUid ?? null,
    claimOwnerUid,
    ...(claimClass !== undefined && { claimClass }),
    isTerminating: set.metadata.deletionTimestamp !== undefined,
  };
}
