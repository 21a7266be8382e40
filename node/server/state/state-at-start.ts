/**
 * Pure functions that compute a member's startup state from the log and the applied state, which may lag behind the
 * log.
 */

import type { RestoredLog } from '../../data-directory/types.ts';
import { NO_MEMBER, type RestoredState } from '../../raft/types.ts';
import { configurationOf } from '../../store/cluster/index.ts';
import type { Membership } from '../../store/types.ts';

export type StateAtStart = {
  readonly raft: RestoredState;
  /** The newest membership that this member has ever acknowledged, or null before its first snapshot. */
  readonly membership: Membership | null;
};

/** @param state the index and membership of the applied state, or null before the first snapshot */
export function stateAtStart(
  log: RestoredLog,
  state: { readonly appliedIndex: number; readonly membership: Membership } | null,
): StateAtStart {
  const { hardState, base, entries, configuration } = log;
  const membership = newerOf(configuration?.membership ?? null, state?.membership ?? null);
  const applied = state?.appliedIndex ?? 0;
  const mustReapplyThrough = Math.max(hardState.commit, configuration?.commit ?? 0, applied);
  return {
    membership,
    raft: {
      hardState: {
        // After a bootstrap or a snapshot installation, the stored term may be older than the term at which the log
        // starts (`base.term`).
        term: Math.max(hardState.term, base.term),
        vote: hardState.term >= base.term ? hardState.vote : NO_MEMBER,
        commit: mustReapplyThrough,
      },
      base,
      entries,
      configuration: membership === null ? { voters: [], leaving: null, learners: [] } : configurationOf(membership),
      configurationIndex: membership?.configIndex ?? 0,
      applied,
      mustReapplyThrough,
    },
  };
}

/** The newer of two memberships. An older membership must never come back into use after a restart. */
export function newerOf(a: Membership | null, b: Membership | null): Membership | null {
  if (a === null) return b;
  if (b === null) return a;
  return a.configIndex > b.configIndex ? a : b;
}
