/** The names, labels and annotations of the objects that the operator creates for a RaftCluster. */

/**
 * The StatefulSets of a RaftCluster. `Voters` is named NAME. `Readers` is named NAME-read and runs the read replicas,
 * which stay learners. A member never moves from one set to the other.
 */
export type SetName = 'Voters' | 'Readers';

/** The fields of a RaftCluster that determine its members' addresses. */
export type AddressedCluster = {
  readonly metadata: { readonly namespace: string; readonly name: string };
  readonly spec: { readonly services: { readonly peerServiceName?: string | undefined } };
};

export const labels = {
  /** On all of a cluster's objects: the name of the RaftCluster. */
  cluster: 'quorate.dev/cluster',
  /** The namespace of the RaftCluster, on the Secret of a RaftUser in another namespace. */
  clusterNamespace: 'quorate.dev/cluster-namespace',
  /** `voters` or `readers`; on pods, volumes and StatefulSets. */
  set: 'quorate.dev/set',
  /** On member pods: the current role, `voter` or `learner`. The PodDisruptionBudget selects on it. */
  role: 'quorate.dev/role',
  /** On non-member pods: their task, such as `restore`. */
  task: 'quorate.dev/task',
  /** On backup pods: the name of the RaftBackup. These pods run no member, so they have no `cluster` label. */
  backup: 'quorate.dev/backup',
  name: 'app.kubernetes.io/name',
  instance: 'app.kubernetes.io/instance',
  managedBy: 'app.kubernetes.io/managed-by',
} as const;

/** The value of the `name` and `managedBy` labels, and the operator's field manager. */
export const operatorName = 'quorate';

/** The labels of every object that belongs to the RaftCluster with this name. */
export const ownLabels = (cluster: string): Readonly<Record<string, string>> => ({
  [labels.name]: operatorName,
  [labels.instance]: cluster,
  [labels.managedBy]: operatorName,
  [labels.cluster]: cluster,
});

/** On the operator's pods, regardless of the release name. */
export const operatorPodLabels = { 'app.kubernetes.io/component': 'operator' } as const;
/** Kubernetes sets this label on every namespace to the namespace's name. */
export const operatorNamespaceLabel = 'kubernetes.io/metadata.name';

export const annotations = {
  /** On pods: the hash of the template that they were created from. */
  templateHash: 'quorate.dev/template-hash',
  /** On StatefulSets: the last pod template with which all members were healthy. See saved-template.ts. */
  provenTemplate: 'quorate.dev/proven-template',
  /** On pods: the image that the operator requested. An admission webhook may rewrite the one in the container. */
  image: 'quorate.dev/image',
  /** On child objects: the hash of the last applied state. */
  appliedHash: 'quorate.dev/applied-hash',
  /** On volumes: the incarnation, which is the unique ID of the data directory that they hold. */
  incarnation: 'quorate.dev/incarnation',
  clusterId: 'quorate.dev/cluster-id',
  memberId: 'quorate.dev/member-id',
  /**
   * On volumes and pods: the UID of the RaftCluster that they were created for. On the child objects of a RaftCluster
   * with deletion protection, it takes the place of the owner reference.
   */
  ownerUid: 'quorate.dev/owner-uid',
  /** On volumes: `true` if they were retained after a scale-down. */
  released: 'quorate.dev/released',
  /** On volumes: NAMESPACE/NAME of the RaftCluster, and /SERVICE if it names its peer Service. */
  home: 'quorate.dev/home',
  /** On volumes: the claim's own UID, which tells it from a restored copy. */
  claimUid: 'quorate.dev/claim-uid',
  /** On restored volumes: the revision that the cluster must skip to, so that it reuses none. */
  minRevision: 'quorate.dev/min-revision',
  /**
   * On volumes: a digest of the cluster's `bootstrap.restore`. A recreated RaftCluster that restores from the same
   * source adopts these volumes.
   */
  restoredFrom: 'quorate.dev/restored-from',
  /** On the pods of the initial members: the snapshot to restore. On a restore or check pod: the backups to read. */
  snapshot: 'quorate.dev/snapshot',
  /** On a RaftCluster that has data: its own NAMESPACE/NAME/UID. Unlike the status, it survives a restore. */
  bootstrapped: 'quorate.dev/bootstrapped',
  /** On a RaftCluster: the request to restore it from its own backups. See restore-request.ts. */
  restore: 'quorate.dev/restore',
  /** On pods: `true` if the member rejects clients while authentication is disabled. */
  requiresAuth: 'quorate.dev/requires-auth',
  /** On RaftBackups: their scheduled time. */
  backupDue: 'quorate.dev/backup-due',
  /** On started RaftBackups: the cluster ID and the destination of their Job. See backup-scope.ts. */
  backupStamp: 'quorate.dev/backup-stamp',
  /** On RaftBackups: `true` for the last backup of a restore. */
  lastBackup: 'quorate.dev/last-backup',
  /** On finished RaftBackups: their result. See backup-result.ts. */
  backupResult: 'quorate.dev/backup-result',
  /** On pod templates and pods: the time of the last `kubectl rollout restart`. */
  kubectlRestartedAt: 'kubectl.kubernetes.io/restartedAt',
  /** On pods: the value of `spec.restartedAt`. A change to that field makes the pods outdated. */
  restartedAt: 'quorate.dev/restarted-at',
  /** The keys of the labels and annotations that were copied from `commonMetadata` or a `secretTemplate`. */
  templateKeys: 'quorate.dev/template-keys',
} as const;

