/** Transfers leadership to another voter before the leader restarts or is removed. */

import { type ClusterView, type Instance, reportOfLeader } from '../../view/cluster-view.ts';
import { action, note, type Outcome } from '../rule.ts';

/** @param reason the reason why the leader must step down */
export function transferLeadership(view: ClusterView, leader: Instance, reason: string): Outcome {
  const successor = successorOf(view, leader);
  if (successor === null) return note(`${leader.name} is the leader, and no other voter can take over`);
  return action(
    { kind: 'TransferLeader', to: successor.member!.id, toName: successor.name },
    leader.name,
    `${reason}; leadership is transferred to ${successor.name} first`,
  );
}

/**
 * Chooses a healthy voter as the next leader. It prefers a voter that is not being removed and has an up-to-date pod,
 * so that leadership moves only once. Among those, it picks the one with the longest log, and then the nearest. A
 * distant leader would stay after a rollout, because members take a transfer for an administrator's choice.
 */
function successorOf(view: ClusterView, leader: Instance): Instance | null {
  const peers = reportOfLeader(leader)?.peers ?? [];
  const matchOf = ({ member }: Instance): number => peers.find(({ id }) => id === member?.id)?.match ?? 0;
  const roundTripMsTo = ({ member }: Instance): number =>
    peers.find(({ id }) => id === member?.id)?.round_trip_ms ?? Number.MAX_VALUE;
  const score = (instance: Instance): number =>
    (instance.isWanted ? 4 : 0) + (instance.isOutdated ? 0 : 2) + (instance.pod?.node?.isCordoned === true ? 0 : 1);
  const candidates = view.instances.filter(
    (instance) =>
      instance.isHealthy &&
      instance.member?.role === 'Voter' &&
      instance.name !== leader.name &&
      instance.pod?.deletionDueMs === null,
  );
  candidates.sort((a, b) => score(b) - score(a) || matchOf(b) - matchOf(a) || roundTripMsTo(a) - roundTripMsTo(b));
  return candidates[0] ?? null;
}
