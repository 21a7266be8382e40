/**
 * The deletion state of a RaftCluster. If a RaftCluster with deletion protection is deleted, its members keep running.
 * The object stays terminating, because Kubernetes cannot undo a deletion.
 */

/** A RaftCluster with a parsed or unparsed spec. */
type Deletable = {
  readonly metadata: { readonly deletionTimestamp?: string };
  readonly spec: { readonly deletionProtection?: boolean };
};

/** Whether the RaftCluster and its members are being deleted. */
export function isLeaving({ metadata, spec }: Deletable): boolean {
  return metadata.deletionTimestamp !== undefined && spec.deletionProtection !== true;
}

/** Whether the RaftCluster was deleted, but deletion protection blocks its removal. */
export function isHeldBack({ metadata, spec }: Deletable): boolean {
  return metadata.deletionTimestamp !== undefined && spec.deletionProtection === true;
}

/** The message in `status.plan.blockers` while deletion protection blocks a deletion. */
export const heldBack =
  'the RaftCluster was deleted but has deletion protection: set spec.deletionProtection to false to finish the deletion';
