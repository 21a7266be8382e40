/** One entry for each field of the RaftCluster's spec. An immutable object needs only one. */
import { USER_SECRET } from '../certificates.ts';
import type { Fields } from '../object-store.ts';

export type FieldChange = {
  /** The new value. By default, the schema provides it: each other value of an enum or a boolean, or the next integer. */
  readonly to?: unknown;
  /** The part of the spec that the field depends on. */
  readonly given?: Fields;
  /** Whether the field changes only behavior, or the objects of another controller. */
  readonly isInvisible?: true;
  /** The paths in which the objects may differ from those of a new cluster. */
  readonly except?: RegExp;
};

const invisible = { isInvisible: true } as const;
const team = { 'example.com/team': 'a' };
const podTerm = { labelSelector: { matchLabels: team }, topologyKey: 'kubernetes.io/hostname' };
const podAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, podAffinityTerm: podTerm }] };
const preference = { matchExpressions: [{ key: 'fast', operator: 'Exists' }] };
const volumes = [{ name: 'extra', emptyDir: {} }];
const windows = [{ start: '0 22 * * 6', durationMinutes: 60 }];
const loadBalancer = { services: { client: { type: 'LoadBalancer' } } };
const userTls = {
  tls: {
    peer: { mode: 'Secret', secretName: `${USER_SECRET}peer` },
    client: { mode: 'Secret', secretName: `${USER_SECRET}client` },
  },
};
const rootPassword = { users: { rootPasswordSecretRef: { name: 'root' } } };
const standby = {
  bootstrap: { follow: { endpoints: ['https://source.example:2379'], rootPasswordSecretRef: { name: 'root' } } },
};
const archiveTo = (destination: Fields) => ({ backup: { destination, schedule: '0 3 * * *', continuous: true } });
const s3 = archiveTo({ s3: { bucket: 'first' } });
const azure = archiveTo({ azure: { account: 'first', container: 'first' } });
const volume = archiveTo({ volume: { claimName: 'first' } });

