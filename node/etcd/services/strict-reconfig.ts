/**
 * etcd's `--strict-reconfig-check`: a membership change needs voters that have been connected for a while, so that an
 * unstable cluster is not changed. The leader's own quorum check (server/membership/membership-guard.ts) always applies.
 */

export type VoterView = {
  readonly voters: readonly number[];
  readonly self: number;
  /** How long this member has been connected to a peer, or null if it is not. */
  readonly connectedMs: (id: number) => number | null;
};

/** etcd's `HealthInterval`. */
const STABLE_MS = 5000;

/**
 * The voters that have been connected for `STABLE_MS` must be a quorum of the enlarged cluster. A single member may
 * always add a second.
 */
export function mayAdd(view: VoterView): boolean {
  return view.voters.length === 1 || isQuorum(stableVoters(view), view.voters.length + 1);
}

/** Learners and disconnected voters can always be removed. The store rejects the removal of the last voter. */
export function mayRemove(view: VoterView, id: number): boolean {
  const { voters, self, connectedMs } = view;
  if (!voters.includes(id) || voters.length === 1 || (id !== self && connectedMs(id) === null)) return true;
  return isQuorum(stableVoters(view) - 1, voters.length - 1);
}

function stableVoters({ voters, self, connectedMs }: VoterView): number {
  return voters.filter((id) => id === self || (connectedMs(id) ?? 0) >= STABLE_MS).length;
}

function isQuorum(count: number, voters: number): boolean {
  return count > voters / 2;
}
