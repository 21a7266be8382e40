/** `spec.services`: the Services that clients connect to. */
import { z } from 'zod';
import { foreignKeys } from './fields.ts';

/** A DNS name, which may have a wildcard, or an IP address. */
const host = z
  .string()
  .max(253)
  .regex(/^((\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*|[0-9a-f]*:[0-9a-f:]*(:[0-9.]+)?)$/);

export const services = z.object({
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