/**
 * On volumes: annotations that keep Argo CD from deleting them. If an object has no owner, Argo CD treats it as part of
 * the Application that its `instance` label names. The volumes are not in Git, so Argo CD would prune them once the
 * StatefulSet is gone. Other tools are not affected: they track objects in their own inventory (Flux, Helm) or with
 * their own labels.
 */
export const argoCdProtection = {
  'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
  'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
} as const;

/** The name of the member's container in its pod. */
export const memberContainer = 'member';
/** The init container of a test Job that runs before the stand-ins for the user's init containers. */
export const imageTestContainer = 'quorate-image-test';
/** The name of the container in a non-member pod. */
export const commandContainer = 'command';

/** The init container that restores and verifies a cluster's own backups. */
export const verifyContainer = 'verify';

export const ports = { client: 2379, peer: 2380, health: 2381 } as const;

export const setName = (cluster: string, set: SetName): string => (set === 'Voters' ? cluster : `${cluster}-read`);
export const podName = (cluster: string, set: SetName, ordinal: number): string =>
  `${setName(cluster, set)}-${ordinal}`;
/**
 * Parses a member's name into its set and ordinal. Returns null for a member that the operator does not manage, such as
 * a learner in another region.
 */
export function parsePodName(
  cluster: string,
  name: string,
): { readonly set: SetName; readonly ordinal: number } | null {
  for (const set of ['Voters', 'Readers'] as const) {
    const ordinal = Number(name.slice(setName(cluster, set).length + 1));
    if (Number.isSafeInteger(ordinal) && ordinal >= 0 && podName(cluster, set, ordinal) === name)
      return { set, ordinal };
  }
  return null;
}
/** The name of the claim template of both StatefulSets. */
export const dataClaim = 'data';
export const volumeName = (pod: string): string => `${dataClaim}-${pod}`;
/** The headless Service. It also publishes unready pods, because members need their peers to become ready. */
export const peerService = ({ metadata, spec }: AddressedCluster): string =>
  spec.services.peerServiceName ?? `${metadata.name}-peers`;
/** The value of `annotations.home`. */
export function homeOf(cluster: AddressedCluster): string {
  const { namespace, name } = cluster.metadata;
  const service = peerService(cluster);
  return service === `${name}-peers` ? `${namespace}/${name}` : `${namespace}/${name}/${service}`;
}
export const clientService = (cluster: string): string => cluster;
export const leaderService = (cluster: string): string => `${cluster}-leader`;
export const readService = (cluster: string): string => `${cluster}-read`;
/** The NetworkPolicy that keeps anonymous access within the namespace. */
export const defaultAccessPolicy = (cluster: string): string => `${cluster}-default-access`;
/** A NetworkPolicy that admits the cluster's own traffic to the pods that a user's selector isolates. */
export const ownTrafficPolicy = (cluster: string, selectorHash: string): string =>
  `${cluster}-own-traffic-${selectorHash.slice(0, 8)}`;
