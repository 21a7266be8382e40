/** Prepares the snapshots that clients request. Snapshots between members do not pass through here. */

import { allRows } from '../../data-directory/all-rows.ts';
import { RowChunks } from '../../data-directory/snapshot-source.ts';
import type { SnapshotSource } from '../../data-directory/types.ts';
import type { Dependency } from '../../store/cluster/index.ts';
import type { AuthState } from '../../store/commands/index.ts';
import { readReplication, redactRows } from '../../store/engine/index.ts';
import { assertAvailable } from '../errors/assert-available.ts';

/**
 * Replaces the signing key in the snapshot's chunks. Its `rows` are exported only to etcd's format, which has no key.
 *
 * @param largeValueRevision see `allRows`
 * @throws RequestError if the cluster refuses the snapshot, which is then closed
 */
export async function prepareBackup(
  source: SnapshotSource,
  largeValueRevision: number | undefined,
  auth: AuthState,
  dependency: Dependency,
): Promise<SnapshotSource> {
  const { id, header, rows } = source;
  try {
    // Read the snapshot and not the live store, because a standby can start or finish a copy at any time.
    assertAvailable({ replication: await readReplication(rows), revision: header.revision, auth }, dependency);
  } catch (error) {
    await source.close();
    throw error;
  }
  const chunks = new RowChunks(header, (first) => redactRows(allRows(rows, first, largeValueRevision)));
  return { id, header, rows, chunks: (from) => chunks.chunks(from), close: () => source.close() };
}
