/**
 * Decides whether the source cluster continues the standby's history, or was restored from a backup.
 *
 * Revisions, Raft terms and Raft indexes cannot rule out a restore: `etcdutl snapshot restore --bump-revision` raises
 * the revision, and the term and index of a restored cluster eventually pass their old values.
 */
import type { ApiFollowed } from '../../client/api/replication.ts';
import { type Continuity, continuity } from '../../node/store/cluster/index.ts';
import { keyAfter } from '../../node/store/keys/index.ts';
import { replicationOf } from '../clusters/cluster.ts';
import type { SourceConnection } from '../clusters/source.ts';
import { HistoriesDiffer } from '../errors/error.ts';
import type { Session } from '../session/session.ts';
import { type KeyPair, quoted } from './key-pairs.ts';

/**
 * Identifies the server process behind a connection, or returns null if that is impossible. A restore needs a restart,
 * so a server that is still the same process has not been restored.
 */
export async function processOf(connection: SourceConnection, clusterId: string): Promise<string | null> {
  const startTime = await connection.startTime();
  return startTime === null ? null : `${clusterId}@${startTime}`;
}

/**
 * Applies the rule of node/store/cluster/lineage.ts to revisions. etcd's API shows only one writer of the source's history, the
 * process that serves it, so the result after a restart is `Unknown`.
 */
export function sourceContinuity(standby: ApiFollowed, process: string | null, revision: number): Continuity {
  const marks = process === null ? [] : [{ index: revision, writer: process }];
  const lineage = { index: revision, completeAfter: revision, marks };
  return continuity(lineage, standby.revision, replicationOf(standby).source_process ?? null);
}

/**
 * The last evidence when the source has compacted the standby's revision, and the keys cannot be compared. A key that
 * exists only on the standby is then ambiguous: the source may have deleted it, or lost it in a restore.
 *
 * Looks for the standby's most recently written key on the source. If the source still has that write, it also had all
 * earlier writes. Any other difference then comes from a later delete or put on the source, not from a restore.
 */
export class NewestWrite {
  #revision = 0;
  /** A key that both clusters last wrote at `#revision`. */
  #sharedKey: Buffer | null = null;

  get revision(): number {
    return this.#revision;
  }

  add({ key, standby, source }: KeyPair): void {
    if (standby === null || standby.modRevision < this.#revision) return;
    if (standby.modRevision > this.#revision) this.#sharedKey = null;
    this.#revision = standby.modRevision;
    if (source?.modRevision === standby.modRevision) this.#sharedKey = key;
  }

  /**
   * Whether the source has the standby's newest write, or the standby is empty. Call this after adding all keys.
   * @throws HistoriesDiffer, SourceCompacted
   */
  async isOnSource({ connection, context, revision }: Session, sourceRevision: number): Promise<boolean> {
    const key = this.#sharedKey;
    if (key === null) return this.#revision === 0;
    const [own, { items }] = await Promise.all([
      context.standby.get(key, { revision }),
      connection.range({ from: key, to: keyAfter(key), revision: sourceRevision, limit: 1, keysOnly: false }),
    ]);
    // A restored source may have written the same key at the same revision again.
    if (own !== null && items[0]?.value.equals(own.valueBytes)) return true;
    throw new HistoriesDiffer(`key ${quoted(key)} differs at revision ${this.#revision}`);
  }
}
