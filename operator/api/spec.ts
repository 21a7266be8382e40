/**
 * The `spec` of a RaftCluster: the single source of its type, its CRD schema and `kubectl explain`. The API server
 * fills in the defaults, and parsing is idempotent. CEL rules validate what the schema cannot. There is no webhook, so
 * users can write objects while the operator is down.
 */
import * as z from 'zod';
import { backupSpec } from './backup.ts';
import { networkPolicySpec } from './network-policy.ts';
import { listMap, rules } from './rules.ts';
import { auxiliaryResources } from './spec/auxiliary-resources.ts';
import { disruption, healing, maintenance, quorumRecovery, updateStrategy } from './spec/availability.ts';
import { bootstrap } from './spec/bootstrap.ts';
import { commonMetadata } from './spec/common-metadata.ts';
import { config } from './spec/config.ts';
import { opaque } from './spec/fields.ts';
import { monitoring } from './spec/monitoring.ts';
import { podTemplate, resources, scheduling } from './spec/pod.ts';
import { secretTemplate } from './spec/secrets.ts';
import { services } from './spec/services.ts';
import { storage } from './spec/storage.ts';
import { tlsModes } from './spec/tls.ts';
import { users } from './spec/users.ts';

const localObject = z.object({ name: z.string().min(1).max(253).describe('Name of a Secret in this namespace.') });

export const raftClusterSpec = z
  .object({
    replicas: z
      .int()
      .min(0)
      .max(9)
      .default(3)
      .describe(
        'Number of voting members. 0 hibernates the cluster: the pods stop, and the volumes are retained. Defaults to 3.',
      ),
    readReplicas: z
      .int()
      .min(0)
      .max(20)
      .default(0)
      .describe('Number of read replicas: non-voting members (learners) that replicate the log. Defaults to 0.'),
    image: z
      .string()
      .min(1)
      .max(1024)
      .optional()
      .describe("Container image of the members. Defaults to the operator's image."),
    imagePullPolicy: z
      .enum(['Always', 'IfNotPresent', 'Never'])
      .default('IfNotPresent')
      .describe('Image pull policy, as in a Container. Defaults to IfNotPresent.'),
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
      .describe(
        'Expected Quorate version of the image. If set, the operator validates the upgrade path from the running version.',
      ),
    progressDeadlineSeconds: z
      .int()
      .min(1)
      .max(86_400)
      .default(600)
      .describe('Seconds without progress before the Progressing condition becomes False. Defaults to 600.'),
    storage: storage.prefault({}).describe('Persistent storage of the members.'),
    config: config.prefault({}).describe('Server settings of the members.'),
    resources: resources
      .prefault({ requests: { cpu: '100m', memory: '512Mi' }, limits: { memory: '1Gi' } })
      .describe(
        'CPU and memory of the member container, as in a Container. A member needs a memory limit of at least 256Mi. Defaults to requests of 100m CPU and 512Mi memory, and a memory limit of 1Gi.',
      ),
    auxiliaryResources: auxiliaryResources
      .optional()
      .describe('CPU and memory of pods that are not members. Each entry defaults to spec.resources.'),
    scheduling: scheduling.prefault({}).describe('Scheduling constraints of the pods.'),
    podTemplate: podTemplate.prefault({}).describe('Additional settings for the pods.'),
    commonMetadata: commonMetadata
      .optional()
      .describe(
        "Labels and annotations for all of the cluster's objects, including pods and PersistentVolumeClaims. A change restarts no member. More specific fields, such as podTemplate.labels, take precedence.",
      ),
    podSecurityContext: opaque
      .optional()
      .describe('Security context of the pods, as in a Pod. Fields that you set override the restricted defaults.'),
    securityContext: opaque
      .optional()
      .describe(
        'Security context of the containers, as in a Container. Fields that you set override the restricted defaults.',
      ),
    omitUserIDs: z
      .boolean()
      .optional()
      .describe(
        'Omits the default runAsUser, runAsGroup and fsGroup (65532) from all pods, so that a platform such as OpenShift can assign them. Defaults to false.',
      ),
    services: services.prefault({}).describe('Services that expose the members.'),
    networkPolicy: networkPolicySpec
      .optional()
      .describe(
        "Creates NetworkPolicies that allow the cluster's own traffic and the listed clients. If unset, and authentication is unset and off, the policy NAME-default-access admits only clients in the same namespace. With Linkerd, first exclude ports 2379-2381 from the proxy, or the members lose contact with each other.",
      ),
    disruption: disruption.prefault({}).describe('Protection of the quorum during node drains.'),
    healing: healing.prefault({}).describe('Automatic replacement of failed members.'),
    updateStrategy: updateStrategy.prefault({}).describe('How pods are updated after a change.'),
    maintenance: maintenance
      .optional()
      .describe(
        'Maintenance windows in which the members may start an upgrade to a new operator image. Other changes do not wait for a window. If unset, upgrades can start at any time.',
      ),
    monitoring: monitoring.prefault({}).describe('Prometheus and Grafana integration.'),
    tls: tlsModes.prefault({}).describe('TLS for peer and client connections.'),
    authentication: z
      .enum(['Enabled', 'Disabled'])
      .optional()
      .describe(
        'Whether clients must authenticate. Enabled rejects all unauthenticated clients. Disabled allows all clients, from any namespace. If unset, anonymous access is limited to the namespace, and a RaftUser, a NodePort or a LoadBalancer turns authentication on. Only Disabled turns it off.',
      ),
    users: users.optional().describe('Namespaces that may create RaftUsers for this cluster, and the root password.'),
    secretTemplate: secretTemplate
      .optional()
      .describe(
        'Metadata of the Secrets that the operator generates for this cluster: the admin token, the CAs and the member certificates. Each RaftUser has its own secretTemplate.',
      ),
    bootstrap: bootstrap
      .optional()
      .describe(
        'Initial data of the cluster. If unset, the cluster starts empty. You can change this field until the initial members are chosen, and remove it after bootstrap.',
      ),
    backup: backupSpec
      .optional()
      .describe('Verified backups and point-in-time recovery. If unset, no backups are taken.'),
    quorumRecovery: quorumRecovery.prefault({}).describe('Disaster recovery after a permanent loss of quorum.'),
    paused: z
      .boolean()
      .default(false)
      .describe(
        'Stops the operator from changing the cluster. It still updates the status, revokes credentials and applies deletionProtection. Defaults to false.',
      ),
    deletionProtection: z
      .boolean()
      .default(false)
      .describe(
        'Blocks the deletion of the RaftCluster: its pods and volumes remain until this is false. Defaults to false.',
      ),
    restartedAt: z.iso
      .datetime({ offset: true })
      .max(64)
      .optional()
      .describe('A timestamp (RFC 3339). Change it to trigger a rolling restart.'),
  })
  .meta(
    rules({
      // Writes resume once 1.5 times `minFreeSpace` is free, so the volume must be large enough for that.
      rule: '!has(self.config.minFreeSpace) || quantity(self.config.minFreeSpace).add(quantity(self.config.minFreeSpace)).compareTo(quantity(self.storage.size)) <= 0',
      message: 'config.minFreeSpace must be at most half of storage.size',
      fieldPath: '.config.minFreeSpace',
    }),
  );