export const isOwnTrafficPolicy = (cluster: string, policy: string): boolean =>
  policy === ownTrafficPolicy(cluster, policy.slice(-8));
/** The Service that shows how a protected RaftCluster was deleted. See resources/deletion-protection.ts. */
export const deletionMarker = (cluster: string): string => `${cluster}-deletion-marker`;
/** The Deployment that turns a backup archive into the snapshot that the initial members start from. */
export const restorer = (cluster: string): string => `${cluster}-restore`;
/** Like `restorer`, for the cluster's own backups. Its pod has other labels, which a Deployment cannot change. */
export const ownRestorer = (cluster: string): string => `${cluster}-restore-own`;
/** The Job that looks for backups of the RaftCluster before its bootstrap. */
export const backupCheck = (cluster: string): string => `${cluster}-backup-check`;
/** The RaftBackups of the cluster that a restore replaces, and of the restored one. */
export const lastBackup = (cluster: string, request: string): string => `${cluster}-last-${request.slice(0, 8)}`;
export const firstBackup = (cluster: string, clusterId: string): string => `${cluster}-first-${clusterId.slice(0, 8)}`;
/** On every pod that uses `spec.backup`. Users select these pods in NetworkPolicies. */
export const backupPodLabels = (cluster: string): Readonly<Record<string, string>> => ({
  [labels.name]: 'quorate-backup',
  [labels.instance]: cluster,
});
/** The Job that tests the pod template of a rollout, and the labels of its pod. */
export const templateTest = (cluster: string, revision: string): string => `${cluster}-test-${revision.slice(0, 8)}`;
export const templateTestLabels = (cluster: string): Readonly<Record<string, string>> => ({
  [labels.instance]: cluster,
  [labels.task]: 'template-test',
});
/** The volume of a member's pod that holds the client TLS Secret. */
export const clientTlsVolume = 'quorate-client-tls';
/** The name of a cluster's PodMonitor, PrometheusRule and GrafanaDashboard. */
export const monitor = (cluster: string): string => cluster;
/** The Secret that holds the admin token under the key `token`. */
export const adminTokenSecret = (cluster: string): string => `${cluster}-admin-token`;
/** The Secret that holds `bootstrap.restore.url` until the bootstrap. */
export const restoreUrlSecret = (cluster: string): string => `${cluster}-restore-url`;
/** The Secret of a CA, with the keys ca.crt and ca.key. */
export const caSecret = (cluster: string, use: 'peer' | 'client'): string => `${cluster}-${use}-ca`;
/** The Secret that pods mount, with the keys tls.crt, tls.key and ca.crt. */
export const tlsSecret = (cluster: string, use: 'peer' | 'client'): string => `${cluster}-${use}-tls`;
/** The Secret that holds the credentials of a RaftUser. */
export const userSecret = (user: string, given: string | undefined): string => given ?? `${user}-quorate`;
/** The ServiceAccount of backup pods. */
export const backupAccount = (cluster: string): string => `${cluster}-backup`;
/** The Deployment that archives the log. */
export const logArchiver = (cluster: string): string => `${cluster}-log-archiver`;
/** The Deployment that replicates the source cluster into a standby. */
export const follower = (cluster: string): string => `${cluster}-follower`;
/** The Job that marks the source cluster as replaced after a switchover. */
export const sourceMarker = (cluster: string): string => `${cluster}-mark-source`;
/** The host name of a pod. It omits the cluster domain, which the resolver's search list supplies. */
export const podHost = (peerServiceName: string, namespace: string, pod: string): string =>
  `${pod}.${peerServiceName}.${namespace}.svc`;

/** The label selector string for the pods of one StatefulSet. */
export const podSelector = (cluster: string, set: SetName): string =>
  `${labels.cluster}=${cluster},${labels.set}=${setLabel(set)}`;
export const setLabel = (set: SetName): 'voters' | 'readers' => (set === 'Voters' ? 'voters' : 'readers');

/** The annotation with which a provisioner signs the PersistentVolumes that it creates. */
export const provisionedByAnnotation = 'pv.kubernetes.io/provisioned-by';
