/**
 * `spec` of a RaftCluster: the one source of its type, of the schema in the CRD and of `kubectl explain`. Defaults are
 * written into objects by the API server; parsing an object again gives the same. What the schema alone cannot refuse,
 * rules in CEL do: there is no webhook, so nothing that a user writes depends on an operator that runs.
 */
import { z } from 'zod';
import { backupSpec } from './backup.ts';
import { backupLocation } from './backup-destination.ts';
import { networkPolicySpec } from './network-policy.ts';
import { quantityBetween } from './quantity-fields.ts';
import { listMap, quantityCompare, type Rule, rules } from './rules.ts';
import { scheduleField, timeZoneField } from './schedule-fields.ts';

/** A part of a core type that is handed to the pod as it is. */
const opaque = z.record(z.string(), z.unknown());
/** An element of a list of core types, known by its name; the rest of it is handed on. */
const named = z.looseObject({
  name: z.string().min(1).max(253).describe('Name of the entry, which is unique in this list.'),
});
const localObject = z.object({ name: z.string().min(1).max(253).describe('Name of a Secret in this namespace.') });
const text = z.record(z.string(), z.string()).meta({ maxProperties: 64 });

const ownKey =
  "k.startsWith('quorate.dev/') || k == 'app.kubernetes.io/name' || k == 'app.kubernetes.io/instance' || k == 'app.kubernetes.io/managed-by'";
/** Labels or annotations. */
function foreignKeys(what: string): typeof text {
  return text.meta(
    rules({
      rule: `self.all(k, !(${ownKey}))`,
      message: `${what} quorate.dev/… and app.kubernetes.io/name, instance and managed-by belong to the operator`,
    }),
  );
}

const storage = z
  .object({
    size: quantityBetween('storage.size', '64Mi', '64Ti')
      .default('1Gi')
      .describe(
        "Size of each member's volume. It can grow, never shrink; a growth that cannot be given can be taken back.",
      ),
    growTo: quantityBetween('storage.growTo', '64Mi', '64Ti')
      .optional()
      .describe(
        'Up to this size volumes grow by themselves when less than a fifth is free, at most once in six hours; not at all when not given.',
      ),
    storageClassName: z
      .string()
      .max(253)
      .optional()
      .describe("Storage class of the volumes; the cluster's default when not given. Cannot change."),
    reclaimPolicy: z
      .enum(['Retain', 'Delete'])
      .default('Retain')
      .describe('What happens to the volumes when the RaftCluster is deleted.'),
    scaleDownPolicy: z
      .enum(['Retain', 'Delete'])
      .default('Delete')
      .describe('What happens to the volume of a member that was scaled away, once its removal is proved.'),
  })
  .meta(
    rules(
      {
        rule: 'has(self.storageClassName) == has(oldSelf.storageClassName) && (!has(self.storageClassName) || self.storageClassName == oldSelf.storageClassName)',
        message: 'storage.storageClassName cannot change: restore a snapshot into a new RaftCluster instead',
      },
      {
        rule: `!has(self.growTo) || ${quantityCompare('self.growTo', '>=', 'self.size')}`,
        message: 'storage.growTo must be at least storage.size',
        fieldPath: '.growTo',
      },
    ),
  );

