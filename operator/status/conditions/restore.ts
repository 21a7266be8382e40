/**
 * Whether a new cluster is waiting for an archive that cannot be restored, for example due to a wrong key or bucket.
 */
import { needsArchive } from '../../api/restore.ts';
import { wholeSentence } from '../../api/sentence.ts';
import type { Facts } from '../facts.ts';
import { type Finding, yes } from './finding.ts';

export function restoreFailed({ cluster: { spec }, previous, observed: { restorer } }: Facts): Finding | null {
  if (restorer?.kind !== 'Failed' || !needsArchive({ spec, status: previous })) return null;
  const { problem } = restorer;
  return yes(
    'RestoreFailed',
    `The archive cannot be restored, and the operator keeps retrying: ${wholeSentence(problem)}`,
  );
}
