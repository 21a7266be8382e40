/** `spec.resources`, `spec.scheduling` and `spec.podTemplate`: the member pods and their placement. */
import * as z from 'zod';
import { listMap, rules } from '../rules.ts';
import { foreignKeys, opaque, text } from './fields.ts';

/** A list element of a core Kubernetes type, keyed by name. Its other fields are passed through. */
const named = z.looseObject({
  name: z.string().min(1).max(253).describe('Name of the entry. Must be unique in this list.'),
});

const containers = z.array(named).max(16);
const containerRules = {
  ...listMap('name'),
  ...rules({
    rule: "self.all(c, c.name != 'member' && !c.name.startsWith('quorate-'))",
    message: 'the container names member and quorate-… are reserved for the operator',
  }),
};

const objectName = z
  .string()
  .max(253)
  .regex(/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/);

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

export const resources = z
  .object({
    requests: amounts.optional().describe('Resource requests of the container.'),
    limits: amounts
      .optional()
      .describe('Resource limits of the container. Half of the memory limit is available to the JavaScript heap.'),
  })
  .meta(
    rules(
      {
        rule: "!has(self.limits) || !('memory' in self.limits) || quantity(string(self.limits['memory'])).compareTo(quantity('128Mi')) >= 0",
        message: 'resources.limits.memory must be at least 128Mi: a member cannot start with less',
      },
      {
        rule: "!has(self.limits) || !has(self.requests) || ['cpu', 'memory'].all(r, !(r in self.limits) || !(r in self.requests) || quantity(string(self.requests[r])).compareTo(quantity(string(self.limits[r]))) <= 0)",
        message:
          'resources.requests must not exceed resources.limits: if you never set the requests, also lower their stored defaults (cpu: 100m, memory: 512Mi)',
      },
    ),
  );

export const scheduling = z
  .object({
    defaults: z
      .enum(['Preferred', 'Required', 'None'])
      .default('Preferred')
      .describe(
        'Default placement: members on different nodes and spread across zones, as a preference (Preferred), as a requirement (Required), or not at all (None). With Preferred, the initial voters of a new cluster must still spread evenly over the nodes, unless you set topologySpreadConstraints or a pod affinity. Required needs nodes with the label topology.kubernetes.io/zone, or the pods are unschedulable. If the nodes lack this label, set topologySpreadConstraints to []. Required then only places members on different nodes. Defaults to Preferred.',
      ),
    nodeSelector: text.optional().describe('Node selector of the pods, as in a Pod.'),
    affinity: z
      .object({
        nodeAffinity: opaque.optional().describe('Node affinity, as in a Pod.'),
        podAffinity: opaque.optional().describe('Pod affinity, as in a Pod.'),
        podAntiAffinity: opaque
          .optional()
          .describe('Pod anti-affinity, as in a Pod. Replaces the default, which places members on different nodes.'),
      })
      .optional()
      .describe('Affinity of the pods, as in a Pod.'),
    tolerations: z.array(opaque).max(64).optional().describe('Tolerations of the pods, as in a Pod.'),
    topologySpreadConstraints: z
      .array(opaque)
      .max(16)
      .optional()
      .describe(
        'Topology spread constraints, as in a Pod. Replaces the default, which spreads members across zones, and the initial voters over the nodes.',
      ),
    priorityClassName: z.string().max(253).optional().describe('Priority class of the pods.'),
    schedulerName: objectName.optional().describe('Scheduler of the pods. Defaults to the default scheduler.'),
  })
  .meta(
    rules({
      rule: "self.defaults != 'Required' || !has(self.affinity) || !has(self.affinity.podAntiAffinity)",
      message: 'scheduling.affinity.podAntiAffinity conflicts with scheduling.defaults: Required; set only one of them',
      fieldPath: '.affinity',
    }),
  );

export const podTemplate = z
  .object({
    labels: foreignKeys('labels').default({}).describe('Additional labels for the pods.'),
    annotations: foreignKeys('annotations').default({}).describe('Additional annotations for the pods.'),
    env: z
      .array(named)
      .max(64)
      .default([])
      .describe(
        'Additional environment variables for the member container and the container that fetches a snapshot, as in a Container.',
      )
      .meta({
        ...listMap('name'),
        ...rules({
          rule: "self.all(e, !e.name.startsWith('QUORATE_') && !(e.name in ['POD_NAME', 'POD_NAMESPACE', 'NODE_OPTIONS']))",
          message:
            'the environment variables QUORATE_…, POD_NAME, POD_NAMESPACE and NODE_OPTIONS are reserved for ' +
            'the operator: use spec.config',
        }),
      }),
    sidecars: containers.default([]).describe('Additional containers, as in a Pod.').meta(containerRules),
    initContainers: containers
      .optional()
      .describe("Init containers of the member pods, as in a Pod. They run before the operator's own.")
      .meta(containerRules),
    runtimeClassName: objectName.optional().describe('RuntimeClass of the pods. Defaults to the default runtime.'),
    volumes: z
      .array(named)
      .max(32)
      .default([])
      .describe('Additional volumes, as in a Pod.')
      .meta({
        ...listMap('name'),
        ...rules({
          rule: "self.all(v, v.name != 'data' && !v.name.startsWith('quorate-'))",
          message: 'the volume names data and quorate-… are reserved for the operator',
        }),
      }),
    volumeMounts: z
      .array(
        named.extend({
          mountPath: z.string().min(1).max(1024).describe('Mount path in the container. Must be unique in this list.'),
        }),
      )
      .max(32)
      .default([])
      .describe(
        'Additional volume mounts for the member container and the container that fetches a snapshot, as in a Container.',
      )
      .meta({
        ...listMap('mountPath'),
        ...rules({
          rule: "self.all(m, !['/data', '/etc/quorate', '/restore'].exists(p, m.mountPath == p || m.mountPath.startsWith(p + '/')))",
          message: 'paths under /data, /etc/quorate and /restore are reserved for the operator',
        }),
      }),
    serviceAccountName: z
      .string()
      .max(253)
      .optional()
      .describe('ServiceAccount of the pods. Its token is not mounted.'),
  })
  .meta(
    rules({
      rule: 'self.volumeMounts.all(m, self.volumes.exists(v, v.name == m.name))',
      message: 'podTemplate.volumeMounts must refer to volumes in podTemplate.volumes',
      fieldPath: '.volumeMounts',
    }),
  );

/** Whether the operator keeps members apart. With their own rules, users may want them on one node. */
export function spreadsMembers({ defaults, affinity }: z.output<typeof scheduling>): boolean {
  return defaults !== 'None' && affinity?.podAffinity === undefined && affinity?.podAntiAffinity === undefined;
}

/** Whether the operator requires a new cluster's voters to spread over the nodes. */
export function spreadsInitialVoters(given: z.output<typeof scheduling>): boolean {
  return given.defaults === 'Preferred' && given.topologySpreadConstraints === undefined && spreadsMembers(given);
}
