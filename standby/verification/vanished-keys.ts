/**
 * Finds keys that the source cluster has deleted, after compaction has removed the delete events. It compares the
 * source's keys with those of the standby cluster.
 */
import type { Standby } from '../clusters/cluster.ts';
import type { SourceConnection } from '../clusters/source.ts';
import { HistoriesDiffer } from '../errors/error.ts';
import { type KeyPair, keyPairs, quoted } from './key-pairs.ts';

/**
 * The standby's keys that the source deleted between the two revisions, including keys that it created again.
 *
 * @param onPair called with every key of either cluster
 * @throws HistoriesDiffer if the source has a write from before `standbyRevision` that the standby lacks
 */
export async function* vanishedKeys(
  standby: Pick<Standby, 'pages'>,
  source: Pick<SourceConnection, 'range'>,
  standbyRevision: number,
  sourceRevision: number,
  onPair: (pair: KeyPair) => void = () => {},
): AsyncGenerator<readonly Buffer[], void, undefined> {
  for await (const pairs of keyPairs(standby, source, { standbyRevision, sourceRevision, withValues: false })) {
    const vanished: Buffer[] = [];
    for (const pair of pairs) {
      const { key, standby: own, source: theirs } = pair;
      onPair(pair);
      if (theirs !== null && theirs.modRevision <= standbyRevision && theirs.modRevision !== own?.modRevision) {
        throw new HistoriesDiffer(
          `the source wrote key ${quoted(key)} at revision ${theirs.modRevision}, and the standby did not`,
        );
      }
      if (own !== null && own.createRevision !== theirs?.createRevision) vanished.push(key);
    }
    yield vanished;
  }
}