export const fieldCases: Readonly<Record<string, FieldChange | 'Immutable'>> = {
  replicas: {},
  // The empty StatefulSet remains.
  readReplicas: { except: /^StatefulSet\/c-read$/ },
  image: { to: 'b' },
  imagePullPolicy: {},
  imagePullSecrets: { to: [{ name: 'registry' }] },
  version: { to: '1.0.0', ...invisible },
  progressDeadlineSeconds: invisible,
  // Volumes never shrink, and claim templates are immutable. A pod gets the derived flags at its next restart.
  'storage.size': { to: '2Gi', except: /\.requests\.storage$|^Pod\/.*\.args\./ },
  'storage.growTo': { to: '4Gi', ...invisible },
  // Only a new StatefulSet gets the class and the labels.
  'storage.storageClassName': { to: 'standard', except: /\.storageClassName$/, ...invisible },
  'storage.claimLabels': { to: team, except: /labels\.example\.com\/team$/, ...invisible },
  'storage.reclaimPolicy': invisible,
  'storage.scaleDownPolicy': invisible,
  'config.heartbeatIntervalMilliseconds': {},
  'config.electionTimeoutMilliseconds': {},
  'config.requestTimeoutMilliseconds': {},
  'config.maxRequestSize': { to: '2Mi' },
  'config.maxTxnOperations': {},
  'config.maxLogSize': { to: '32Mi' },
  'config.minFreeSpace': { to: '100Mi' },
  'config.snapshotBytesPerSecond': { to: '32Mi' },
  'config.snapshotTransfer': {},
  'config.autoCompactionRetentionMinutes': {},
  'config.autoCompactionRetentionRevisions': {},
  'config.settings': { to: { 'watch-progress-notify-interval': '5s' } },
  'config.logLevel': {},
  'resources.requests': { to: { cpu: '200m' } },
  'resources.limits': { to: { cpu: '1', memory: '2Gi' } },
  'auxiliaryResources.backup.requests': { to: { cpu: '200m' }, given: s3 },
  'auxiliaryResources.backup.limits': { to: { memory: '2Gi' }, given: s3 },
  'auxiliaryResources.restore.requests': { to: { cpu: '200m' }, ...invisible },
  'auxiliaryResources.restore.limits': { to: { memory: '2Gi' }, ...invisible },
  'auxiliaryResources.follower.requests': { to: { cpu: '200m' }, given: standby },
  'auxiliaryResources.follower.limits': { to: { memory: '2Gi' }, given: standby },
  'auxiliaryResources.drill.requests': { to: { cpu: '200m' }, ...invisible },
  'auxiliaryResources.drill.limits': { to: { memory: '2Gi' }, ...invisible },
  'scheduling.defaults': {},
  'scheduling.nodeSelector': { to: { 'kubernetes.io/os': 'linux' } },
  'scheduling.affinity.nodeAffinity': {
    to: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference }] },
  },
  'scheduling.affinity.podAffinity': { to: podAffinity },
  'scheduling.affinity.podAntiAffinity': { to: podAffinity },
  'scheduling.tolerations': { to: [{ key: 'dedicated', operator: 'Exists' }] },
  'scheduling.topologySpreadConstraints': { to: [{ ...podTerm, maxSkew: 2, whenUnsatisfiable: 'ScheduleAnyway' }] },
  'scheduling.schedulerName': { to: 'other' },
  'scheduling.priorityClassName': { to: 'high' },
  'podTemplate.labels': { to: team },
  'podTemplate.annotations': { to: team },
  'podTemplate.env': { to: [{ name: 'TZ', value: 'UTC' }] },
  'podTemplate.sidecars': { to: [{ name: 'proxy', image: 'proxy' }] },
  'podTemplate.initContainers': { to: [{ name: 'prepare', image: 'prepare' }] },
  'podTemplate.runtimeClassName': { to: 'sandbox' },
  'podTemplate.volumes': { to: volumes },
  'podTemplate.volumeMounts': { to: [{ name: 'extra', mountPath: '/extra' }], given: { podTemplate: { volumes } } },
  'podTemplate.serviceAccountName': { to: 'members' },
  podSecurityContext: { to: { supplementalGroups: [7] } },
  securityContext: { to: { runAsUser: 7 } },
  omitUserIDs: {},
  // Authentication stays on after the revert, so the default policy does not return.
  'services.client.type': { except: /^NetworkPolicy\/c-default-access$/ },
  'services.client.annotations': { to: team },
  'services.client.nodePort': { to: 30_000, given: loadBalancer },
  'services.client.loadBalancerClass': { to: 'example.com/balancer', given: loadBalancer },
  'services.client.loadBalancerSourceRanges': { to: ['192.0.2.0/24'], given: loadBalancer },
  'services.client.hostnames': { to: ['db.example.com'], given: { tls: { client: { mode: 'OperatorManaged' } } } },
  'services.leader.enabled': {},
  'services.readOnly.enabled': {},
  'services.peerServiceName': 'Immutable',
  'networkPolicy.clientsFrom': { to: [{ podSelector: { matchLabels: team } }] },
  'disruption.mode': {},
  'disruption.unhealthyPodEvictionPolicy': {},
  'healing.mode': invisible,
  'healing.notReadyAfterSeconds': invisible,
  'healing.deadNodeAfterSeconds': invisible,
  'healing.maxReplacementsPerHour': invisible,
  'updateStrategy.type': invisible,
  'updateStrategy.minReadySeconds': invisible,
  'maintenance.windows': { to: windows, ...invisible },
  'maintenance.timeZone': { to: 'Europe/Berlin', given: { maintenance: { windows } }, ...invisible },
  'monitoring.podMonitor': {},
  'monitoring.prometheusRule': {},
  'monitoring.dashboards': {},
  'monitoring.etcdMetrics': {},
  'monitoring.scrapeIntervalSeconds': {},
  'monitoring.relabelings': { to: [{ action: 'labeldrop', regex: 'zone' }] },
  'monitoring.metricRelabelings': { to: [{ action: 'labeldrop', regex: 'zone' }] },
  'monitoring.labels': { to: team },
  'tls.peer.mode': 'Immutable',
  'tls.peer.secretName': { to: `${USER_SECRET}client`, given: userTls },
  'tls.client.mode': 'Immutable',
  'tls.client.secretName': { to: `${USER_SECRET}peer`, given: userTls },
  'tls.client.clientCertificates': { given: userTls },
  'tls.client.adminCertificates': {
    given: { tls: { client: { ...userTls.tls.client, clientCertificates: 'Optional' } } },
  },
  // Enabling authentication restarts no member.
  authentication: { except: /^Pod\/.*(QUORATE_REQUIRE_AUTH|requires-auth)$/ },
  'users.allowedNamespaces': { to: [{ name: 'team', prefixes: ['/team/'] }], ...invisible },
  'users.rootPasswordSecretRef.name': { to: 'root', ...invisible },
  'users.rootPasswordSecretRef.key': { to: 'other', given: rootPassword, ...invisible },
  'secretTemplate.labels': { to: team },
  'secretTemplate.annotations': { to: team },
  'bootstrap.restore': 'Immutable',
  'bootstrap.etcd': 'Immutable',
  'bootstrap.follow.endpoints': { to: ['https://other.example:2379'], given: standby },
  'bootstrap.follow.secretName': { to: 'source', given: standby },
  'bootstrap.follow.rootPasswordSecretRef.name': { to: 'other', given: standby },
  'bootstrap.follow.rootPasswordSecretRef.key': { to: 'other', given: standby },
  'bootstrap.follow.mode': { given: standby },
  'backup.destination.s3.bucket': { to: 'other', given: s3 },
  'backup.destination.s3.prefix': { to: 'other', given: s3 },
  'backup.destination.s3.endpoint': { to: 'https://s3.example', given: s3 },
  'backup.destination.s3.region': { to: 'eu-west-1', given: s3 },
  'backup.destination.s3.credentialsSecretName': { to: 'other', given: s3 },
  'backup.destination.azure.account': { to: 'other', given: azure },
  'backup.destination.azure.container': { to: 'other', given: azure },
  'backup.destination.azure.prefix': { to: 'other', given: azure },
  'backup.destination.azure.endpoint': { to: 'https://blob.example', given: azure },
  'backup.destination.azure.credentialsSecretName': { to: 'other', given: azure },
  'backup.destination.volume.claimName': { to: 'other', given: volume },
  'backup.destination.volume.path': { to: 'other', given: volume },
  'backup.serviceAccountName': { to: 'other', given: s3 },
  'backup.encryptionSecretName': { to: 'other', given: s3 },
  'backup.schedule': { to: '0 4 * * *', given: s3, ...invisible },
  'backup.timeZone': { to: 'Europe/Berlin', given: s3, ...invisible },
  'backup.keep': { given: s3, ...invisible },
  'backup.continuous': { given: s3 },
  'backup.ifBackupsExist': { given: s3, ...invisible },
  'quorumRecovery.mode': invisible,
  'quorumRecovery.acknowledge': { to: 'abcd', ...invisible },
  'quorumRecovery.survivor': { to: 'c-0', given: { quorumRecovery: { acknowledge: 'abcd' } }, ...invisible },
  'commonMetadata.labels': { to: team, given: s3 },
  'commonMetadata.annotations': { to: team, given: s3 },
  paused: invisible,
  deletionProtection: {},
  restartedAt: { to: '2030-01-01T00:00:00Z' },
};
