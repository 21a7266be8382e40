/**
 * The approval of a failback is a note in a fenced cluster that its successor may overwrite its data. A switchover or
 * failover writes it after comparing the two clusters, because the successor soon compacts the evidence. The user can
 * also give it, with `--allow-recopy`. It is stored with the data that it covers, so a rollback removes both.
 *
 * The note uses the opaque field `source_process`, which members of all releases accept while they are fenced. It also
 * marks the cluster as replaced.
 */
import type { ApiFollowed } from '../../client/api/replication.ts';
import { failbackNote } from '../../node/store/cluster/index.ts';
import { type ClusterAdmin, replicationOf } from '../clusters/cluster.ts';
import type { SourceConnection } from '../clusters/source.ts';

export function isFailbackApproved(fenced: ApiFollowed): boolean {
  return replicationOf(fenced).source_process === noteFor(fenced);
}

/** The approval covers only the state `fenced`. @param epoch the cluster's current epoch */
export async function approveFailback(cluster: ClusterAdmin, fenced: ApiFollowed, epoch: number): Promise<void> {
  await cluster.changeReplication({ kind: 'TrustProcess', epoch, process: noteFor(fenced) });
}

type Comparison = {
  /** The connection over which the keys were compared. */
  readonly connection: SourceConnection;
  /** The former source's revision whose keys the successor has. */
  readonly revision: number;
  readonly successor: ClusterAdmin;
};

/** Approves the failback of a former source that has nothing beyond the compared keys and its successor's users. */
export async function approveIfReplicated(former: ClusterAdmin, compared: Comparison): Promise<void> {
  try {
    const [fenced, successor] = await Promise.all([former.followed(), compared.successor.followed()]);
    const { state, epoch } = replicationOf(fenced);
    if (state !== 'Fenced' || fenced.revision !== compared.revision || !hasUsersOf(fenced, successor)) return;
    // A rollback since the comparison would have broken this connection.
    await compared.connection.position();
    await approveFailback(former, fenced, epoch);
  } catch {
    // The promotion has succeeded. Without the approval, a failback compares the data or asks for consent.
  }
}

/** A cluster that never had users reports no hash, which leaves only the auth revision of the promotion as evidence. */
export function hasUsersOf(former: ApiFollowed, successor: ApiFollowed): boolean {
  if (former.auth_hash !== undefined && successor.auth_hash !== undefined)
    return former.auth_hash === successor.auth_hash;
  return former.auth_revision === (successor.replication?.promotion ?? successor).auth_revision;
}

function noteFor({ source, revision, auth_revision }: ApiFollowed): string {
  return failbackNote(source ?? '', revision, auth_revision);
}
