/**
 * Records the source cluster of a standby, and later the switchover. A separate pod runs `quorate follow` to replicate
 * the source, and the members report its progress. That pod can end between the promotion and marking the source as
 * replaced, so a Job repeats the last step. After a failover, the pod stays until it has fenced the source. After that,
 * `spec.bootstrap.follow` has no effect.
 */
import type { SourceToFollow } from '../../api/follow.ts';
import { follower, sourceMarker } from '../../api/names.ts';
import type { ConfiguredView } from '../../view/cluster-view.ts';
import { externalBlocker, note, type Outcome, type Rule, record, skip } from '../rule.ts';

/** The polling interval. Members send no event when their replication state changes. */
const LATER_MS = 5_000;

/** Allows for several of the kubelet's restart delays, which grow to five minutes. */
const MARK_WITHIN_MS = 15 * 60_000;

export const follow: Rule<ConfiguredView> = (view) => {
  const { cluster, spec, status, leader, observed } = view;
  const ending = endMarking(view) ?? endFencing(view);
  if (ending !== null) return ending;
  const reported = leader?.reported ?? null;
  if (reported === null) return skip;
  const { name } = cluster.metadata;
  const asked = spec.bootstrap?.follow ?? null;
  const { following: clusterID, revision = 1 } = reported;
  const known = status.follow;
  if (clusterID !== undefined) {
    if (asked === null || known?.state === 'TakenOver')
      return externalBlocker(`the cluster follows cluster ${clusterID}, and rejects writes until it is promoted`);
    if (known?.clusterID !== clusterID) {
      const message = `The cluster follows cluster ${clusterID}, and rejects writes until it is promoted`;
      return record({ follow: { clusterID, state: 'Following' } }, 'Normal', 'Following', message, name);
    }
    return externalBlocker(stateOf(asked.mode, clusterID, name), LATER_MS);
  }
  // The leader reports no source cluster, which normally means that the switchover is complete. Revision 1 is the
  // exception: that leader was just elected and has not applied the previous leader's entries yet.
  if (known?.state === 'Following' && revision > 1) {
    const message = `The cluster has taken over from cluster ${known.clusterID}, and accepts writes`;
    // Only this mode always fences the source, and a failover may have lost it for good.
    const marks = asked?.mode === 'Switch' && observed.isSourceMarked !== undefined;
    const marking = marks && { markSourceBy: new Date(observed.nowMs + MARK_WITHIN_MS).toISOString() };
    const fencing = asked !== null && reported.replication?.promotion?.forced === true && { awaitsFence: true };
    return record(
      { follow: { ...known, state: 'TakenOver', ...marking, ...fencing } },
      'Normal',
      'TakenOver',
      message,
      name,
    );
  }
  if (asked === null && reported.replication?.state === 'AwaitingSource') {
    return externalBlocker(
      'the cluster was bootstrapped as a standby and rejects writes: restore spec.bootstrap.follow, or recreate the cluster',
    );
  }
  if (asked === null || known !== undefined) return skip;
  if (revision > 1) {
    return externalBlocker(
      'the cluster has its own keys, and only an empty cluster can become a standby: remove spec.bootstrap to keep them',
    );
  }
  return note(`the cluster does not follow ${asked.endpoints.join(', ')} yet${logOf(name)}`, LATER_MS);
};

/** Null unless the Job has succeeded or must be given up. No other rule waits for it. */
function endMarking({ cluster, spec, status, observed }: ConfiguredView): Outcome | null {
  if (status.follow?.markSourceBy === undefined) return null;
  const { name } = cluster.metadata;
  const { markSourceBy, ...follow } = status.follow;
  if (observed.isSourceMarked === true) {
    const message = `The switchover from cluster ${follow.clusterID} has no remaining steps`;
    return record({ follow }, 'Normal', 'SwitchoverFinished', message, name);
  }
  const hasSource = spec.bootstrap?.follow !== undefined;
  if (hasSource && observed.nowMs < Date.parse(markSourceBy)) return null;
  const message =
    `Job ${sourceMarker(name)} did not succeed before ${hasSource ? 'its deadline' : 'spec.bootstrap was removed'}. ` +
    `If cluster ${follow.clusterID} is a Quorate cluster that still exists, it may serve outdated reads: ` +
    'run quorate follow SOURCE --finish-switchover against this cluster';
  return record({ follow }, 'Warning', 'SourceNotMarked', message, name);
}

/** Null while the follower may still fence the source of a failover. No other rule waits for it. */
function endFencing({ cluster, spec, status, leader, observed }: ConfiguredView): Outcome | null {
  if (status.follow?.awaitsFence !== true) return null;
  const { name } = cluster.metadata;
  const { awaitsFence: _, ...follow } = status.follow;
  const warn = (why: string): Outcome => {
    const advice = `If cluster ${follow.clusterID} must not accept writes, run quorate follow SOURCE --failover against this cluster`;
    return record({ follow }, 'Warning', 'SourceNotFenced', `${why}. ${advice}`, name);
  };
  if (spec.bootstrap?.follow === undefined)
    return warn('spec.bootstrap was removed before the follower had fenced the source');
  if (leader?.reported?.revision === undefined) return null;
  const { promotion, state, active_at: promotedAt = '' } = leader.reported.replication ?? {};
  if (state !== 'Promoted' || promotion?.forced !== true) {
    const message = 'The follower is removed, because the role of this cluster has changed since the failover';
    return record({ follow }, 'Normal', 'FollowerRemoved', message, name);
  }
  const exit = observed.followerExit;
  // Kubernetes truncates the time of an exit to whole seconds.
  if (exit === undefined || !(exit.atMs + 1000 > Date.parse(promotedAt))) return null;
  return exit.hasSucceeded
    ? record({ follow }, 'Normal', 'SourceFenced', `The follower has fenced cluster ${follow.clusterID}`, name)
    : warn('The follower has exited, and may not have fenced the source');
}

function stateOf(mode: SourceToFollow['mode'], clusterId: string, name: string): string {
  return mode === 'Follow'
    ? `the cluster follows cluster ${clusterId}, and rejects writes until spec.bootstrap.follow.mode is Switch`
    : `the cluster is switching over from cluster ${clusterId}${logOf(name)}`;
}

function logOf(name: string): string {
  return ` (see kubectl logs deployment/${follower(name)})`;
}
