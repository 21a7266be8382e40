/** Derives the identity and revision of a cluster that is bootstrapped from an etcd snapshot. */
import type { SnapshotHeader } from '../../data-directory/types.ts';
import { FROM_ETCD_FORMAT } from '../../formats/data-formats.ts';
import type { BoltReader } from './bolt-reader.ts';
import { decodeNumber } from './etcd-number.ts';
import type { EtcdSnapshot } from './etcd-snapshot.ts';

/** @param lastRevision the revision of etcd's last event, or 0 if it has none */
export async function readHeader(
  { buckets, sha256 }: EtcdSnapshot,
  lastRevision: number,
): Promise<{ readonly header: SnapshotHeader; readonly compactedRevision: number }> {
  const compactedRevision = await readCompacted(buckets);
  const header = {
    clusterId: sha256.toString('hex', 0, 8),
    format: FROM_ETCD_FORMAT,
    membership: { configIndex: 1, lastMemberId: 0, members: [], voters: [], leaving: null },
    index: 1,
    term: 1,
    // The last events may all have been compacted.
    revision: Math.max(1, lastRevision, compactedRevision),
  };
  return { header, compactedRevision };
}

/**
 * Reads the compacted revision. An unfinished compaction counts as done, because a member completes it at startup, as
 * etcd does.
 */
export async function readCompacted(buckets: BoltReader): Promise<number> {
  let compacted = 0;
  for await (const page of buckets.bucket('meta')) {
    for (const { key, value } of page) {
      if (/^(?:finished|scheduled)CompactRev$/.test(key.toString()))
        compacted = Math.max(compacted, decodeNumber(value));
    }
  }
  return compacted;
}
