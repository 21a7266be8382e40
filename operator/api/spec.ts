/**
 * `spec` of a RaftCluster: the one source of its type, of the schema in the CRD and of `kubectl explain`. Defaults are
 * written into objects by the API server; parsing an object again gives the same. What the schema alone cannot refuse,
 * rules in CEL do: there is no webhook, so nothing that a user writes depends on an operator that runs.
 */
import { z } from 'zod';
import { backupSpec } from './backup.ts';
import { networkPolicySpec } from './network-policy.ts';
import { listMap, quantityCompare, rules } from './rules.ts';
import { auxiliaryResources } from './spec/auxiliary-resources.ts';
import { disruption, healing, maintenance, quorumRecovery, updateStrategy } from './spec/availability.ts';
import { bootstrap } from './spec/bootstrap.ts';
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
    auxiliaryResources: auxiliaryResources
      .optional()
      .describe('CPU and memory of pods that are not members. Each entry defaults to spec.resources.'),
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
    users: users.optional().describe('Namespaces that may create RaftUsers for this cluster, and the root password.'),
    secretTemplate: secretTemplate
      .optional()
      .describe(
        'Metadata of the Secrets that the operator generates for this cluster: the admin token, the CAs and the member certificates. Each RaftUser has its own secretTemplate.',
      ),
    bootstrap: bootstrap
      .optional()
      .describe(
        'How the cluster is formed, once; empty when not given. It can be corrected until there are founders, and taken out when the cluster has formed.',
      ),
    backup: backupSpec.optional().describe('Backups that are proved; none when not given.'),
    quorumRecovery: quorumRecovery.prefault({}).describe('What happens when a quorum is lost for good.'),
    paused: z
      .boolean()
      .default(false)
      .describe('Stops the operator from changing the cluster. It still updates the status and revokes credentials.'),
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
