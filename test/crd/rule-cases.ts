/** Accepted and rejected cases for every validation rule of the CRD, identified by the rule's message. */
import { FREE_SETTINGS } from '../../operator/api/spec/config.ts';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../../operator/api/types.ts';

export type RuleCase = {
  readonly rule: string;
  /** The spec before the update; absent for rules that are checked on create. */
  readonly before?: RaftClusterSpecInput;
  /** The status before the update, if the rule depends on it. */
  readonly status?: RaftClusterStatus;
  readonly accepted: RaftClusterSpecInput;
  readonly rejected: RaftClusterSpecInput;
  /** Names to try instead of specs. */
  readonly names?: { readonly accepted: readonly string[]; readonly rejected: readonly string[] };
};

const secretTls = { mode: 'Secret', secretName: 'mine' } as const;
const fromUrl = { restore: { url: 'https://example.com/snapshot' } } as const;
const fromVolume = (path: string) => ({ restore: { volume: { claimName: 'backups', path } } });
const archive = { destination: { volume: { claimName: 'backups' } } };
const fromArchive = (more: object = {}) => ({ restore: { archive: { ...archive, ...more } } });
const follow = (more: object = {}) => ({ follow: { endpoints: ['https://10.0.1.1:2379'], ...more } });
const toVolume = { volume: { claimName: 'backups' } } as const;
const named = (name: string) => ({ name });
const nightly = { start: '0 2 * * *', durationMinutes: 60 };
const scratch = { name: 'scratch', emptyDir: {} };

