/** Opens the snapshots that clients request. Snapshots between members do not pass through here. */

import { RequestError } from '../../platform/runtime/request-error.ts';
import { allRows } from '../data-directory/all-rows.ts';
import { RowChunks } from '../data-directory/snapshot-source.ts';
import type { SnapshotSource } from '../data-directory/types.ts';
import { redactRows } from '../store/backup-redaction.ts';
import { readReplication } from '../store/layout/replication-rows.ts';
import { REFUSAL_PHRASES } from '../store/replication/refusal-phrases.ts';
import { isIncomplete } from '../store/replication/state.ts';
import type { Member } from './types.ts';

/**
 * Opens a snapshot for a backup. Fails on a standby cluster that has not finished copying its source, because a cluster
 * restored from that snapshot would accept writes on top of incomplete data. The check reads the snapshot and not the
 * live store, because the standby can start a new copy at any time.
 *
 * @throws RequestError
 */
export async function openBackupSnapshot(member: Pick<Member, 'openSnapshot'>): Promise<SnapshotSource> {
  const source = await member.openSnapshot();
  try {
    if (!isIncomplete(await readReplication(source.rows))) return source;
    throw new RequestError(
      'follower',
      `cannot take a snapshot: ${REFUSAL_PHRASES.IncompleteCopy} of its source. Wait until quorate status reports that it is in sync, or back up the source`,
    );
  } catch (error) {
    await source.close();
    throw error;
  }
}

/** Replaces the signing key in the snapshot's chunks. Its `rows` are exported only to etcd's format, which has no key. */
export function redactSnapshot(source: SnapshotSource): SnapshotSource {
  const { id, header, rows } = source;
  const chunks = new RowChunks(header, (first) => redactRows(allRows(rows, first)));
  return { id, header, rows, chunks: (from) => chunks.chunks(from), close: () => source.close() };
}
