/** Tells what a deletion means to a RaftCluster: one that is protected lives on as before, though it can never be taken back. */

/** A RaftCluster, also one whose spec is read as it is stored. */
type Deletable = {
  readonly metadata: { readonly deletionTimestamp?: string };
  readonly spec: { readonly deletionProtection?: boolean };
};

/** Whether the RaftCluster goes, and its members with it. */
export function isLeaving({ metadata, spec }: Deletable): boolean {
  return metadata.deletionTimestamp !== undefined && spec.deletionProtection !== true;
}

/** Whether somebody has deleted the RaftCluster, and only its protection keeps it. */
export function isHeldBack({ metadata, spec }: Deletable): boolean {
  return metadata.deletionTimestamp !== undefined && spec.deletionProtection === true;
}

/** The one thing that the plan of such a RaftCluster always waits for. */
export const heldBack =
  'the RaftCluster was deleted but has deletion protection: set spec.deletionProtection to false to finish the deletion';
