/** Finds the revision at a time. The leader only samples its clock, so the changes between two samples need a closer look. */
import type { Client } from '../../client/client.ts';
import type { KeyChange } from '../../client/keys/history.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { hasExactTime } from '../blame/times.ts';
import type { Scope } from '../key-sync/scope.ts';
import { printable } from '../terminal/printable.ts';

const MAX_LISTED = 20;

/** `hasEffect`: whether it matters to the rewind on which side of the time the change lies. */
export type MarkedChange = { readonly change: KeyChange; readonly hasEffect: boolean };

/** @throws UserError if the state of the keys at that time is not known */
export async function revisionOf(
  client: Client,
  time: Date,
  scope: Scope,
  mark: (changes: AsyncIterable<KeyChange>) => AsyncIterable<MarkedChange>,
): Promise<number> {
  const { revision, first_revision: first, latest_revision: latest } = await client.revisionAt(time);
  if (first !== undefined) {
    const why = "that time is ambiguous because the cluster's clock was set back";
    throw new UserError(
      `${why}; it occurred first at revision ${first} and last at ${revision}: specify a revision instead`,
    );
  }
  if (latest === revision) return revision;
  const changes = client.history(scope.key, { prefix: scope.isPrefix, minRevision: revision + 1, maxRevision: latest });
  return (await lastChangeBefore(time, mark(changes))) ?? revision;
}

/** @param changes newest first */
async function lastChangeBefore(time: Date, changes: AsyncIterable<MarkedChange>): Promise<number | null> {
  let undated: KeyChange[] = [];
  let omittedCount = 0;
  let before: number | null = null;
  for await (const { change, hasEffect } of changes) {
    const writtenMs = hasExactTime(change) ? Date.parse(change.time) : null;
    if (writtenMs === null) {
      if (!hasEffect) continue;
      if (undated.length < MAX_LISTED) undated.push(change);
      else omittedCount++;
    } else if (writtenMs > time.getTime()) {
      // All newer changes are later too.
      [undated, omittedCount] = [[], 0];
    } else {
      before = change.item.modRevision;
      break;
    }
  }
  if (undated.length === 0) return before;
  throw new UserError(
    [
      `cannot tell which of these changes preceded ${time.toISOString()}, because their exact times are not recorded:`,
      ...undated.map(({ type, item }) => `  revision ${item.modRevision}: ${type} ${printable(item.keyBytes)}`),
      ...(omittedCount === 0 ? [] : [`  and ${omittedCount} earlier changes: quorate blame lists them`]),
      'pass --to with the revision before the first change to undo',
    ].join('\n'),
  );
}
