/** `spec.services`: the Services that clients connect to. */
import * as z from 'zod';
import { isUnchanged, rules } from '../rules.ts';
import { foreignKeys } from './fields.ts';

/** A DNS name, which may have a wildcard, or an IP address. */
const host = z
  .string()
  .max(253)
  .regex(/^((\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*|[0-9a-f]*:[0-9a-f:]*(:[0-9.]+)?)$/);

export const services = z
  .object({
    client: z
      .object({
        type: z
          .enum(['ClusterIP', 'NodePort', 'LoadBalancer'])
          .default('ClusterIP')
          .describe(
            'Type of the Service. NodePort and LoadBalancer turn authentication on, unless authentication is set or client certificates are required. Defaults to ClusterIP.',
          ),
        annotations: foreignKeys('annotations').default({}).describe('Annotations of the Service.'),
        nodePort: z
          .int()
          .min(1)
          .max(65_535)
          .optional()
          .describe('Port on every node, for the types NodePort and LoadBalancer. Defaults to a free port.'),
        loadBalancerClass: z
          .string()
          .min(1)
          .max(317)
          .optional()
          .describe('Load balancer implementation, as in a Service. It can change only together with type.'),
        loadBalancerSourceRanges: z
          .array(z.string().min(1).max(49))
          .min(1)
          .max(256)
          .optional()
          .describe('CIDRs of the clients that the load balancer accepts. Defaults to all clients.'),
        hostnames: z
          .array(host)
          .max(32)
          .default([])
          .describe(
            'External DNS names and IP addresses of the Service. They are added to the client certificate when tls.client.mode is OperatorManaged.',
          ),
      })
      .meta(
        rules(
          {
            rule: "!has(self.nodePort) || self.type != 'ClusterIP'",
            message: 'services.client.nodePort requires the type NodePort or LoadBalancer',
          },
          {
            rule: "self.type == 'LoadBalancer' || !(has(self.loadBalancerClass) || has(self.loadBalancerSourceRanges))",
            message: 'services.client.loadBalancerClass and loadBalancerSourceRanges require the type LoadBalancer',
          },
          {
            rule: `self.type != oldSelf.type || ${isUnchanged('loadBalancerClass')}`,
            message: 'services.client.loadBalancerClass cannot change: change the type to ClusterIP first',
          },
        ),
      )
      .prefault({})
      .describe('The Service NAME, which routes to all ready members.'),
    leader: z
      .object({ enabled: z.boolean().default(true).describe('Whether to create the Service. Defaults to true.') })
      .prefault({})
      .describe('The Service NAME-leader, which routes to the leader.'),
    readOnly: z
      .object({ enabled: z.boolean().default(false).describe('Whether to create the Service. Defaults to false.') })
      .prefault({})
      .describe('The Service NAME-read, which routes to the read replicas.'),
    peerServiceName: z
      .string()
      .max(63)
      .regex(/^[a-z]([-a-z0-9]*[a-z0-9])?$/)
      .optional()
      .describe(
        "Name of the headless Service, which is part of each member's DNS name. If it is NAME, it replaces the client Service. Defaults to NAME-peers. Immutable.",
      ),
  })
  .meta(
    rules({
      rule: isUnchanged('peerServiceName'),
      message: "services.peerServiceName cannot change: it is part of the members' addresses",
    }),
  );
