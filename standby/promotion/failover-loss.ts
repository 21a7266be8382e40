/** Determines what a failover has left behind on the former source. */

import { REVISION_GAP } from '../../node/formats/revision-clock.ts';
import { HistoriesDiffer } from '../errors/error.ts';
import { type Clusters, compareKeys } from '../verification/compare.ts';

/** The promoted cluster has the keys of its source's `lastRevision`, which is null if it had no verified copy. */
export type Takeover = { readonly lastRevision: number | null; readonly isForced: boolean };

export type Loss =
  /** The former source continues the history that was replicated. */
  | { readonly kind: 'Counted'; readonly revisions: number }
  | { readonly kind: 'OtherHistory' }
  | { readonly kind: 'Unknown'; readonly why: string };

/**
 * A difference of revisions counts the missing writes only if both clusters had the same keys at the promotion.
 * @param revision the revision at which the former source is fenced
 */
export async function measureLoss(clusters: Clusters, takeover: Takeover, revision: number): Promise<Loss> {
  const { lastRevision, isForced } = takeover;
  if (lastRevision === null) return { kind: 'Unknown', why: 'this cluster was promoted without a verified copy' };
  if (revision < lastRevision) return { kind: 'OtherHistory' };
  try {
    await compareKeys(clusters, lastRevision + (isForced ? REVISION_GAP : 0), lastRevision);
    return { kind: 'Counted', revisions: revision - lastRevision };
  } catch (error) {
    if (error instanceof HistoriesDiffer) return { kind: 'OtherHistory' };
    // The source is fenced, so the failover has succeeded even if the comparison has not.
    const revisions = `it is at revision ${revision}, and this cluster took over at ${lastRevision}`;
    return { kind: 'Unknown', why: `${revisions}, but their keys could not be compared (${(error as Error).message})` };
  }
}

export function describeLoss(loss: Loss): string {
  switch (loss.kind) {
    case 'Counted':
      return `${loss.revisions} of its revisions are not in this cluster`;
    case 'OtherHistory':
      return 'It was restored or rolled back, and any writes that it accepted since then are not in this cluster';
    case 'Unknown':
      return `It may have writes that are not in this cluster: ${loss.why}`;
  }
}
