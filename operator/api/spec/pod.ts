/** `spec.resources`, `spec.scheduling` and `spec.podTemplate`: the member pods and their placement. */
import { z } from 'zod';
import { listMap, rules } from '../rules.ts';
import { foreignKeys, opaque, text } from './fields.ts';

/** An element of a list of core types, known by its name; the rest of it is handed on. */
const named = z.looseObject({
  name: z.string().min(1).max(253).describe('Name of the entry, which is unique in this list.'),
});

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

export const scheduling = z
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

export const podTemplate = z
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
