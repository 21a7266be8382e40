/** Brings a cluster to where its source is, by a snapshot of that: its history since the last compaction is replayed. */
import type { BoltReader } from '../node/etcd/snapshot-file/bolt-reader.ts';
import { decodeEtcdEvent } from '../node/etcd/snapshot-file/etcd-events.ts';
import { readCompacted } from '../node/etcd/snapshot-file/etcd-header.ts';
import { decodeEtcdLease } from '../node/etcd/snapshot-file/etcd-leases.ts';
import type { EtcdSnapshot } from '../node/etcd/snapshot-file/etcd-snapshot.ts';
import { deletionOf } from '../node/store/rows/row-values.ts';
import type { KeyEvent, Replay } from '../node/store/types.ts';
import type { Follower } from './follower.ts';
import { withSnapshotOf } from './source-snapshot.ts';
import { usersIn } from './users.ts';
import { findVanished } from './vanished-keys.ts';

export type CopyOptions = {
  /** Whether the cluster begins to follow with this copy. */
  readonly isFirst: boolean;
  readonly onProgress: (text: string) => void;
  readonly signal: AbortSignal;
};

type Revision = { readonly revision: number; readonly events: readonly KeyEvent[] };

const LEASES_TOGETHER = 1000;

export async function copy(follower: Follower, options: CopyOptions): Promise<void> {
  const { onProgress, signal } = options;
  await withSnapshotOf(follower.source, follower.directory, onProgress, signal, (snapshot) =>
    play(follower, snapshot, options),
  );
}

async function play(follower: Follower, snapshot: EtcdSnapshot, options: CopyOptions): Promise<void> {
  const { buckets } = snapshot;
  const { cluster, sourceId } = follower;
  const compactedRevision = await readCompacted(buckets);
  let vanished: readonly Buffer[] = [];
  if (options.isFirst) {
    await cluster.followCluster({ source: sourceId, revision: 1, auth: await usersIn(snapshot) });
  } else if (follower.revision < compactedRevision) {
    vanished = await findVanished(cluster, follower.source, follower.revision, compactedRevision);
  }
  await playLeases(follower, buckets);
  const revisions = withDeleted(vanished, follower.revision + 1, revisionsAfter(follower.revision, buckets));
  await follower.replay(replaysOf(follower, revisions, compactedRevision, options.signal));
}

async function* replaysOf(
  follower: Follower,
  revisions: AsyncIterable<Revision>,
  compactedRevision: number,
  signal: AbortSignal,
): AsyncGenerator<Replay, void, undefined> {
  let previous = follower.revision;
  for await (const { revision, events } of revisions) {
    signal.throwIfAborted();
    yield { ...follower.nothingAt(revision, previous), compactedRevision, events };
    previous = revision;
  }
  // What was there at the end may all be compacted.
  if (compactedRevision > previous) yield { ...follower.nothingAt(compactedRevision, previous), compactedRevision };
}

async function playLeases(follower: Follower, buckets: BoltReader): Promise<void> {
  let leases: Replay['leases'][number][] = [];
  const play = async (): Promise<void> => {
    follower.leases.granted(leases.map(({ id }) => id));
    await follower.replay([{ ...follower.nothingAt(follower.revision), leases }]);
    leases = [];
  };
  for await (const page of buckets.bucket('lease')) {
    // Those that etcd has granted with negative ids cannot be here.
    for (const { id, ttlSeconds } of page.map(decodeEtcdLease)) if (id > 0n) leases.push({ id, ttlSeconds });
    if (leases.length >= LEASES_TOGETHER) await play();
  }
  if (leases.length > 0) await play();
}

/** The revisions that are left of the source's history, each whole. */
async function* revisionsAfter(after: number, buckets: BoltReader): AsyncGenerator<Revision, void, undefined> {
  let revision = after;
  let events: KeyEvent[] = [];
  for await (const page of buckets.bucket('key')) {
    for (const { kind, item } of page.map(decodeEtcdEvent)) {
      if (item.modRevision <= after) continue;
      if (item.modRevision > revision && revision > after) {
        yield { revision, events };
        events = [];
      }
      revision = item.modRevision;
      // `etcdutl snapshot restore --bump-revision` leaves an event without a key, which only says how far revisions have come.
      if (item.key.length > 0) events.push({ kind, item: { ...item, lease: item.lease > 0n ? item.lease : 0n } });
    }
  }
  if (revision > after) yield { revision, events };
}

/** Has some keys deleted in the first revision. None of them can be changed in it: there was a delete in between. */
async function* withDeleted(
  keys: readonly Buffer[],
  first: number,
  revisions: AsyncIterable<Revision>,
): AsyncGenerator<Revision, void, undefined> {
  let left = keys.map((key) => deletionOf(key, first));
  for await (const one of revisions) {
    if (left.length > 0 && one.revision > first) yield { revision: first, events: left };
    yield one.revision === first ? { revision: first, events: [...left, ...one.events] } : one;
    left = [];
  }
  if (left.length > 0) yield { revision: first, events: left };
}
