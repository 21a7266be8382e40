/**
 * Pure functions that decide whether two members hold the same data. Equal logs do not prove it: members that were
 * restored from different snapshots, or that an etcd bug has corrupted, replicate without noticing.
 */
import type { History } from '../etcd-directory/backend.ts';

/** The revision after the log entry at `index`. */
type Applied = { readonly index: number; readonly revision: number };

export type DataSummary = {
  /** That of the database, without the entries that are only in the WAL. */
  readonly history: History;
  /** First that of the database. After a conversion, also this member's revisions at the other databases' indexes. */
  readonly applied: readonly Applied[];
  /** The results of `hashHistory`, by `nameOf` the history. */
  readonly hashes: Readonly<Record<string, string | null>>;
  /** Whether the last snapshot in the WAL is that of a restore. */
  readonly beginsWithRestore: boolean;
};

type Holder = { readonly data: DataSummary };
type Descendant = { readonly lineage: string };

/** `Unknown`: a member lags behind the other's compaction. */
export type Comparison = 'Same' | 'Different' | 'Unknown' | 'Pending';

/** Whether two lineages can be of one cluster. Restores of different snapshots have the same cluster ID. */
export function isRelated(a: Descendant, b: Descendant): boolean {
  return a.lineage === b.lineage || a.lineage.startsWith(`${b.lineage}-`) || b.lineage.startsWith(`${a.lineage}-`);
}

/** Whether log positions are comparable. A restore can have the ID of the cluster that it replaces, and a shorter log. */
export function sharesLog(a: Descendant & Partial<Holder>, b: Descendant & Partial<Holder>): boolean {
  return a.lineage === b.lineage || (isRelated(a, b) && [a, b].every(({ data }) => data?.beginsWithRestore));
}

/** The history that both databases have. Null if there is none. */
export function commonHistory({ data: a }: Holder, { data: b }: Holder): History | null {
  const compactedRevision = Math.max(a.history.compactedRevision, b.history.compactedRevision);
  const revision = Math.min(a.history.revision, b.history.revision);
  return compactedRevision <= revision ? { compactedRevision, revision } : null;
}

export const nameOf = ({ compactedRevision, revision }: History): string => `${compactedRevision}-${revision}`;

export function compareData(a: Holder, b: Holder): Comparison {
  if (a.data.applied.some((one) => b.data.applied.some((other) => !isConsistent(one, other)))) return 'Different';
  const history = commonHistory(a, b);
  if (history === null) return 'Unknown';
  const hashes = [a, b].map(({ data }) => data.hashes[nameOf(history)]);
  if (hashes.includes(undefined)) return 'Pending';
  if (hashes.includes(null)) return 'Unknown';
  return hashes[0] === hashes[1] ? 'Same' : 'Different';
}

/** The peers that may vote together with a member. One that agrees with both sides of a difference cannot settle it. */
export function agreeingPeers<Peer extends Holder>(self: Holder, peers: readonly Peer[]): Peer[] {
  const differing = peers.filter((peer) => compareData(self, peer) === 'Different');
  return peers.filter(
    (peer) => !differing.includes(peer) && differing.every((other) => compareData(peer, other) === 'Different'),
  );
}

/** A log entry raises the revision by at most one. A member whose history only lacks writes fails this test. */
function isConsistent(a: Applied, b: Applied): boolean {
  if (a.index > b.index) return isConsistent(b, a);
  return a.revision <= b.revision && b.revision - a.revision <= b.index - a.index;
}

/** Adds the revisions that a member's replay of its WAL had at the indexes of its peers' databases. */
export function withReplay(
  data: DataSummary,
  writeIndexes: readonly number[],
  lastIndex: number,
  peers: readonly Holder[],
): DataSummary {
  const own = data.applied[0]!;
  const added = peers
    .flatMap((peer) => peer.data.applied[0]?.index ?? [])
    .filter((index) => index > own.index && index <= lastIndex && !data.applied.some((one) => one.index === index))
    .map((index) => ({ index, revision: own.revision + writeIndexes.filter((write) => write <= index).length }));
  return { ...data, applied: [...data.applied, ...added] };
}
