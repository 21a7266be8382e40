/** Summarizes an etcd snapshot with a read-only scan, which needs no free space or writable directory. */
import { stat } from 'node:fs/promises';
import type { SnapshotSummary } from '../../data-directory/snapshot-format/snapshot-chain.ts';
import { decodeEtcdEvent } from './etcd-events.ts';
import { readHeader } from './etcd-header.ts';
import { decodeEtcdLease } from './etcd-leases.ts';
import { withEtcdSnapshot } from './etcd-snapshot.ts';
import { readUsers } from './etcd-users.ts';

/**
 * Reads everything that a restore reads, in order to reject the same files as a restore.
 *
 * @returns a summary. `rowCount` is the number of events and leases. `hash` is the SHA-256 at the end of the file.
 * @throws SnapshotDamaged
 */
export function summarizeEtcdSnapshot(path: string): Promise<SnapshotSummary> {
  return withEtcdSnapshot(path, async (snapshot) => {
    const { buckets, sha256 } = snapshot;
    let lastRevision = 0;
    let rowCount = 0;
    for await (const page of buckets.bucket('key')) {
      lastRevision = page.map(decodeEtcdEvent).at(-1)?.item.modRevision ?? lastRevision;
      rowCount += page.length;
    }
    for await (const page of buckets.bucket('lease')) rowCount += page.map(decodeEtcdLease).length;
    await readUsers(snapshot);
    const { header } = await readHeader(snapshot, lastRevision);
    return { header, rowCount, sizeBytes: (await stat(path)).size, hash: sha256.toString('hex') };
  });
}
