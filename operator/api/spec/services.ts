/** `spec.services`: the Services that clients connect to. */
import * as z from 'zod';
import { foreignKeys } from './fields.ts';

/** A DNS name, which may have a wildcard, or an IP address. */
const host = z
  .string()
  .max(253)
  .regex(/^((\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*|[0-9a-f]*:[0-9a-f:]*(:[0-9.]+)?)$/);

export const services = z.object({
  client: z
    .object({
      type: z
        .enum(['ClusterIP', 'NodePort', 'LoadBalancer'])
        .default('ClusterIP')
        .describe('Type of the Service. Defaults to ClusterIP.'),
      annotations: foreignKeys('annotations').default({}).describe('Annotations of the Service.'),
      hostnames: z
        .array(host)
        .max(32)
        .default([])
        .describe(
          'External DNS names and IP addresses of the Service. They are added to the client certificate when tls.client.mode is OperatorManaged.',
        ),
    })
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
});
