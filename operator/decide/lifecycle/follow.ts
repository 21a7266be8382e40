/**
 * Records the source cluster of a standby, and later the switchover. After the switchover, `spec.bootstrap.follow` has
 * no effect. A separate pod runs `quorate follow` to replicate the source, and the members report its progress.
 */
import type { SourceToFollow } from '../../api/follow.ts';
import { follower } from '../../api/names.ts';
import { externalBlocker, note, type Rule, record, skip } from '../rule.ts';
import type { ConfiguredView } from '../view/cluster-view.ts';

/** The polling interval. Members send no event when their replication state changes. */
const LATER_MS = 5_000;

export const follow: Rule<ConfiguredView> = ({ cluster, spec, status, leader }) => {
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
    return record({ follow: { ...known, state: 'TakenOver' } }, 'Normal', 'TakenOver', message, name);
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

function stateOf(mode: SourceToFollow['mode'], clusterId: string, name: string): string {
  return mode === 'Follow'
    ? `the cluster follows cluster ${clusterId}, and rejects writes until spec.bootstrap.follow.mode is Switch`
    : `the cluster is switching over from cluster ${clusterId}${logOf(name)}`;
}

function logOf(name: string): string {
  return ` (see kubectl logs deployment/${follower(name)})`;
}