const config = z
  .object({
    heartbeatIntervalMilliseconds: z
      .int()
      .min(10)
      .max(10_000)
      .default(100)
      .describe('How often a leader lets its followers know.'),
    electionTimeoutMilliseconds: z
      .int()
      .min(50)
      .max(60_000)
      .default(1000)
      .describe('How long a follower waits without a leader before it stands for election; at least five heartbeats.'),
    requestTimeoutMilliseconds: z
      .int()
      .min(100)
      .max(600_000)
      .default(5000)
      .describe('How long a request may take when it does not say so itself.'),
    maxRequestSize: quantityBetween('config.maxRequestSize', '1Ki', '64Mi')
      .default('1536Ki')
      .describe('Largest value or transaction.'),
    maxLogSize: quantityBetween('config.maxLogSize', '1Mi', '64Gi')
      .default('16Mi')
      .describe(
        'The log is cut when it holds more than this. It is in memory, too. A leader keeps more for a member that lags or is away.',
      ),
    minFreeSpace: quantityBetween('config.minFreeSpace', '0', '512Gi')
      .optional()
      .describe(
        'With less space than this on the volume, writes that grow the store are refused, until there is half as much again. At most half of storage.size; when not given a tenth of it, at most 256Mi.',
      ),
    snapshotBytesPerSecond: quantityBetween('config.snapshotBytesPerSecond', '0', '100G')
      .default('64Mi')
      .describe('How fast a snapshot is sent to another member; 0 is no limit.'),
    autoCompactionRetentionMinutes: z
      .int()
      .min(0)
      .max(5_256_000)
      .default(60)
      .describe('How long old revisions are kept for reads and watches of the past; 0 keeps all.'),
    logLevel: z
      .enum(['debug', 'info', 'warn', 'error'])
      .default('info')
      .describe("Least level of the members' log lines."),
  })
  .meta(
    rules({
      rule: 'self.electionTimeoutMilliseconds >= 5 * self.heartbeatIntervalMilliseconds',
      message: 'config.electionTimeoutMilliseconds must be at least 5 times config.heartbeatIntervalMilliseconds',
      fieldPath: '.electionTimeoutMilliseconds',
    }),
  );

const amounts = z
  .record(
    z.string(),
    z.union([z.string(), z.int()]).meta({
      'x-kubernetes-int-or-string': true,
      maxLength: 20,
      pattern: String.raw`^[0-9]+(\.[0-9]+)?(m|[kMGTP]i?)?$`,
    }),
  )
  .meta({ maxProperties: 16 });

const resources = z
  .object({
    requests: amounts.optional().describe('What a node must have for the member to run there.'),
    limits: amounts
      .optional()
      .describe(
        'What the member may not exceed. Half of the memory is for the heap; the rest for the store and buffers.',
      ),
  })
  .meta(
    rules(
      {
        rule: "!has(self.limits) || !('memory' in self.limits) || quantity(string(self.limits['memory'])).compareTo(quantity('128Mi')) >= 0",
        message: 'resources.limits.memory must be at least 128Mi: a member does not start with less',
      },
      {
        rule: "!has(self.limits) || !has(self.requests) || ['cpu', 'memory'].all(r, !(r in self.limits) || !(r in self.requests) || quantity(string(self.requests[r])).compareTo(quantity(string(self.limits[r]))) <= 0)",
        message: 'resources.requests must not exceed resources.limits',
      },
    ),
  );

const scheduling = z
  .object({
    defaults: z
      .enum(['Preferred', 'Required', 'None'])
      .default('Preferred')
      .describe(
        'Members on different nodes, spread over zones: preferred, required, or left to the fields below. Required needs nodes with the label topology.kubernetes.io/zone, or no pod finds a node; where nodes have none, set topologySpreadConstraints to [] beside it: then only different nodes are required.',
      ),
    nodeSelector: text.optional().describe('Labels that a node must have.'),
    affinity: z
      .object({
        nodeAffinity: opaque.optional().describe('Which nodes the pods prefer or need, as in a Pod.'),
        podAffinity: opaque.optional().describe('Beside which other pods the pods run, as in a Pod.'),
        podAntiAffinity: opaque
          .optional()
          .describe(
            'Which other pods the pods stay away from, as in a Pod. It replaces the default, by which members are apart.',
          ),
      })
      .optional()
      .describe('Affinity of the pods, as in a Pod.'),
    tolerations: z.array(opaque).max(64).optional().describe('Tolerations of the pods, as in a Pod.'),
    topologySpreadConstraints: z
      .array(opaque)
      .max(16)
      .optional()
      .describe(
        'How the pods are spread, as in a Pod. It replaces the default, by which members are spread over zones.',
      ),
    priorityClassName: z.string().max(253).optional().describe('Priority class of the pods.'),
  })
  .meta(
    rules({
      rule: "self.defaults != 'Required' || !has(self.affinity) || !has(self.affinity.podAntiAffinity)",
      message:
        'scheduling.affinity.podAntiAffinity replaces what scheduling.defaults: Required asks for: choose one of them',
      fieldPath: '.affinity',
    }),
  );

