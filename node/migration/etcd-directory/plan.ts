/** Decides whether an etcd member's data may be imported, and which WAL entries to include. */
import type { LogPosition } from '../../data-directory/types.ts';
import type { Backend } from './backend.ts';
import { ImportRefused } from './import-refused.ts';
import { appliedMembership, applyConfChange, type EtcdMember } from './members.ts';
import { comparePositions } from './position.ts';
import type { Wal } from './wal.ts';

export type ImportPlan = {
  /** The last entry to import. etcd may have acknowledged writes beyond the commit index that the WAL records. */
  readonly position: LogPosition;
  readonly commitIndex: number;
  /** The voters of every configuration from `commitIndex` to `position`. */
  readonly voterSets: readonly (readonly string[])[];
  /** Undefined if the log ends before this member's addition, or has its removal. It then cannot be elected. */
  readonly self: EtcdMember | undefined;
  /** The other members of those configurations, including those that `--force-new-cluster` removes. */
  readonly peers: readonly EtcdMember[];
  /** The members of the new cluster, if this member's data is imported. */
  readonly members: readonly EtcdMember[];
  /** Whether `etcdutl snapshot restore` made the directory, and etcd has not run on it since. */
  readonly isRestored: boolean;
};

const NEWEST_MINOR_VERSION = 7;

/** @throws ImportRefused */
export function planImport(
  backend: Pick<Backend, 'consistentIndex' | 'consistentTerm' | 'clusterVersion' | 'membership'>,
  wal: Pick<Wal, 'memberId' | 'term' | 'commitIndex' | 'lastIndex' | 'lastTerm' | 'snapshot' | 'confChanges'>,
  forceNewCluster: boolean,
): ImportPlan {
  const [major = 0, minor = 0] = backend.clusterVersion.split('.').map(Number);
  if (major > 3 || minor > NEWEST_MINOR_VERSION) {
    throw new ImportRefused(
      `the data is from etcd ${major}.${minor}, and this version of Quorate reads up to 3.${NEWEST_MINOR_VERSION}. ` +
        'Upgrade Quorate',
    );
  }
  const { consistentIndex, consistentTerm } = backend;
  const commitIndex = Math.max(wal.commitIndex, consistentIndex);
  const ends = [
    { term: wal.lastTerm, index: wal.lastIndex },
    ...(wal.snapshot === null ? [] : [wal.snapshot]),
    // A follower can apply committed entries before it writes them. A term above the WAL's may predate a restore.
    ...(consistentTerm > wal.term ? [] : [{ term: consistentTerm, index: consistentIndex }]),
  ];
  const end = ends.sort(comparePositions).at(-1)!;
  const position = { term: end.term, index: Math.max(end.index, commitIndex) };
  const changes = wal.confChanges.filter(({ index }) => index > consistentIndex && index <= position.index);
  const logged = appliedMembership(backend.membership, consistentIndex, wal);
  // A WAL that ends before the database can lack membership changes, and make this member look like the only voter.
  const lacksChanges =
    Math.max(wal.lastIndex, wal.snapshot?.index ?? 0) < consistentIndex &&
    backend.membership.members.some(({ id }) => !logged.members.some((member) => member.id === id));
  const applied = lacksChanges ? backend.membership : logged;
  const memberships = [commitIndex, ...changes.map(({ index }) => index).filter((index) => index > commitIndex)].map(
    (last) => changes.filter(({ index }) => index <= last).reduce(applyConfChange, applied),
  );
  const configurations = memberships.map(({ members }) => members);
  const voterSets = configurations.map((members) => members.filter(({ isLearner }) => !isLearner).map(({ id }) => id));
  const self = configurations.flat().findLast(({ id }) => id === wal.memberId);
  const peers = [...new Map(configurations.flat().map((one) => [one.id, one])).values()].filter((one) => one !== self);
  const isRemoved = self === undefined && memberships[0]!.removedIds.includes(wal.memberId);
  if (forceNewCluster) {
    if (self === undefined && !isRemoved) {
      throw new ImportRefused(
        `member ${wal.memberId} never caught up with its cluster, so --force-new-cluster would serve incomplete ` +
          'data. Remove that flag, and start the other members too',
      );
    }
    const isSoleVoter = voterSets.flat().every((id) => id === wal.memberId);
    return {
      // Like etcd, discard the entries that a quorum may not have accepted.
      position: isSoleVoter ? position : { ...position, index: commitIndex },
      commitIndex,
      voterSets: [[wal.memberId]],
      self,
      peers,
      members: [{ id: wal.memberId, name: '', peerUrls: [], clientUrls: [], ...self, isLearner: false }],
      isRestored: false,
    };
  }
  if (isRemoved) {
    throw new ImportRefused(
      `member ${wal.memberId} is not in its cluster's member list, because it was removed. To join again, move its ` +
        'data directory and WAL elsewhere, and run "etcdctl member add". Only if that cluster no longer exists, start ' +
        "once with --force-new-cluster, which makes a separate cluster from this member's outdated data",
    );
  }
  // The importer must be a voter of the new cluster, so it disregards its own pending removal.
  const members = configurations.at(voterSets.findLastIndex((ids) => ids.includes(wal.memberId)))!;
  return {
    position,
    commitIndex,
    voterSets,
    self,
    peers,
    members: members.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    // A restore writes one entry per member and a snapshot at the last entry. The first election raises the term.
    isRestored: wal.term === 1 && wal.snapshot?.index === position.index && position.index === members.length,
  };
}
