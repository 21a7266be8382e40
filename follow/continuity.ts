/**
 * Proves that a source continued the standby's history, although it has compacted the revisions that would show it.
 * Without a proof, a key that only the standby has may be a write that the source lost in a restore.
 *
 * Revisions, Raft terms and Raft indexes prove nothing: `etcdutl snapshot restore --bump-revision` raises the revision,
 * and the term and index of a restored cluster grow back.
 */
import { HistoriesDiffer } from './error.ts';
import { type KeyPair, keyAfter, quoted } from './key-pairs.ts';
import type { Session } from './session.ts';
import type { SourceConnection } from './source.ts';

/**
 * Identifies the server process behind a connection, or returns null if that is impossible. A restore needs a restart,
 * so a process whose history was verified once never loses that history.
 */
export async function processOf(connection: SourceConnection, clusterId: string): Promise<string | null> {
  const startTime = await connection.startTime();
  return startTime === null ? null : `${clusterId}@${startTime}`;
}

/**
 * Looks for the standby's most recently written key on the source. If the source still has that write, it once had all
 * the earlier ones, so it has deleted or overwritten the standby's other keys itself.
 */
export class NewestWrite {
  #revision = 0;
  /** A key that both clusters last wrote at `#revision`. */
  #sharedKey: Buffer | null = null;

  add({ key, standby, source }: KeyPair): void {
    if (standby === null || standby.modRevision < this.#revision) return;
    if (standby.modRevision > this.#revision) this.#sharedKey = null;
    this.#revision = standby.modRevision;
    if (source?.modRevision === standby.modRevision) this.#sharedKey = key;
  }

  /**
   * Call it after adding all keys. True also if the standby has no keys to lose.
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