/** Validation rules for the whole object. */
export const raftClusterRules: Record<string, unknown> = rules(
  {
    rule: "self.metadata.name.size() <= 45 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')",
    message:
      'metadata.name must start with a letter and have at most 45 lowercase letters, digits and hyphens: ' +
      'Services and pods are named after it',
  },
  {
    rule: "!['-read', '-leader', '-peers'].exists(s, self.metadata.name.endsWith(s))",
    message:
      'metadata.name must not end in -read, -leader or -peers: it could collide with the Services of another ' +
      'RaftCluster',
  },
  {
    rule: "!has(self.spec.services.peerServiceName) || (self.spec.services.peerServiceName == self.metadata.name ? self.spec.services.client.type == 'ClusterIP' : !['-read', '-leader', '-deletion-marker'].exists(s, self.spec.services.peerServiceName.endsWith(s)))",
    message:
      'services.peerServiceName must not end in -read, -leader or -deletion-marker, and can equal metadata.name only if services.client.type is ClusterIP',
  },
  {
    // The members may have imported the data before the status shows it.
    rule: '!has(oldSelf.spec.bootstrap) || !has(oldSelf.spec.bootstrap.etcd) || (has(self.spec.bootstrap) && has(self.spec.bootstrap.etcd)) || (has(self.status.hasFormed) && self.status.hasFormed)',
    message: 'bootstrap.etcd cannot be removed before the import has finished: delete the RaftCluster instead',
    fieldPath: '.spec.bootstrap',
  },
  {
    // `bootstrap` may change until the initial members are recorded. After bootstrap, the user may remove the field, so
    // that recreating the RaftCluster after an accident does not restore the old data again. A standby's `follow` may
    // change at any time.
    rule: 'has(self.spec.bootstrap) == has(oldSelf.spec.bootstrap) && (!has(self.spec.bootstrap) || self.spec.bootstrap == oldSelf.spec.bootstrap || (has(self.spec.bootstrap.follow) && has(oldSelf.spec.bootstrap.follow))) || (has(self.status.hasFormed) && self.status.hasFormed ? !has(self.spec.bootstrap) : !has(self.status.founding))',
    message:
      'bootstrap cannot change after the initial members are chosen; it can only be removed after the cluster ' +
      'is bootstrapped',
    fieldPath: '.spec.bootstrap',
  },
);

export type RaftClusterSpec = z.output<typeof raftClusterSpec>;
/** The spec before defaults are applied. */
export type RaftClusterSpecInput = z.input<typeof raftClusterSpec>;
