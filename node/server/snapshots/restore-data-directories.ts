/** Makes the data folders of a new cluster from a snapshot, before any of its members runs. */
import type { BootstrapRecord, ClusterId, DataDirectory } from '../../storage/types.ts';

export type NewMember = { readonly name: string; readonly peerAddress: string };

/**
 * Makes the data folders of a new cluster that begins with a snapshot's content. Its revisions go on above the
 * snapshot's, so that no client takes one cluster for the other.
 *
 * @param file absolute path of the snapshot, on the disk of every folder
 * @param clusterId of the new cluster
 * @param members whose folders are empty
 * @throws GrantConflict when a folder holds a member already
 * @throws SnapshotDamaged, NewerFormat
 */
export async function restoreDirectories<M extends NewMember>(
  file: string,
  clusterId: ClusterId,
  members: readonly { readonly member: M; readonly directory: DataDirectory }[],
  onRestored: (member: M) => void,
): Promise<void> {
  const record: BootstrapRecord = {
    clusterId,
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
