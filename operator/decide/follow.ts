/**
 * Writes down whom the cluster follows, and that it has taken over: from then on nothing has it follow again, whatever the spec goes on
 * saying. The pod of `quorate follow` does the work, and the members tell how far it is.
 */
import type { SourceToFollow } from '../api/follow.ts';
import { follower } from '../api/names.ts';
import type { ConfiguredView } from './cluster-view.ts';
import { externalBlocker, note, type Rule, record, skip } from './rule.ts';

/** The members send no events when they begin to follow, or take over. */
const LATER_MS = 5_000;

export const follow: Rule<ConfiguredView> = ({ cluster, spec, status, leader }) => {
  const answer = leader?.answer ?? null;
  if (answer === null) return skip;
  const { name } = cluster.metadata;
  const asked = spec.bootstrap?.follow ?? null;
  const { following: clusterID, revision = 1 } = answer;
  const known = status.follow;
  if (clusterID !== undefined) {
    if (asked === null || known?.state === 'TakenOver')
      return externalBlocker(`the cluster follows cluster ${clusterID}, and takes no writes before it has taken over`);
    if (known?.clusterID !== clusterID) {
      const message = `The cluster follows cluster ${clusterID}, and takes no writes before it has taken over`;
      return record({ follow: { clusterID, state: 'Following' } }, 'Normal', 'Following', message, name);
    }
    return externalBlocker(stateOf(asked.mode, clusterID, name), LATER_MS);
  }
  // A new leader that has not applied yet what its predecessor had knows of no revision either.
  if (known?.state === 'Following' && revision > 1) {
    const message = `The cluster has taken over from cluster ${known.clusterID}, and takes writes`;
    return record({ follow: { ...known, state: 'TakenOver' } }, 'Normal', 'TakenOver', message, name);
  }
  if (asked === null || known !== undefined) return skip;
  if (revision > 1) {
    return externalBlocker(
      'the cluster has keys of its own, and only an empty one can begin to follow: take spec.bootstrap out to go on with them',
    );
  }
  return note(`the cluster does not follow ${asked.endpoints.join(', ')} yet${logOf(name)}`, LATER_MS);
};

function stateOf(mode: SourceToFollow['mode'], clusterId: string, name: string): string {
  return mode === 'Follow'
    ? `the cluster follows cluster ${clusterId}, and takes no writes before spec.bootstrap.follow.mode is Switch`
    : `the cluster takes over from cluster ${clusterId}${logOf(name)}`;
}

function logOf(name: string): string {
  return ` (if it stays so, kubectl logs deployment/${follower(name)} says why)`;
}
