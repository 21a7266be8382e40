/**
 * A leader withholds (does not apply) a committed Configuration entry until enough members have persisted a commit
 * index that covers it.
 *
 * A configuration takes effect when it is applied, and a removed member may then disappear permanently. Members that do
 * not know of the commit still use the old configuration, so they could wait forever for the removed member's vote. To
 * prevent that, every quorum of the next configuration must include a member that knows of the commit. That member
 * tells the others in its vote messages (election.ts). This matters, for example, when the leader of two voters removes
 * itself, or when four voters shrink to three just before their leader dies.
 */
import type { Core, LeaderState, Withheld } from './core.ts';
import type { Progress } from './progress.ts';
import { hasQuorum } from './quorum.ts';
import type { MemberId } from './types.ts';

/**
 * Whether this member withholds a committed configuration, because too few members may know of the commit.
 *
 * The member then behaves as if it had crashed and forgotten the commit: it applies nothing, does not persist the
 * commit index, and may campaign under the previous configuration. This is safe, because it cannot fall two
 * configurations behind: any later Configuration entry arrives with a commit index that covers the withheld one.
 */
export function isWithholding(core: Core): boolean {
  const { state, log } = core;
  if (state.role !== 'Leader') return (core.withheld?.index ?? 0) > log.applying;
  const configuration = log.lastCommittedConfiguration;
  if (configuration <= Math.max(log.applying, state.reportedCommit)) return false;
  return !isSafeToApply(core, configuration, informedMembers(core, state, configuration));
}

/** Whether every quorum of a committed but unapplied configuration includes a member that knows of the commit. */
function isSafeToApply(core: Core, configuration: number, informed: ReadonlySet<MemberId>): boolean {
  const next = core.options.configurationAfter(core.log.entryAt(configuration));
  return !hasQuorum(next, (voter) => !informed.has(voter));
}

function informedMembers(core: Core, leader: LeaderState, configuration: number): Set<MemberId> {
  const informed = new Set([core.id]);
  for (const [id, { knownCommit }] of leader.peers) if (knownCommit >= configuration) informed.add(id);
  return informed;
}

/** The configuration that a leader continues to withhold after it steps down. */
export function withheldAfter(core: Core, leader: LeaderState): Withheld | null {
  if (!isWithholding(core)) return null;
  const index = core.log.lastCommittedConfiguration;
  return { index, informed: informedMembers(core, leader, index) };
}

/** Records that a later leader reports `commit`. That leader is now responsible for the withheld configuration. */
export function recordLeaderCommit(core: Core, commit: number): void {
  if (core.withheld !== null && commit >= core.withheld.index) core.withheld = null;
}

/**
 * Records that another voter reports `commit`. This does not always end the withholding, because the configuration may
 * remove that very voter.
 */
export function recordVoterCommit(core: Core, member: MemberId, commit: number): void {
  const { withheld } = core;
  if (withheld === null || commit < withheld.index) return;
  withheld.informed.add(member);
  if (withheld.index <= core.log.applying || isSafeToApply(core, withheld.index, withheld.informed))
    core.withheld = null;
}

/** Whether a committed configuration is still unapplied and this follower has not yet been notified of the commit. */
export function isNoticeDue(core: Core, peer: Progress): boolean {
  const configuration = core.log.lastCommittedConfiguration;
  if (configuration <= core.log.applying || peer.notice !== null) return false;
  return peer.knownCommit < configuration && peer.match >= configuration;
}

export function acknowledgeNotice(peer: Progress, counter: number): void {
  if (peer.notice === null || counter < peer.notice.counter) return;
  peer.knownCommit = peer.notice.commit;
  peer.notice = null;
}
