/** Decides whether an etcd member's data may be imported, and which WAL entries to include. */
import type { Backend } from './backend.ts';
import { ImportRefused } from './import-refused.ts';
import { applyConfChange, type EtcdMember } from './members.ts';
import type { Wal } from './wal.ts';

export type ImportPlan =
  /** Starts a single-member cluster from the backend and the entries through `lastIndex`. */
  | { readonly kind: 'Alone'; readonly lastIndex: number }
  /** `etcdutl snapshot restore` made the directory for one of these members, and the cluster never ran. */
  | { readonly kind: 'Restored'; readonly self: EtcdMember; readonly members: readonly EtcdMember[] };

const NEWEST_MINOR_VERSION = 7;

/** @throws ImportRefused */
export function planImport(
  backend: Pick<Backend, 'consistentIndex' | 'clusterVersion' | 'membership'>,
  wal: Pick<Wal, 'memberId' | 'term' | 'commitIndex' | 'lastIndex' | 'snapshotIndex' | 'confChanges'>,
  forceNewCluster: boolean,
): ImportPlan {
  const [major = 0, minor = 0] = backend.clusterVersion.split('.').map(Number);
  if (major > 3 || minor > NEWEST_MINOR_VERSION) {
    throw new ImportRefused(
      `the data is from etcd ${major}.${minor}, and this version of Quorate reads up to 3.${NEWEST_MINOR_VERSION}. ` +
        'Upgrade Quorate',
    );
  }
  const membersAt = (last: number): readonly EtcdMember[] =>
    wal.confChanges
      .filter(({ index }) => index > backend.consistentIndex && index <= last)
      .reduce(applyConfChange, backend.membership).members;
  const isAlone = (members: readonly EtcdMember[]): boolean => members.length === 1 && members[0]!.id === wal.memberId;
  const committed = Math.max(wal.commitIndex, backend.consistentIndex);
  const lastIndex = Math.max(wal.lastIndex, committed);
  const members = [membersAt(committed), membersAt(lastIndex)].find((found) => !isAlone(found));
  // In a single-member cluster, every synced entry is committed. Import all entries, because etcd may have acknowledged
  // writes beyond the commit index that the WAL records.
  if (members === undefined) return { kind: 'Alone', lastIndex };
  // Like etcd, discard the entries that a quorum may not have accepted.
  if (forceNewCluster) return { kind: 'Alone', lastIndex: committed };
  const self = members.find(({ id }) => id === wal.memberId);
  if (self === undefined) {
    throw new ImportRefused(
      `member ${wal.memberId} is not in its cluster's member list, so its data may be outdated. It was removed, or ` +
        '--wal-dir belongs to another member. To use the data anyway, start once with --force-new-cluster',
    );
  }
  // Detect a directory that etcd has not run on since `etcdutl snapshot restore`. The restore writes one entry per
  // member and a snapshot at the last entry. The first election would have raised the term above 1.
  if (wal.term === 1 && wal.snapshotIndex === lastIndex && lastIndex === members.length) {
    return { kind: 'Restored', self, members };
  }
  throw new ImportRefused(
    [
      `this is one of ${members.length} members of an etcd cluster (${members.map(describe).join(', ')}), and etcd ` +
        'and Quorate cannot run in one cluster. To migrate all members together:',
      '  1. Run etcd on this member again, and stop all clients that write.',
      '  2. Run "etcdctl snapshot save FILE" once, and stop etcd on all members.',
      '  3. On each member, move the data directory aside, and run "etcdutl snapshot restore FILE" with the ' +
        "member's --data-dir, --name, --initial-cluster and --initial-advertise-peer-urls.",
      '  4. Start Quorate on all members with their etcd flags.',
      "To make a single-member cluster from this member's data instead, start once with --force-new-cluster",
    ].join('\n'),
  );
}

function describe({ id, name }: EtcdMember): string {
  return name || id;
}
