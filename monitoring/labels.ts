/**
 * The labels that identify a member's series in Prometheus. prometheus-operator sets `namespace` and `pod`. The cluster
 * label is the pod label `quorate.dev/cluster`, copied by the PodMonitor's `podTargetLabels`.
 */
export const CLUSTER_LABEL = 'quorate_dev_cluster';
/** The label with the member's name. */
export const MEMBER_LABEL = 'pod';

/** The labels that identify a RaftCluster. */
export const CLUSTER_LABELS = `namespace, ${CLUSTER_LABEL}`;
/** The labels that identify a member. */
export const MEMBER_LABELS = `${CLUSTER_LABELS}, ${MEMBER_LABEL}`;
