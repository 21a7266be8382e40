/**
 * Handles members whose data differs (the CORRUPT alarm). Bad data must not spread, and evidence of the cause must be
 * preserved. New members copy their data from the leader, so the leader's data must match the majority's. If no
 * majority agrees, no member joins or leaves.
 *
 * The operator does not replace a divergent member until the user deletes its volume. Until then the member counts as
 * unhealthy, so removals, restarts and leadership transfers do not rely on it.
 */
import type { RaftClusterStatus } from '../../api/types.ts';
import type { Comparison } from '../../observe/types.ts';
import { type ClusterView, type ConfiguredView, isoTime, reportOfLeader } from '../../view/cluster-view.ts';
import { transferLeadership } from '../membership/transfer-leadership.ts';
import { note, type Outcome, type Rule, record, SOON_MS, skip, wait } from '../rule.ts';

type Differs = Extract<Comparison, { kind: 'Differs' }>;

export const handleDataMismatch: Rule<ConfiguredView> = (view) => {
  const { comparison } = view.observed;
  switch (comparison.kind) {
    case 'Unknown':
      return skip;
    case 'Equal':
      return view.status.dataMismatch === undefined ? skip : over(view);
    case 'Differs':
      return isRecorded(view.status, comparison)
        ? keepFromSpreading(view, comparison)
        : recordMismatch(view, comparison);
  }
};

function recordMismatch(view: ClusterView, { members, isDecided }: Differs): Outcome {
  const dataMismatch = { members: [...members], isDecided, since: isoTime(view.nowMs) };
  const message = isDecided
    ? `The data of ${members.join(', ')} differs from the majority's: writes are rejected until this is fixed`
    : "The members' data differs, and no majority agrees: writes are rejected until this is fixed";
  return record({ dataMismatch }, 'Warning', 'DataDiffers', message, members[0] ?? view.cluster.metadata.name);
}

function over({ cluster }: ClusterView): Outcome {
  const message = 'No member has a CORRUPT alarm anymore: writes resume';
  return record({ dataMismatch: undefined }, 'Normal', 'DataConsistent', message, cluster.metadata.name);
}

function keepFromSpreading(view: ClusterView, { members, isDecided }: Differs): Outcome {
  const { leader } = view;
  if (!isDecided) {
    return wait("the members' data differs, and no majority agrees", [
      'determine which member has the correct data, then disarm the CORRUPT alarm (runbook QuorateCorrupt)',
    ]);
  }
  const why = `the data of ${members.join(', ')} differs from the majority's`;
  if (leader === null || reportOfLeader(leader) === null)
    return wait(why, ['no member can join until the leader responds'], { requeueAfterMs: SOON_MS });
  if (leader.differs) {
    const outcome = transferLeadership(
      view,
      leader,
      "the leader's data differs from the majority's, and new members copy their data from the leader",
    );
    if (outcome.kind !== 'Note') return outcome;
    return wait(why, [
      ...outcome.blockers,
      'no member can join until the leader changes or the CORRUPT alarm is disarmed',
    ]);
  }
  return note(
    `${why}: to replace a member, delete its PersistentVolumeClaim and its pod (runbook QuorateCorrupt)`,
    null,
  );
}

function isRecorded({ dataMismatch: noted }: RaftClusterStatus, { members, isDecided }: Differs): boolean {
  return (
    noted !== undefined &&
    noted.isDecided === isDecided &&
    noted.members.length === members.length &&
    noted.members.every((name) => members.includes(name))
  );
}
