/** Creates the data directories of a new cluster from a snapshot, before any of its members runs. */
import type { BootstrapRecord, DataDirectory } from '../../data-directory/types.ts';

export type NewMember = { readonly name: string; readonly peerAddress: string };

/**
 * The new cluster's revisions continue above the snapshot's, so that clients cannot confuse the two clusters.
 *
 * @param file the absolute path of the snapshot, which must be accessible for every directory
 * @param cluster the ID of the new cluster, and the time of the restore
 * @param members the new members, whose data directories must be empty
 * @throws GrantConflict if a directory already holds a member
 * @throws SnapshotDamaged, NewerFormat
 */
export async function restoreDirectories<M extends NewMember>(
  file: string,
  cluster: Pick<BootstrapRecord, 'clusterId' | 'restoredAtMs'>,
  members: readonly { readonly member: M; readonly directory: DataDirectory }[],
  onRestored: (member: M) => void,
): Promise<void> {
  const record: BootstrapRecord = {
    ...cluster,
    founders: members.map(({ member, directory }, index) => ({
      id: index + 1,
      name: member.name,
      peerAddress: member.peerAddress,
      incarnation: directory.identity.incarnation,
    })),
    snapshotPath: file,
  };
  for (const [index, { member, directory }] of members.entries()) {
    await directory.acceptBootstrap(record, index + 1);
    onRestored(member);
  }
}
