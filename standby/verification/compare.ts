/**
 * Verifies that a standby cluster and its source cluster hold the same keys, with the same values, revisions, versions
 * and leases.
 */

import { KeysDigest } from '../../node/store/history/index.ts';
import type { KeyValue } from '../../node/store/types.ts';
import type { Standby } from '../clusters/cluster.ts';
import type { SourceConnection } from '../clusters/source.ts';
import { FollowError, HistoriesDiffer, SourceCompacted } from '../errors/error.ts';
import type { Session } from '../session/session.ts';
import { type KeyPair, keyPairs, quoted } from './key-pairs.ts';

/** Kubernetes compacts every five minutes, which can interrupt the comparison of a large store. */
const ATTEMPTS = 3;

/**
 * Compares at the source's current revision, while replication continues. Returns that revision.
 *
 * @throws HistoriesDiffer
 */
export async function compareLatest(session: Session, catchUp: () => Promise<number>): Promise<number> {
  for (let attempt = 1; attempt <= ATTEMPTS; attempt += 1) {
    const revision = await catchUp();
    try {
      await compareAt(session, revision);
      return revision;
    } catch (error) {
      if (!(error instanceof SourceCompacted)) throw error;
    }
  }
  throw new FollowError(
    'the source compacts its history faster than its keys can be compared: compact it less often, and try again',
  );
}

/** @throws HistoriesDiffer, SourceCompacted */
export function compareAt({ context, connection, signal }: Session, revision: number): Promise<void> {
  return compareKeys({ standby: context.standby, connection, signal }, revision, revision);
}

export type Clusters = {
  readonly standby: Standby;
  readonly connection: SourceConnection;
  readonly signal: AbortSignal;
};

/**
 * The two revisions differ if a failover has raised one of them.
 * @throws HistoriesDiffer, SourceCompacted
 */
export async function compareKeys(clusters: Clusters, revision: number, sourceRevision: number): Promise<void> {
  const { standby, connection, signal } = clusters;
  const digest = new KeysDigest();
  const options = { standbyRevision: revision, sourceRevision, withValues: true };
  const read = async (): Promise<void> => {
    for await (const pairs of keyPairs(standby, connection, options)) {
      signal.throwIfAborted();
      for (const pair of pairs) {
        const item = matching(pair, revision);
        const isLeaseDropped =
          item.lease !== 0n && pair.standby!.lease === null && (await mayLackLease(connection, item));
        digest.add(isLeaseDropped ? { ...item, lease: 0n } : item, item.value);
      }
    }
  };
  const [hash] = await Promise.all([standby.keysHash(revision), read()]);
  if (hash !== digest.sum) throw new HistoriesDiffer(`the values or leases of the keys differ at revision ${revision}`);
}

function matching({ key, standby, source }: KeyPair, revision: number): KeyValue {
  if (source !== null && standby?.modRevision === source.modRevision) return source;
  const what =
    source === null ? 'exists only on the standby' : standby === null ? 'exists only on the source' : 'differs';
  throw new HistoriesDiffer(`key ${quoted(key)} ${what} at revision ${revision}`);
}

/**
 * Whether it is acceptable that the standby's copy of this key has no lease. There are two such cases: negative lease
 * IDs are not replicated, and earlier releases dropped leases that had already ended.
 */
async function mayLackLease(connection: SourceConnection, { lease }: KeyValue): Promise<boolean> {
  return lease < 0n || (await connection.ttlSecondsOf(lease)) === null;
}
