/**
 * The rule of all controllers: a write to an existing object needs proof that the object belongs to the RaftCluster,
 * RaftBackup or RaftUser. A matching name is no proof. Claims have stricter rules, in procedures/volumes/. Pure.
 */
import { labels } from '../api/names.ts';
import { kind as clusterKindName } from '../api/types.ts';
import { userKindName } from '../api/user.ts';
import { controllerOf } from '../kube/controller-of.ts';
import type { ObjectMeta } from '../kube/types.ts';
import { ownerUidOf } from '../observe/cluster/ownership.ts';

/**
 * Whether the object names the wanted owner, or has the cluster's label and no controller, as after a restore.
 *
 * @param wanted the metadata that the operator would give the object
 * @param mayAdopt false if the label is not enough for this object
 */
export function isOurs(present: ObjectMeta, wanted: ObjectMeta, mayAdopt = true): boolean {
  if (ownerUidOf(present) === ownerUidOf(wanted)) return true;
  return mayAdopt && controllerOf(present) === undefined && hasClusterLabel(present, wanted);
}

/**
 * Like `isOurs`, for a RaftCluster's token, CAs and certificates. A missed renewal ends in an outage, so two more proofs
 * count: the label on a Secret that a tool such as Sealed Secrets controls, and the signature of the cluster's CA.
 */
export function isOurSecret(present: ObjectMeta, wanted: ObjectMeta, isIssuedForCluster: boolean): boolean {
  if (isOurs(present, wanted)) return true;
  const controller = controllerOf(present);
  if (hasClusterLabel(present, wanted)) return controller?.kind !== userKindName;
  return isIssuedForCluster && present.labels?.[labels.cluster] === undefined;
}

function hasClusterLabel(present: ObjectMeta, wanted: ObjectMeta): boolean {
  return present.labels?.[labels.cluster] === wanted.labels?.[labels.cluster];
}

/** An object without proof of ownership has the name that the operator needs. */
export class NameTaken extends Error {
  override readonly name = 'NameTaken';
  /** Whether Kubernetes is about to free the name. That is reported too, because a deletion can hang. */
  readonly isTemporary: boolean;

  /** @param defect what keeps the operator from using the object unchanged */
  constructor(kind: string, present: ObjectMeta, wanted: ObjectMeta, defect: string | null = null) {
    const owner = controllerOf(wanted) ?? { kind: clusterKindName, name: wanted.labels?.[labels.cluster] };
    const controller = controllerOf(present);
    const isLeftOver = controller?.kind === owner.kind && controller.name === owner.name;
    const advice = defect === null ? ': delete it if nothing uses it' : `, and ${defect}: correct it`;
    const problem = isLeftOver
      ? `still belongs to a deleted ${owner.kind}`
      : `exists but does not belong to this ${owner.kind}${advice}, or use another name for the ${owner.kind}`;
    super(`NameTaken: ${kind} ${present.name} ${problem}`);
    this.isTemporary = isLeftOver || present.deletionTimestamp !== undefined;
  }
}
