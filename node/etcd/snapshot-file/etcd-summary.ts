/** Summarizes an etcd snapshot with a read-only scan, which needs no free space or writable directory. */
import { stat } from 'node:fs/promises';
import type { SnapshotSummary } from '../../storage/snapshot-chain.ts';
import { decodeEtcdEvent } from './etcd-events.ts';
import { readHeader } from './etcd-header.ts';
import { decodeEtcdLease } from './etcd-leases.ts';
import { withEtcdSnapshot } from './etcd-snapshot.ts';
import { readUsers } from './etcd-users.ts';

/**
 * Reads everything that a restore reads, so that it rejects the same files.
 *
 * @returns a summary, in which the row count is the number of events and leases, and the hash is the file's trailing
 * SHA-256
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