const podTemplate = z
  .object({
    labels: foreignKeys('labels').default({}).describe('More labels of the pods.'),
    annotations: foreignKeys('annotations').default({}).describe('More annotations of the pods.'),
    env: z
      .array(named)
      .max(64)
      .default([])
      .describe("More variables of the member's container, and of the one that fetches a snapshot, as in a Container.")
      .meta({
        ...listMap('name'),
        ...rules({
          rule: "self.all(e, !e.name.startsWith('QUORATE_') && !(e.name in ['POD_NAME', 'POD_NAMESPACE', 'NODE_OPTIONS']))",
          message:
            'variables QUORATE_…, POD_NAME, POD_NAMESPACE and NODE_OPTIONS belong to the operator: see spec.config',
        }),
      }),
    sidecars: z
      .array(named)
      .max(16)
      .default([])
      .describe('More containers, as in a Pod.')
      .meta({
        ...listMap('name'),
        ...rules({
          rule: "self.all(c, c.name != 'member' && !c.name.startsWith('quorate-'))",
          message: 'containers member and quorate-… belong to the operator',
        }),
      }),
    volumes: z
      .array(named)
      .max(32)
      .default([])
      .describe('More volumes, as in a Pod.')
      .meta({
        ...listMap('name'),
        ...rules({
          rule: "self.all(v, v.name != 'data' && !v.name.startsWith('quorate-'))",
          message: 'volumes data and quorate-… belong to the operator',
        }),
      }),
    volumeMounts: z
      .array(
        named.extend({
          mountPath: z
            .string()
            .min(1)
            .max(1024)
            .describe('Path of the mount in the container, which is unique in this list.'),
        }),
      )
      .max(32)
      .default([])
      .describe('More mounts of the same containers, as in a Container.')
      .meta({
        ...listMap('mountPath'),
        ...rules({
          rule: "self.all(m, !['/data', '/etc/quorate', '/restore'].exists(p, m.mountPath == p || m.mountPath.startsWith(p + '/')))",
          message: 'paths below /data, /etc/quorate and /restore belong to the operator',
        }),
      }),
    serviceAccountName: z
      .string()
      .max(253)
      .optional()
      .describe('Service account of the pods; no token of it is mounted.'),
  })
  .meta(
    rules({
      rule: 'self.volumeMounts.all(m, self.volumes.exists(v, v.name == m.name))',
      message: 'podTemplate.volumeMounts must name volumes of podTemplate.volumes',
      fieldPath: '.volumeMounts',
    }),
  );

