/**
 * Phrases in a RaftCluster's status for which released operators store no typed field. The operator and the plugin read
 * statuses of other releases, so these must not be reworded.
 */

/** Follows the pod's name in `rollout.failedRepair.message` if Kubernetes rejected the pod. */
export const POD_REFUSED = ' does not exist yet: ';

/** Ends the message of Degraded with the reason MembersBroken, unless blocked work follows. */
export const NOT_PARTICIPATING = 'not participating.';
