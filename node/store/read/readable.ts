/** Decides whether a revision can be read. */

import { StoreError } from '../commands/errors.ts';
import type { Applied } from '../engine/layout/meta.ts';

/** @throws StoreError with `compacted` or `future_revision` */
export function assertReadable(revision: number, applied: Pick<Applied, 'revision' | 'compactedRevision'>): void {
  const refusal = unreadable(revision, applied);
  if (refusal !== null) throw refusal;
}

/** Returns the reason why a revision cannot be read, or null if it can. The compacted revision itself is readable. */
export function unreadable(
  revision: number,
  applied: Pick<Applied, 'revision' | 'compactedRevision'>,
): StoreError | null {
  if (revision === 0) return null;
  if (revision > applied.revision) {
    return new StoreError(
      'future_revision',
      `revision ${revision} is not reached yet: the newest is ${applied.revision}`,
    );
  }
  if (revision < applied.compactedRevision) {
    const message = `revision ${revision} is compacted: the oldest that can be read is ${applied.compactedRevision}`;
    return new StoreError('compacted', message, applied.compactedRevision);
  }
  return null;
}