/** A DNS name, which may have a wildcard, or an IP address. */
const host = z
  .string()
  .max(253)
  .regex(/^((\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*|[0-9a-f]*:[0-9a-f:]*(:[0-9.]+)?)$/);

const services = z.object({
  client: z
    .object({
      type: z.enum(['ClusterIP', 'NodePort', 'LoadBalancer']).default('ClusterIP').describe('Type of the Service.'),
      annotations: foreignKeys('annotations').default({}).describe('Annotations of the Service.'),
      hostnames: z
        .array(host)
        .max(32)
        .default([])
        .describe(
          'DNS names and IP addresses by which clients from outside come to it: the certificate of tls.client.mode OperatorManaged is valid for them, too.',
        ),
    })
    .prefault({})
    .describe('Service NAME: every member that is ready.'),
  leader: z
    .object({ enabled: z.boolean().default(true).describe('Whether the Service exists.') })
    .prefault({})
    .describe('Service NAME-leader: the leader alone.'),
  readOnly: z
    .object({ enabled: z.boolean().default(false).describe('Whether the Service exists.') })
    .prefault({})
    .describe('Service NAME-read: the read replicas.'),
});

const disruption = z.object({
  mode: z
    .enum(['Auto', 'Disabled'])
    .default('Auto')
    .describe(
      'Whether drains are held up for the quorum. Auto: a PodDisruptionBudget keeps a quorum of voters where there are three or more.',
    ),
  unhealthyPodEvictionPolicy: z
    .enum(['IfHealthyBudget', 'AlwaysAllow'])
    .default('IfHealthyBudget')
    .describe('When a drain may evict pods that are not ready, as in a PodDisruptionBudget.'),
});

const healing = z.object({
  mode: z.enum(['Enabled', 'Disabled']).default('Enabled').describe('Whether lost members are replaced.'),
  notReadyAfterSeconds: z
    .int()
    .min(10)
    .max(86_400)
    .default(300)
    .describe('How long a member must be lost before it is replaced.'),
  maxReplacementsPerHour: z
    .int()
    .min(1)
    .max(100)
    .default(2)
    .describe('How many members may be replaced in an hour. Where more are lost, something else is wrong.'),
});

const updateStrategy = z.object({
  type: z
    .enum(['Rolling', 'Manual'])
    .default('Rolling')
    .describe('Who restarts outdated pods. Rolling: the operator, one at a time. Manual: you do, by deleting them.'),
  minReadySeconds: z
    .int()
    .min(0)
    .max(3600)
    .default(5)
    .describe('How long a restarted member must be ready before the next.'),
});

const maintenance = z.object({
  windows: z
    .array(
      z.object({
        start: scheduleField('maintenance.windows.start', '0 2 * * 6').describe(
          'When the window opens, in the five fields of cron, as 0 2 * * 6.',
        ),
        durationMinutes: z.int().min(15).max(10_080).describe('How long the window is open.'),
      }),
    )
    .min(1)
    .max(16)
    .describe('The windows. They may overlap, and last over midnight.'),
  timeZone: timeZoneField('maintenance.timeZone')
    .default('UTC')
    .describe('Time zone in which the windows open, as Europe/Berlin.'),
});

const monitoringMode = z.enum(['Auto', 'Enabled', 'Disabled']);

const monitoring = z.object({
  podMonitor: monitoringMode
    .default('Auto')
    .describe('PodMonitor of the members. Auto: if the API server has the kind. Enabled: Degraded without it.'),
  prometheusRule: monitoringMode
    .default('Auto')
    .describe(
      'Alerts of this cluster. Auto: if the API server has the kind, and the chart does not bring them. Enabled: Degraded without it.',
    ),
  dashboards: monitoringMode
    .default('Auto')
    .describe(
      "GrafanaDashboard of this cluster's members. Auto: if the API server has the kind. Enabled: Degraded without it.",
    ),
  labels: foreignKeys('labels')
    .default({})
    .describe(
      "More labels of these objects. Prometheus chooses by them: one of the chart kube-prometheus-stack takes only what has the label release with its release's name.",
    ),
});

const tls = z.object({
  mode: z
    .enum(['Disabled', 'Secret', 'OperatorManaged'])
    .describe(
      'Secret: certificates from a Secret of yours. OperatorManaged: issued and rotated by the operator. Cannot change.',
    ),
  secretName: z
    .string()
    .min(1)
    .max(253)
    .optional()
    .describe('Secret with tls.crt, tls.key and ca.crt, for the mode Secret.'),
});

/** Rules against switching TLS on or off: members of two modes could not talk to each other while the change rolls. */
function tlsRules(use: 'peer' | 'client'): readonly Rule[] {
  return [
    {
      rule: "has(self.secretName) == (self.mode == 'Secret')",
      message: `tls.${use}.secretName belongs to the mode Secret: give it there, and only there`,
    },
    {
      rule: 'self.mode == oldSelf.mode',
      message: `tls.${use}.mode cannot change: restore a snapshot into a new RaftCluster instead`,
      fieldPath: '.mode',
    },
  ];
}

const tlsModes = z.object({
  peer: tls
    .extend({ mode: tls.shape.mode.default('OperatorManaged') })
    .meta(rules(...tlsRules('peer')))
    .prefault({})
    .describe('Encryption between members.'),
  client: tls
    .extend({
      mode: tls.shape.mode.default('Disabled'),
      clientCertificates: z
        .enum(['None', 'Optional', 'Required'])
        .default('None')
        .describe(
          'Whether clients show a certificate. One who does may make administrative calls, unless it is that of a RaftUser.',
        ),
    })
    .meta(
      rules(...tlsRules('client'), {
        rule: "self.mode != 'Disabled' || self.clientCertificates == 'None'",
        message: 'tls.client.clientCertificates needs a tls.client.mode other than Disabled',
        fieldPath: '.clientCertificates',
      }),
    )
    .prefault({})
    .describe('Encryption between clients and members.'),
});

const archive = backupLocation
  .extend({
    clusterId: z
      .string()
      .regex(/^[0-9a-f]{16}$/)
      .optional()
      .describe(
        'Id of the cluster whose backups these are: status.clusterID of the old RaftCluster. Not needed where those of one cluster are alone.',
      ),
    time: z.iso
      .datetime({ offset: true })
      .max(64)
      .optional()
      .describe(
        'The last moment that counts, as 2026-12-18T14:05:00Z; the newest state when neither this nor revision is given.',
      ),
    revision: z.int().min(1).optional().describe('The last revision that counts.'),
  })
  .meta(
    rules({
      rule: '!has(self.time) || !has(self.revision)',
      message: 'bootstrap.restore.archive takes time or revision, not both',
    }),
  );

const restore = z
  .object({
    url: z
      .string()
      .max(2048)
      .regex(/^https?:\/\/.+$/)
      .optional()
      .describe(
        'Where the snapshot is fetched: http or https. For a certificate of an authority of your own, mount that authority by podTemplate, and name its file there in the variable NODE_EXTRA_CA_CERTS.',
      ),
    volume: z
      .object({
        claimName: z
          .string()
          .min(1)
          .max(253)
          .describe('Name of a PersistentVolumeClaim in this namespace, which all founders mount read-only.'),
        path: z
          .string()
          .min(1)
          .max(1024)
          .describe("Path of the snapshot's file on the volume, from its root.")
          .meta(
            rules({
              rule: "!self.startsWith('/') && !self.split('/').exists(p, p == '..')",
              message: 'bootstrap.restore.volume.path must be relative and have no ..',
            }),
          ),
      })
      .optional()
      .describe('A snapshot on a volume.'),
    archive: archive
      .optional()
      .describe('Backups to begin with: of any cluster, also of one of which nothing else is left.'),
    goOn: z
      .boolean()
      .optional()
      .describe(
        'For the snapshot of an etcd that has ended: revisions go on, and watches with them, instead of rising by 10^12.',
      ),
  })
  .meta(
    rules(
      {
        rule: '[has(self.url), has(self.volume), has(self.archive)].filter(given, given).size() == 1',
        message: 'bootstrap.restore needs exactly one of url, volume and archive',
      },
      {
        rule: '!has(self.goOn) || !self.goOn || !has(self.archive)',
        message: 'bootstrap.restore.goOn is for the snapshot of an etcd, from a url or a volume',
      },
    ),
  );

const follow = z.object({
  endpoints: z
    .array(
      z
        .string()
        .max(2048)
        .regex(/^https?:\/\/[^,]+$/),
    )
    .min(1)
    .max(16)
    .describe('Client URLs of the etcd, or of the other cluster, as https://10.0.1.1:2379.'),
  secretName: z
    .string()
    .min(1)
    .max(253)
    .optional()
    .describe(
      'Name of a Secret with what the source asks for: ca.crt, tls.crt and tls.key, username and password of a user with the role root, token of another Quorate.',
    ),
  mode: z
    .enum(['Follow', 'Switch', 'SwitchFrozen'])
    .default('Follow')
    .describe(
      'Follow: the cluster stays up to date, and takes no writes. Switch: it compares all keys, stops writes to the source, and takes over. SwitchFrozen: the same where nobody writes to the source any more.',
    ),
});

const bootstrap = z
  .object({
    restore: restore.optional().describe('Snapshot that the cluster begins with, from exactly one source.'),
    follow: follow
      .optional()
      .describe(
        'An etcd that runs, or another cluster, which this one copies and follows until it takes over. It can change at any time.',
      ),
  })
  .meta(
    rules({
      rule: 'has(self.restore) != has(self.follow)',
      message: 'bootstrap needs exactly one of restore and follow',
    }),
  );

const quorumRecovery = z
  .object({
    mode: z
      .enum(['Never', 'Manual'])
      .default('Manual')
      .describe(
        'Whether a lost quorum can be recovered. Manual: status offers it, and it is done once you have acknowledged it.',
      ),
    acknowledge: z
      .string()
      .max(64)
      .optional()
      .describe('Your consent to lose what only the lost members had: a copy of status.quorumRecovery.nonce.'),
    survivor: z
      .string()
      .max(63)
      .optional()
      .describe('Name of the member to go on from; the most advanced one that answers when not given.'),
  })
  .meta(
    rules(
      {
        rule: "self.mode == 'Manual' || !has(self.acknowledge)",
        message: 'quorumRecovery.acknowledge needs the mode Manual',
        fieldPath: '.acknowledge',
      },
      {
        rule: 'has(self.acknowledge) || !has(self.survivor)',
        message: 'quorumRecovery.survivor needs quorumRecovery.acknowledge: it is part of the consent',
        fieldPath: '.survivor',
      },
    ),
  );

export const raftClusterSpec = z
  .object({
    replicas: z
      .int()
      .min(0)
      .max(9)
      .default(3)
      .describe('Number of voting members. 0 stops the pods and keeps every volume.'),
    readReplicas: z.int().min(0).max(20).default(0).describe('Number of members that follow and never vote.'),
    image: z.string().min(1).max(1024).optional().describe("Image of the members; the operator's own when not given."),
    imagePullPolicy: z
      .enum(['Always', 'IfNotPresent', 'Never'])
      .default('IfNotPresent')
      .describe('When the image is pulled, as in a Container.'),
    imagePullSecrets: z
      .array(localObject)
      .max(16)
      .default([])
      .describe('Secrets for pulling the image, as in a Pod.')
      .meta(listMap('name')),
    version: z
      .string()
      .max(64)
      .regex(/^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$/)
      .optional()
      .describe('Version that the image must have; the way from the running one is checked.'),
    progressDeadlineSeconds: z
      .int()
      .min(1)
      .max(86_400)
      .default(600)
      .describe('How long nothing may come of the plan before the condition Progressing is False.'),
    storage: storage.prefault({}).describe("The members' volumes."),
    config: config.prefault({}).describe('Settings of the members.'),
    resources: resources
      .prefault({ requests: { cpu: '100m', memory: '256Mi' }, limits: { memory: '1Gi' } })
      .describe("Processor time and memory of the member's container, as in a Container."),
    scheduling: scheduling.prefault({}).describe('Where the pods run.'),
    podTemplate: podTemplate.prefault({}).describe('What else the pods have.'),
    podSecurityContext: opaque
      .optional()
      .describe('Security context of the pods, as in a Pod. Fields that you give replace the restricted defaults.'),
    securityContext: opaque
      .optional()
      .describe(
        'Security context of the containers, as in a Container. Fields that you give replace the restricted defaults.',
      ),
    services: services.prefault({}).describe('Services that lead to the members.'),
    networkPolicy: networkPolicySpec
      .optional()
      .describe(
        'NetworkPolicies of the pods, which let pass what the cluster needs, and clients from where you say; none when not given.',
      ),
    disruption: disruption.prefault({}).describe('How drains are kept from taking the quorum.'),
    healing: healing.prefault({}).describe('When lost members are replaced.'),
    updateStrategy: updateStrategy.prefault({}).describe('How changes reach the pods.'),
    maintenance: maintenance
      .optional()
      .describe(
        "When the members may take a new image of the operator's; at any time when not given. Nothing else waits for it.",
      ),
    monitoring: monitoring.prefault({}).describe('What Prometheus and Grafana are given.'),
    tls: tlsModes.prefault({}).describe('Encryption between members, and between clients and members.'),
    authentication: z
      .enum(['Enabled', 'Disabled'])
      .optional()
      .describe(
        'Whether every call needs a user. Enabled locks out each client that shows none, so give them RaftUsers first; Disabled lets everybody in again. When not given, it stays as it is.',
      ),
    bootstrap: bootstrap
      .optional()
      .describe(
        'How the cluster is formed, once; empty when not given. It can be corrected until there are founders, and taken out when the cluster has formed.',
      ),
    backup: backupSpec.optional().describe('Backups that are proved; none when not given.'),
    quorumRecovery: quorumRecovery.prefault({}).describe('What happens when a quorum is lost for good.'),
    paused: z.boolean().default(false).describe('Whether the operator only looks, and changes nothing.'),
    deletionProtection: z
      .boolean()
      .default(false)
      .describe('Whether a deletion of the RaftCluster waits. Its pods and volumes stay until this is false.'),
    restartedAt: z.iso
      .datetime({ offset: true })
      .max(64)
      .optional()
      .describe('A time (RFC 3339). Change it to restart all pods in order.'),
  })
  .meta(
    rules({
      // Writes go on again when one and a half times this much is free, which a file system of that size must be able
      // to have.
      rule: '!has(self.config.minFreeSpace) || quantity(self.config.minFreeSpace).add(quantity(self.config.minFreeSpace)).compareTo(quantity(self.storage.size)) <= 0',
      message: 'config.minFreeSpace must be at most half of storage.size',
      fieldPath: '.config.minFreeSpace',
    }),
  );

/** The rules about the whole object. */
export const raftClusterRules: Record<string, unknown> = rules(
  {
    rule: "self.metadata.name.size() <= 45 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')",
    message:
      'metadata.name must be at most 45 lowercase letters, digits and hyphens and begin with a letter: Services and pods are named after it',
  },
  {
    rule: "!['-read', '-leader', '-peers'].exists(s, self.metadata.name.endsWith(s))",
    message:
      'metadata.name must not end in -read, -leader or -peers: the Services of another RaftCluster may be named so',
  },
  {
    // Until founders are written down they may begin with anything. Once the cluster has formed, what it began with is of use to nobody,
    // and would be done again after an accident: it may go. A cluster that follows goes on until its user lets it take over.
    rule: 'has(self.spec.bootstrap) == has(oldSelf.spec.bootstrap) && (!has(self.spec.bootstrap) || self.spec.bootstrap == oldSelf.spec.bootstrap || (has(self.spec.bootstrap.follow) && has(oldSelf.spec.bootstrap.follow))) || (has(self.status.hasFormed) && self.status.hasFormed ? !has(self.spec.bootstrap) : !has(self.status.founding))',
    message:
      'bootstrap cannot change once founders are chosen: a cluster is formed once. When it has formed, bootstrap may be taken out',
    fieldPath: '.spec.bootstrap',
  },
  {
    // This rule is about the whole object, since only the status knows how large the volumes have become.
    // Kubernetes takes less than a claim has asked for only if that is more than it has.
    rule: [
      quantityCompare('self.spec.storage.size', '>=', 'oldSelf.spec.storage.size'),
      `(has(self.status.requestedSize) && ${quantityCompare('self.spec.storage.size', '>=', 'self.status.requestedSize')})`,
      `(has(self.status.volumeSize) && ${quantityCompare('self.spec.storage.size', '>', 'self.status.volumeSize')})`,
    ].join(' || '),
    message:
      'storage.size can grow, never shrink. A growth that cannot be given is taken back to status.requestedSize, one that failed to more than status.volumeSize',
    fieldPath: '.spec.storage.size',
  },
);

export type RaftClusterSpec = z.output<typeof raftClusterSpec>;
/** The spec as a user may write it. */
export type RaftClusterSpecInput = z.input<typeof raftClusterSpec>;