const office = { cidr: '10.0.0.0/8', except: ['10.1.0.0/16'] };
type Expression = { readonly operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist'; readonly values?: string[] };
const withExpressions = (...expressions: readonly Expression[]): RaftClusterSpecInput => ({
  networkPolicy: {
    clientsFrom: [{ podSelector: { matchExpressions: expressions.map((one) => ({ key: 'team', ...one })) } }],
  },
});

const formedOnce =
  'bootstrap cannot change after the initial members are chosen; it can only be removed after the cluster is bootstrapped';
const reserved = 'quorate.dev/… and app.kubernetes.io/name, instance and managed-by are reserved for the operator';

export const ruleCases: readonly RuleCase[] = [
  {
    rule: 'metadata.name must start with a letter and have at most 45 lowercase letters, digits and hyphens: Services and pods are named after it',
    accepted: {},
    rejected: {},
    names: { accepted: ['a', 'a'.repeat(45), 'a-1'], rejected: ['a'.repeat(46), '1a', 'a.b'] },
  },
  {
    rule: 'metadata.name must not end in -read, -leader or -peers: it could collide with the Services of another RaftCluster',
    accepted: {},
    rejected: {},
    names: { accepted: ['read', 'a-reader'], rejected: ['a-read', 'a-leader', 'a-peers'] },
  },
  {
    rule: 'storage.size must be between 64Mi and 64Ti',
    accepted: { storage: { size: '1536Mi' } },
    rejected: { storage: { size: '1Mi' } },
  },
  {
    rule: 'storage.growTo must be between 64Mi and 64Ti',
    accepted: { storage: { size: '1Gi', growTo: '100Gi' } },
    rejected: { storage: { size: '1Gi', growTo: '65Ti' } },
  },
  {
    rule: 'storage.growTo must be at least storage.size',
    accepted: { storage: { size: '2Gi', growTo: '2048Mi' } },
    rejected: { storage: { size: '2Gi', growTo: '2047Mi' } },
  },
  {
    rule: 'config.electionTimeoutMilliseconds must be at least 5 times config.heartbeatIntervalMilliseconds',
    accepted: { config: { heartbeatIntervalMilliseconds: 200, electionTimeoutMilliseconds: 1000 } },
    rejected: { config: { heartbeatIntervalMilliseconds: 201, electionTimeoutMilliseconds: 1000 } },
  },
  {
    rule: 'config.maxRequestSize must be between 1Ki and 64Mi',
    accepted: { config: { maxRequestSize: '64Mi' } },
    rejected: { config: { maxRequestSize: '65Mi' } },
  },
  {
    rule: 'config.maxLogSize must be between 1Mi and 64Gi',
    accepted: { config: { maxLogSize: '1Mi' } },
    rejected: { config: { maxLogSize: '1000k' } },
  },
  {
    rule: 'config.minFreeSpace must be between 0 and 512Gi',
    accepted: { config: { minFreeSpace: '0' } },
    rejected: { config: { minFreeSpace: '513Gi' }, storage: { size: '2Ti' } },
  },
  {
    rule: 'config.minFreeSpace must be at most half of storage.size',
    accepted: { config: { minFreeSpace: '512Mi' } },
    rejected: { config: { minFreeSpace: '513Mi' } },
  },
  {
    rule: 'config.snapshotBytesPerSecond must be between 0 and 100G',
    accepted: { config: { snapshotBytesPerSecond: '0' } },
    rejected: { config: { snapshotBytesPerSecond: '101G' } },
  },
  {
    rule: 'resources.limits.memory must be at least 128Mi: a member cannot start with less',
    accepted: { resources: { limits: { memory: '128Mi', cpu: 1 } } },
    rejected: { resources: { limits: { memory: '127Mi' } } },
  },
  {
    rule: 'resources.requests must not exceed resources.limits: if you never set the requests, also lower their stored defaults (cpu: 100m, memory: 512Mi)',
    accepted: { resources: { requests: { cpu: '500m', memory: '1Gi' }, limits: { cpu: 1, memory: '1Gi' } } },
    rejected: { resources: { requests: { cpu: '1500m' }, limits: { cpu: 1 } } },
  },
  {
    rule: 'scheduling.affinity.podAntiAffinity conflicts with scheduling.defaults: Required; set only one of them',
    accepted: { scheduling: { defaults: 'Required', affinity: { nodeAffinity: {} } } },
    rejected: { scheduling: { defaults: 'Required', affinity: { podAntiAffinity: {} } } },
  },
  {
    rule: `the labels ${reserved}`,
    accepted: { podTemplate: { labels: { team: 'a', 'app.kubernetes.io/part-of': 'shop' } } },
    rejected: { podTemplate: { labels: { 'quorate.dev/role': 'voter' } } },
  },
  {
    rule: `the labels ${reserved}`,
    accepted: { monitoring: { labels: { release: 'monitoring' } } },
    rejected: { monitoring: { labels: { 'quorate.dev/cluster': 'other' } } },
  },
  {
    rule: `the annotations ${reserved}`,
    accepted: { podTemplate: { annotations: { note: 'a' } } },
    rejected: { podTemplate: { annotations: { 'quorate.dev/template-hash': 'x' } } },
  },
  {
    rule: `the annotations ${reserved}`,
    accepted: { services: { client: { annotations: { note: 'a' } } } },
    rejected: { services: { client: { annotations: { 'quorate.dev/applied-hash': 'x' } } } },
  },
  {
    rule: 'the environment variables QUORATE_…, POD_NAME, POD_NAMESPACE and NODE_OPTIONS are reserved for the operator: use spec.config',
    accepted: { podTemplate: { env: [{ name: 'TZ', value: 'UTC' }] } },
    rejected: { podTemplate: { env: [{ name: 'QUORATE_DATA_DIR', value: '/' }] } },
  },
  {
    rule: 'each key must be a valid Kubernetes label key, such as team or example.com/team',
    accepted: { commonMetadata: { labels: { 'example.com/Cost_center': '' }, annotations: { a: 'any text' } } },
    rejected: { commonMetadata: { labels: { 'cost center': 'a' } } },
  },
  {
    rule: "keys that Kubernetes sets on pods and claims, and Argo CD's sync-options and compare-options, are reserved",
    accepted: { commonMetadata: { labels: { 'app.kubernetes.io/part-of': 'shop' } } },
    rejected: { commonMetadata: { annotations: { 'argocd.argoproj.io/sync-options': 'Prune=true' } } },
  },
  {
    rule: `config.settings accepts only ${FREE_SETTINGS.join(', ')}: the operator manages the other settings`,
    accepted: { config: { settings: { 'watch-progress-notify-interval': '1s' } } },
    rejected: { config: { settings: { 'bootstrap-expect': '1' } } },
  },
  {
    rule: 'the container names member and quorate-… are reserved for the operator',
    accepted: { podTemplate: { sidecars: [{ name: 'proxy', image: 'proxy' }] } },
    rejected: { podTemplate: { sidecars: [{ name: 'member', image: 'mine' }] } },
  },
  {
    rule: 'the volume names data and quorate-… are reserved for the operator',
    accepted: { podTemplate: { volumes: [{ name: 'scratch', emptyDir: {} }] } },
    rejected: { podTemplate: { volumes: [{ name: 'data', emptyDir: {} }] } },
  },
  {
    rule: 'paths under /data, /etc/quorate and /restore are reserved for the operator',
    accepted: { podTemplate: { volumes: [scratch], volumeMounts: [{ ...named('scratch'), mountPath: '/database' }] } },
    rejected: { podTemplate: { volumes: [scratch], volumeMounts: [{ ...named('scratch'), mountPath: '/data/log' }] } },
  },
  {
    rule: 'podTemplate.volumeMounts must refer to volumes in podTemplate.volumes',
    accepted: { podTemplate: { volumes: [scratch], volumeMounts: [{ ...named('scratch'), mountPath: '/a' }] } },
    rejected: { podTemplate: { volumes: [scratch], volumeMounts: [{ ...named('other'), mountPath: '/a' }] } },
  },
  ...(['peer', 'client'] as const).flatMap((use): readonly RuleCase[] => [
    {
      rule: `tls.${use}.secretName is required for mode Secret, and not allowed for other modes`,
      accepted: { tls: { [use]: secretTls } },
      rejected: { tls: { [use]: { mode: 'Secret' } } },
    },
    {
      rule: `tls.${use}.secretName is required for mode Secret, and not allowed for other modes`,
      accepted: { tls: { [use]: { mode: 'Disabled' } } },
      rejected: { tls: { [use]: { mode: 'OperatorManaged', secretName: 'mine' } } },
    },
    {
      rule: `tls.${use}.mode cannot change: restore a snapshot into a new RaftCluster instead`,
      before: { tls: { [use]: secretTls } },
      accepted: { tls: { [use]: { mode: 'Secret', secretName: 'another' } } },
      rejected: { tls: { [use]: { mode: 'OperatorManaged' } } },
    },
  ]),
  {
    rule: 'tls.client.clientCertificates requires a tls.client.mode other than Disabled',
    accepted: { tls: { client: { mode: 'OperatorManaged', clientCertificates: 'Required' } } },
    rejected: { tls: { client: { clientCertificates: 'Optional' } } },
  },
  {
    rule: formedOnce,
    before: { bootstrap: fromUrl },
    status: { founding: { cluster_id: 'aa', founders: [] } },
    accepted: { bootstrap: fromUrl, replicas: 5 },
    rejected: { bootstrap: { restore: { url: 'https://example.com/other' } } },
  },
  {
    rule: formedOnce,
    before: { bootstrap: fromUrl },
    status: { hasFormed: true, founding: { cluster_id: 'aa', founders: [] } },
    accepted: { replicas: 5 },
    rejected: { bootstrap: { restore: { url: 'https://example.com/other' } } },
  },
  {
    rule: formedOnce,
    before: {},
    status: { hasFormed: true },
    accepted: { replicas: 5 },
    rejected: { bootstrap: fromUrl },
  },
  {
    rule: formedOnce,
    before: { bootstrap: follow() },
    status: { hasFormed: true, founding: { cluster_id: 'aa', founders: [] } },
    accepted: { bootstrap: follow({ mode: 'Switch', secretName: 'etcd' }) },
    rejected: { bootstrap: fromUrl },
  },
  {
    rule: 'bootstrap.etcd cannot be removed before the import has finished: delete the RaftCluster instead',
    before: { bootstrap: { etcd: {} } },
    accepted: { bootstrap: { etcd: { dataDirectory: 'etcd/default.etcd' } } },
    rejected: {},
  },
  {
    rule: "services.peerServiceName cannot change: it is part of the members' addresses",
    before: { services: { peerServiceName: 'headless' } },
    accepted: { services: { peerServiceName: 'headless', client: { type: 'NodePort' } } },
    rejected: {},
  },
  {
    rule: 'services.peerServiceName must not end in -read, -leader or -deletion-marker, and can equal metadata.name only if services.client.type is ClusterIP',
    accepted: { services: { peerServiceName: 'db-headless' } },
    rejected: { services: { peerServiceName: 'db-leader' } },
  },
  {
    rule: 'services.client.nodePort requires the type NodePort or LoadBalancer',
    accepted: { services: { client: { type: 'NodePort', nodePort: 32_379 } } },
    rejected: { services: { client: { nodePort: 32_379 } } },
  },
  {
    rule: 'services.client.loadBalancerClass and loadBalancerSourceRanges require the type LoadBalancer',
    accepted: { services: { client: { type: 'LoadBalancer', loadBalancerSourceRanges: [office.cidr] } } },
    rejected: { services: { client: { type: 'NodePort', loadBalancerSourceRanges: [office.cidr] } } },
  },
  {
    rule: 'services.client.loadBalancerClass cannot change: change the type to ClusterIP first',
    before: { services: { client: { type: 'LoadBalancer', loadBalancerClass: 'internal' } } },
    accepted: {},
    rejected: { services: { client: { type: 'LoadBalancer' } } },
  },
  {
    rule: 'bootstrap requires exactly one of restore, follow and etcd',
    accepted: { bootstrap: follow() },
    rejected: { bootstrap: { ...follow(), ...fromUrl } },
  },
  {
    rule: 'bootstrap requires exactly one of restore, follow and etcd',
    accepted: { bootstrap: fromUrl },
    rejected: { bootstrap: {} },
  },
  {
    rule: 'bootstrap.restore requires exactly one of url, volume and archive',
    accepted: { bootstrap: fromVolume('a/snapshot') },
    rejected: { bootstrap: { restore: { ...fromUrl.restore, ...fromVolume('a').restore } } },
  },
  {
    rule: 'bootstrap.restore requires exactly one of url, volume and archive',
    accepted: { bootstrap: fromUrl },
    rejected: { bootstrap: { restore: {} } },
  },
  {
    rule: 'bootstrap.restore requires exactly one of url, volume and archive',
    accepted: { bootstrap: fromArchive() },
    rejected: { bootstrap: { restore: { ...fromUrl.restore, archive } } },
  },
  {
    rule: 'bootstrap.restore.goOn applies only to an etcd snapshot from url or volume',
    accepted: { bootstrap: { restore: { ...fromVolume('a').restore, goOn: true } } },
    rejected: { bootstrap: { restore: { ...fromArchive().restore, goOn: true } } },
  },
  {
    rule: 'bootstrap.restore.archive accepts time or revision, not both',
    accepted: { bootstrap: fromArchive({ time: '2026-12-18T14:05:00Z' }) },
    rejected: { bootstrap: fromArchive({ time: '2026-12-18T14:05:00Z', revision: 1 }) },
  },
  {
    rule: 'destination requires exactly one of s3, azure and volume',
    accepted: {
      bootstrap: fromArchive({ destination: { s3: { bucket: 'mine', credentialsSecretName: 'key' } } }),
    },
    rejected: { bootstrap: fromArchive({ destination: {} }) },
  },
  {
    rule: 'destination.volume.path must be relative and must not contain ..',
    accepted: { bootstrap: fromArchive({ destination: { volume: { claimName: 'backups', path: 'a/b' } } }) },
    rejected: { bootstrap: fromArchive({ destination: { volume: { claimName: 'backups', path: '../b' } } }) },
  },
  {
    rule: 'bootstrap.restore.volume.path must be relative and must not contain ..',
    accepted: { bootstrap: fromVolume('a..b/snapshot') },
    rejected: { bootstrap: fromVolume('a/../../b') },
  },
  {
    rule: 'destination requires exactly one of s3, azure and volume',
    accepted: { backup: { destination: toVolume } },
    rejected: { backup: { destination: { ...toVolume, s3: { bucket: 'mine', credentialsSecretName: 'mine' } } } },
  },
  {
    rule: 'destination requires exactly one of s3, azure and volume',
    accepted: { backup: { destination: { s3: { bucket: 'my_bucket', credentialsSecretName: 'mine' } } } },
    rejected: { backup: { destination: {} } },
  },
  {
    rule: 'destination.volume.path must be relative and must not contain ..',
    accepted: { backup: { destination: { volume: { claimName: 'mine', path: 'a/b' } } } },
    rejected: { backup: { destination: { volume: { claimName: 'mine', path: '/a' } } } },
  },
  ...(['* * * *', '60 3 * * *', '0 24 * * *', '@daily', '0 0 3 * * *'] as const).map((schedule) => ({
    rule: 'backup.schedule must be a five-field cron expression, such as 0 3 * * *',
    accepted: { backup: { destination: toVolume, schedule: '*/15 0-6/2,22 1,15 * MON-fri' } },
    rejected: { backup: { destination: toVolume, schedule } },
  })),
  {
    rule: 'backup.continuous requires backup.schedule: the archived log is replayed on top of a backup',
    accepted: { backup: { destination: toVolume, schedule: '0 3 * * *', continuous: true } },
    rejected: { backup: { destination: toVolume, continuous: true } },
  },
  {
    rule: 'backup.timeZone must be an IANA time zone, such as Europe/Berlin',
    accepted: { backup: { destination: toVolume, timeZone: 'America/Argentina/Buenos_Aires' } },
    rejected: { backup: { destination: toVolume, timeZone: 'Europe/Atlantis' } },
  },
  {
    rule: 'maintenance.windows.start must be a five-field cron expression, such as 0 2 * * 6',
    accepted: { maintenance: { windows: [{ start: '30 22 1-7 * sat', durationMinutes: 240 }] } },
    rejected: { maintenance: { windows: [{ start: 'saturday', durationMinutes: 240 }] } },
  },
  {
    rule: 'maintenance.timeZone must be an IANA time zone, such as Europe/Berlin',
    accepted: { maintenance: { windows: [nightly], timeZone: 'Asia/Kathmandu' } },
    rejected: { maintenance: { windows: [nightly], timeZone: 'Berlin' } },
  },
  {
    rule: 'each networkPolicy.clientsFrom entry requires either podSelector, namespaceSelector or both, or only ipBlock',
    accepted: { networkPolicy: { clientsFrom: [{ podSelector: {}, namespaceSelector: {} }, { ipBlock: office }] } },
    rejected: { networkPolicy: { clientsFrom: [{ podSelector: {}, ipBlock: office }] } },
  },
  {
    rule: 'each networkPolicy.clientsFrom entry requires either podSelector, namespaceSelector or both, or only ipBlock',
    accepted: { networkPolicy: { clientsFrom: [] } },
    rejected: { networkPolicy: { clientsFrom: [{}] } },
  },
  {
    rule: 'matchExpressions values are required for In and NotIn, and not allowed for other operators',
    accepted: withExpressions({ operator: 'In', values: ['a'] }, { operator: 'Exists' }),
    rejected: withExpressions({ operator: 'NotIn' }),
  },
  {
    rule: 'matchExpressions values are required for In and NotIn, and not allowed for other operators',
    accepted: withExpressions({ operator: 'DoesNotExist', values: [] }),
    rejected: withExpressions({ operator: 'Exists', values: ['a'] }),
  },
  {
    rule: 'quorumRecovery.acknowledge requires mode Manual',
    accepted: { quorumRecovery: { mode: 'Manual', acknowledge: 'n' } },
    rejected: { quorumRecovery: { mode: 'Never', acknowledge: 'n' } },
  },
  {
    rule: 'quorumRecovery.survivor requires quorumRecovery.acknowledge',
    accepted: { quorumRecovery: { acknowledge: 'n', survivor: 'db-1' } },
    rejected: { quorumRecovery: { survivor: 'db-1' } },
  },
];

/**
 * Specs that violate the schema's types, bounds and patterns instead of a validation rule. Each is listed with the
 * field that the error names.
 */
export const refusedBySchema: readonly (readonly [string, unknown])[] = [
  ['spec.replicas', { replicas: 10 }],
  ['spec.readReplicas', { readReplicas: -1 }],
  ['spec.version', { version: 'v1' }],
  ['spec.storage.size', { storage: { size: '1 GB' } }],
  ['spec.resources.limits.memory', { resources: { limits: { memory: 'much' } } }],
  ['spec.restartedAt', { restartedAt: 'yesterday' }],
  ['spec.monitoring.dashboards', { monitoring: { dashboards: 'enabled' } }],
  ['spec.maintenance.windows', { maintenance: { windows: [] } }],
  ['spec.maintenance.windows', { maintenance: { windows: [{ ...nightly, durationMinutes: 5 }] } }],
  ['spec.updateStrategy.type', { updateStrategy: { type: 'RollingUpdate' } }],
  ['spec.networkPolicy.clientsFrom', { networkPolicy: {} }],
  ['spec.bootstrap.follow.endpoints', { bootstrap: { follow: { endpoints: ['10.0.1.1:2379'] } } }],
  ['spec.bootstrap.restore.url', { bootstrap: { restore: { url: 'ftp://example.com' } } }],
  ['spec.config.heartbeatIntervalMilliseconds', { config: { heartbeatIntervalMilliseconds: 1 } }],
];
