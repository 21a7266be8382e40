/**
 * The names that the operator gives to the objects of a RaftCluster, and the labels and annotations by which it knows
 * them.
 */

/**
 * The StatefulSets of a RaftCluster. `Voters` is named NAME; `Readers` is named NAME-read, and its members stay
 * learners. An ordinal never changes its role.
 */
export type SetName = 'Voters' | 'Readers';

export const labels = {
  /** The name of the RaftCluster, on every object of it. */
  cluster: 'quorate.dev/cluster',
  /** The namespace of the RaftCluster, on the Secret of a RaftUser in another namespace. */
  clusterNamespace: 'quorate.dev/cluster-namespace',
  /** `voters` or `readers`; on pods, volumes and StatefulSets. */
  set: 'quorate.dev/set',
  /** `voter` or `learner`, on a pod while its member is that: what the PodDisruptionBudget counts. */
  role: 'quorate.dev/role',
  /** What a pod of the cluster does that is no member, such as `restore`. */
  task: 'quorate.dev/task',
  /** The name of the RaftBackup, on the pods of its Job. They have no label `cluster`, since no member is in them. */
  backup: 'quorate.dev/backup',
  name: 'app.kubernetes.io/name',
  instance: 'app.kubernetes.io/instance',
  managedBy: 'app.kubernetes.io/managed-by',
} as const;

/** Value of the labels `name` and `managedBy`, and the manager of fields that the operator applies. */
export const operatorName = 'quorate';

/** On the operator's pods, whatever its release is called. */
export const operatorPodLabels = { 'app.kubernetes.io/component': 'operator' } as const;
/** Kubernetes itself gives each namespace this label, with its name. */
export const operatorNamespaceLabel = 'kubernetes.io/metadata.name';

export const annotations = {
  /** On pods: the hash of the template that they were made from. */
  templateHash: 'quorate.dev/template-hash',
  /** On pods: the image that the operator requested. An admission webhook may rewrite the one in the container. */
  image: 'quorate.dev/image',
  /** On child objects: the hash of what the operator has applied. */
  appliedHash: 'quorate.dev/applied-hash',
  /** On volumes: the incarnation of the member whose data is in them. */
  incarnation: 'quorate.dev/incarnation',
  clusterId: 'quorate.dev/cluster-id',
  memberId: 'quorate.dev/member-id',
  /** On volumes: the uid of the RaftCluster that they were made for. */
  ownerUid: 'quorate.dev/owner-uid',
  /** On volumes: `true` when they are kept after their member was scaled away. */
  released: 'quorate.dev/released',
  /** On volumes: NAMESPACE/NAME of the RaftCluster, by which the members have their addresses. */
  home: 'quorate.dev/home',
  /** On volumes: a digest of the `bootstrap.restore` that their cluster has begun with, so that the same one adopts them. */
  restoredFrom: 'quorate.dev/restored-from',
  /** On the pods of founders: the snapshot that they begin with. On the one that restores an archive: which. */
  snapshot: 'quorate.dev/snapshot',
  /** On RaftBackups: the time of the schedule that they were made for. */
  backupDue: 'quorate.dev/backup-due',
  /** On the template of a StatefulSet, and on pods: when `kubectl rollout restart` was last asked for. */
  kubectlRestartedAt: 'kubectl.kubernetes.io/restartedAt',
  /** On pods: `spec.restartedAt`, so that a change of it makes them outdated. */
  restartedAt: 'quorate.dev/restarted-at',
  /** On generated Secrets: the label and annotation keys that come from a `secretTemplate`. */
  templateKeys: 'quorate.dev/template-keys',
} as const;

/**
 * On volumes: annotations that make Argo CD leave them alone. Without these it takes each object that has the label
 * `instance` and no owner for one of its Application of that name, and deletes it as soon as the StatefulSet is gone,
 * since git does not have it. Other tools know their objects by lists of their own (Flux, Helm) or by labels that
 * nobody else sets.
 */
export const argoCdProtection = {
  'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
  'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
} as const;

/** The name of the member's container in its pod. */
export const memberContainer = 'member';
/** The name of the container in a pod that has a task. */
export const commandContainer = 'command';

export const ports = { client: 2379, peer: 2380, health: 2381 } as const;

export const setName = (cluster: string, set: SetName): string => (set === 'Voters' ? cluster : `${cluster}-read`);
export const podName = (cluster: string, set: SetName, ordinal: number): string =>
  `${setName(cluster, set)}-${ordinal}`;
/**
 * Where the member of this name lives; null for one that the operator has not made, as a learner in another region, which
 * it leaves alone.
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
/** The headless Service, which publishes addresses of pods that are not ready, too, since readiness needs peers. */
export const peerService = (cluster: string): string => `${cluster}-peers`;
export const clientService = (cluster: string): string => cluster;
export const leaderService = (cluster: string): string => `${cluster}-leader`;
export const readService = (cluster: string): string => `${cluster}-read`;
/** The Deployment that restores an archive for the founders. */
export const restorer = (cluster: string): string => `${cluster}-restore`;
/** The name of what monitors a cluster: its PodMonitor, PrometheusRule and GrafanaDashboard. */
export const monitor = (cluster: string): string => cluster;
/** The Secret with the token for administrative calls, under the key `token`. */
export const adminTokenSecret = (cluster: string): string => `${cluster}-admin-token`;
/** The Secret of an authority, with the keys ca.crt and ca.key. */
export const caSecret = (cluster: string, use: 'peer' | 'client'): string => `${cluster}-${use}-ca`;
/** The Secret that pods mount, with the keys tls.crt, tls.key and ca.crt. */
export const tlsSecret = (cluster: string, use: 'peer' | 'client'): string => `${cluster}-${use}-tls`;
/** The Secret by which the application of a RaftUser logs in. */
export const userSecret = (user: string, given: string | undefined): string => given ?? `${user}-quorate`;
/** The ServiceAccount of pods that take backups. */
export const backupAccount = (cluster: string): string => `${cluster}-backup`;
/** The Deployment that archives the log. */
export const logArchiver = (cluster: string): string => `${cluster}-log-archiver`;
/** The Deployment that has the cluster follow another one. */
export const follower = (cluster: string): string => `${cluster}-follower`;
/** The host name of a pod. The cluster domain is left out: the resolver's search list adds it, whatever it is. */
export const podHost = (cluster: string, namespace: string, pod: string): string =>
  `${pod}.${peerService(cluster)}.${namespace}.svc`;

/** A selector of the pods of one StatefulSet, as Kubernetes writes it. */
export const podSelector = (cluster: string, set: SetName): string =>
  `${labels.cluster}=${cluster},${labels.set}=${setLabel(set)}`;
export const setLabel = (set: SetName): 'voters' | 'readers' => (set === 'Voters' ? 'voters' : 'readers');
