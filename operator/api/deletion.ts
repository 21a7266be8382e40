/** The deletion state of a RaftCluster. A protected one keeps running, although the deletion cannot be undone. */

/** A RaftCluster with a parsed or unparsed spec. */
type Deletable = {
  readonly metadata: { readonly deletionTimestamp?: string };
  readonly spec: { readonly deletionProtection?: boolean };
};

/** Whether the RaftCluster and its members are being deleted. */
export function isLeaving({ metadata, spec }: Deletable): boolean {
  return metadata.deletionTimestamp !== undefined && spec.deletionProtection !== true;
}

/** Whether the RaftCluster was deleted and only deletion protection keeps it. */
export function isHeldBack({ metadata, spec }: Deletable): boolean {
  return metadata.deletionTimestamp !== undefined && spec.deletionProtection === true;
}

/** The permanent blocker in the plan of such a RaftCluster. */
export const heldBack =
  'the RaftCluster was deleted but has deletion protection: set spec.deletionProtection to false to finish the deletion';
