/**
 * Decides whether a fenced cluster has been replaced. The fence alone does not say so, because it also covers a
 * switchover that is unfinished and may be aborted. After the promotion, `quorate follow` therefore leaves one of two
 * notes in `FollowerStatus.sourceProcess`. A note outlives its fence, so each names the state for which it holds.
 */
import type { Replication } from '../../commands/replication-state.ts';

export type ReplicatedState = {
  readonly replication: Replication;
  readonly revision: number;
  readonly auth: { readonly revision: number };
};

/** The note that `successor` was promoted behind the fence of this attempt. */
export function replacementNote(successor: string, attempt: number): string {
  return `replaced:${successor}:${attempt}`;
}

/** The note that `successor` may also overwrite this data. Released commands compare it, so never reword it. */
export function failbackNote(successor: string, revision: number, authRevision: number): string {
  return `failback:${successor}:${revision}:${authRevision}`;
}

/** The ID of the cluster that has replaced this one, or null. */
export function successorOf(state: ReplicatedState): string | null {
  const { role, follower } = state.replication;
  if (role.state !== 'Fenced') return null;
  const isReplaced =
    follower.sourceProcess === replacementNote(role.source, role.attempt) ||
    follower.sourceProcess === failbackNote(role.source, state.revision, state.auth.revision);
  return isReplaced ? role.source : null;
}
