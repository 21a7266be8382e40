/** Admission of proposals on the leader. A proposal is never dropped silently: every rejection has a reason. */
import { isBacklogged } from './apply-backlog.ts';
import type { Core, LeaderState } from './core.ts';
import { entrySizeBytes } from './entry-size.ts';
import { invariant } from './invariant.ts';
import { type Entry, EntryKind, type Proposed, type Refusal } from './types.ts';

/** Appends all of the proposals or none. */
export function propose(core: Core, data: readonly Uint8Array[]): Proposed {
  const { state: leader } = core;
  if (leader.role !== 'Leader') return refused('NotLeader');
  if (leader.transfer !== null) return refused('LeadershipTransfer');
  if (isBacklogged(core)) return refused('UnappliedLimit');
  invariant(data.length > 0, 'a proposal has no entries');
  const entries: Entry[] = [];
  let index = core.log.lastIndex;
  let sizeBytes = 0;
  for (const bytes of data) {
    invariant(bytes.length > 0, 'an empty proposal would look like the no-op entry of a new leader');
    index++;
    const entry = { term: core.term, index, kind: EntryKind.Normal, data: bytes };
    entries.push(entry);
    sizeBytes += entrySizeBytes(entry);
  }
  // With no uncommitted entries, accept any size. Otherwise a proposal above the limit could never succeed.
  const isOverLimit = leader.uncommittedBytes + sizeBytes > core.options.maxUncommittedBytes;
  if (leader.uncommittedBytes > 0 && isOverLimit) return refused('UncommittedLimit');
  return append(core, leader, entries);
}

/**
 * Appends a configuration change. Only one may be pending, and the leader must know that its configuration is the
 * latest. Otherwise a second change would be validated against a configuration that the first change is about to
 * replace.
 */
export function proposeConfiguration(core: Core, data: Uint8Array): Proposed {
  const { state: leader } = core;
  if (leader.role !== 'Leader') return refused('NotLeader');
  if (leader.transfer !== null) return refused('LeadershipTransfer');
  invariant(
    data.length > 0,
    'an empty Configuration entry leaves a joint configuration: the core proposes that itself',
  );
  if (!hasCommittedInTerm(core, leader)) return refused('NotCommittedInTerm');
  if (isConfigurationPending(core, leader)) return refused('ConfigurationPending');
  if (core.configuration.leaving !== null) return refused('JointConfiguration');
  return appendConfiguration(core, leader, data);
}

/**
 * Proposes leaving a joint configuration as soon as it is applied, on whichever member is the leader at that time
 * (section 4.3). Called in every Raft loop iteration, because the proposal may have to wait for a transfer to be
 * aborted or for the term's first commit.
 */
export function leaveJointIfDue(core: Core, leader: LeaderState): void {
  if (core.configuration.leaving === null || leader.transfer !== null) return;
  if (!hasCommittedInTerm(core, leader) || isConfigurationPending(core, leader)) return;
  appendConfiguration(core, leader, LEAVE_JOINT);
}

const LEAVE_JOINT = new Uint8Array(0);

/**
 * Whether this leader has committed an entry of its own term. Until then, it does not know the true commit index (paper
 * section 8; Ongaro's single-server membership bug of 2015).
 */
export function hasCommittedInTerm(core: Core, leader: LeaderState): boolean {
  return core.log.committed >= leader.firstIndex;
}

function isConfigurationPending(core: Core, leader: LeaderState): boolean {
  return leader.lastConfigurationIndex > core.configuredThrough;
}

/**
 * Appends a Configuration entry regardless of the uncommitted limit, because an overloaded cluster may need a
 * membership change.
 */
function appendConfiguration(core: Core, leader: LeaderState, data: Uint8Array): Proposed {
  const index = core.log.lastIndex + 1;
  leader.lastConfigurationIndex = index;
  return append(core, leader, [{ term: core.term, index, kind: EntryKind.Configuration, data }]);
}

function append(core: Core, leader: LeaderState, entries: readonly Entry[]): Proposed {
  const firstIndex = core.log.lastIndex + 1;
  core.log.append(entries);
  for (const entry of entries) leader.uncommittedBytes += entrySizeBytes(entry);
  return { accepted: true, term: core.term, firstIndex };
}

function refused(reason: Refusal): Proposed {
  return { accepted: false, reason };
}
