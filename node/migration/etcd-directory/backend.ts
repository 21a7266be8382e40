/** Reads etcd's backend, the bbolt database that holds the state up to its consistent index. */
import { systemDisk } from '../../data-directory/system-disk.ts';
import type { Entry } from '../snapshot-file/bolt-pages.ts';
import { type BoltMeta, BoltReader, readMeta } from '../snapshot-file/bolt-reader.ts';
import { readCompacted } from '../snapshot-file/etcd-header.ts';
import { decodeEtcdLease } from '../snapshot-file/etcd-leases.ts';
import { decodeNumber, encodeNumber } from '../snapshot-file/etcd-number.ts';
import { entriesOf } from '../snapshot-file/etcd-users.ts';
import { EntryHash } from './entry-hash.ts';
import { ImportRefused, REPLACE_OR_RESTORE } from './import-refused.ts';
import { decodeMember, type EtcdMembership } from './members.ts';
import { ProtoFields } from './proto-fields.ts';

export type Alarm = { readonly memberId: string; readonly type: number };

export const AlarmType = { NoSpace: 1, Corrupt: 2 } as const;

/** The backend's metadata. It is not imported, but it determines how the WAL entries are applied. */
export type Backend = {
  readonly path: string;
  /** The index of the last entry that the backend contains. */
  readonly consistentIndex: number;
  /** That entry's term, or 0 before etcd 3.5. */
  readonly consistentTerm: number;
  /** For example, `3.6.0`. Empty until the cluster has agreed on a version. */
  readonly clusterVersion: string;
  readonly membership: EtcdMembership;
  readonly alarms: readonly Alarm[];
  /** The users that were created with `--no-password`. */
  readonly passwordlessUsers: readonly string[];
  /** The first few, as etcdctl shows them. */
  readonly negativeLeaseIds: readonly string[];
};

export type BackendDigest = { readonly sha256: Buffer; readonly sizeBytes: number; readonly history: History };

/** The revisions that a store can serve. */
export type History = { readonly compactedRevision: number; readonly revision: number };

const MAX_NAMED_LEASES = 10;
const DATA_BUCKETS = ['key', 'lease', 'auth', 'authUsers', 'authRoles'];

/** @throws ImportRefused if the file is not a complete bbolt database */
export async function withBuckets<T>(
  path: string,
  use: (buckets: BoltReader, meta: BoltMeta) => Promise<T>,
): Promise<T> {
  const file = await systemDisk.open(path, 'read');
  try {
    const meta = await readMeta(file);
    if (meta === null || (await file.size()) < meta.pageBytes * meta.pageCount) {
      throw new ImportRefused(`${path} is truncated or is not an etcd database. ${REPLACE_OR_RESTORE}`);
    }
    return await use(new BoltReader(file, meta), meta);
  } finally {
    await file.close();
  }
}

export function readBackend(path: string): Promise<Backend> {
  return withBuckets(path, async (buckets) => {
    const all = (bucket: string): Promise<Entry[]> => entriesOf(buckets.bucket(bucket));
    const setting = async (bucket: string, name: string): Promise<Buffer | undefined> =>
      (await all(bucket)).find(({ key }) => key.toString() === name)?.value;
    const index = await setting('meta', 'consistent_index');
    const term = await setting('meta', 'term');
    const negativeLeaseIds: string[] = [];
    for await (const page of buckets.bucket('lease')) {
      const ids = page.map((entry) => decodeEtcdLease(entry).id).filter((id) => id < 0n);
      negativeLeaseIds.push(...ids.slice(0, MAX_NAMED_LEASES - negativeLeaseIds.length).map((id) => id.toString(16)));
    }
    return {
      path,
      negativeLeaseIds,
      consistentIndex: index === undefined ? 0 : decodeNumber(index),
      consistentTerm: term === undefined ? 0 : decodeNumber(term),
      clusterVersion: (await setting('cluster', 'clusterVersion'))?.toString() ?? '',
      membership: {
        members: (await all('members')).map(({ key, value }) => decodeMember(key.toString(), value)),
        removedIds: (await all('members_removed')).map(({ key }) => key.toString()),
      },
      alarms: (await all('alarm'))
        .map(({ key }) => new ProtoFields(key))
        .map((alarm) => ({ memberId: alarm.id(1), type: alarm.number(2) })),
      passwordlessUsers: (await all('authUsers'))
        .filter(({ value }) => new ProtoFields(new ProtoFields(value).bytes(4)).number(1) === 1)
        .map(({ key }) => key.toString()),
    };
  });
}

/**
 * Hashes and measures the keys, leases and users. The result must not depend on the page layout: defragmentation
 * changes the layout, and two restores of one snapshot produce different layouts.
 */
export function digestBackend(path: string, signal: AbortSignal): Promise<BackendDigest> {
  return withBuckets(path, async (buckets) => {
    const compactedRevision = await readCompacted(buckets);
    const hash = new EntryHash(encodeNumber(compactedRevision));
    let revision = Math.max(1, compactedRevision);
    let sizeBytes = 0;
    for (const name of DATA_BUCKETS) {
      for await (const page of buckets.bucket(name)) {
        signal.throwIfAborted();
        if (name === 'key' && page.length > 0) revision = Math.max(revision, decodeNumber(page.at(-1)!.key));
        for (const { key, value } of page) {
          hash.add(name, key, value);
          sizeBytes += key.length + value.length;
        }
      }
    }
    return { sha256: hash.digest(), sizeBytes, history: { compactedRevision, revision } };
  });
}
