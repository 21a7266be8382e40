/** Queries for the leader and the voters of each cluster. */
import { CLUSTER_LABELS, MEMBER_LABELS } from '../../labels.ts';
import { byCluster, clusterSeries, clusters } from './queries.ts';

const ON_MEMBER = `on (${MEMBER_LABELS})`;

export const isLeader = clusterSeries('quorate_role', 'role="Leader"');
export const term = `(${byCluster('max', clusterSeries('quorate_term'))} > 0)`;
/** The term of the leader. A deposed leader may not know of its successor yet, so the highest term wins. */
export const leaderTerm = `topk by (${CLUSTER_LABELS}) (1, max by (${MEMBER_LABELS}) (${clusterSeries('quorate_term')} and ${ON_MEMBER} ${isLeader} == 1))`;

/** For each running voter, 1 if it has a leader, and otherwise 0. */
const runningVoters = `max by (${MEMBER_LABELS}) (${clusterSeries('quorate_leader_known')})
  and ${ON_MEMBER} ${clusterSeries('quorate_member_state', 'state="Member"')} == 1
  unless ${ON_MEMBER} ${clusterSeries('quorate_role', 'role="Learner"')} == 1`;
export const votersWithLeader = byCluster('sum', runningVoters);
/** While there is a leader, a voter that is partitioned from it does not count. */
export const votersUp = `(${votersWithLeader} > 0 or ${byCluster('count', runningVoters)} or 0 * ${clusters})`;

const newestConfiguration = `topk by (${CLUSTER_LABELS}) (1, ${clusterSeries('quorate_config_index')})`;
export const voters = byCluster(
  'max',
  `${clusterSeries('quorate_cluster_members', 'role="Voter"')} > 0 and ${ON_MEMBER} ${newestConfiguration}`,
);
export const quorum = `(floor(${voters} / 2) + 1)`;
