/** `spec.tls`: peer and client TLS. */
import * as z from 'zod';
import { type Rule, rules } from '../rules.ts';

const tls = z.object({
  mode: z
    .enum(['Disabled', 'Secret', 'OperatorManaged'])
    .describe(
      'Secret: use certificates from your Secret. OperatorManaged: the operator issues and rotates them. Disabled: no TLS. Defaults to OperatorManaged for peers and to Disabled for clients. Immutable.',
    ),
  secretName: z
    .string()
    .min(1)
    .max(253)
    .optional()
    .describe('Secret with tls.crt, tls.key and ca.crt. Required if mode is Secret.'),
});

/** Forbids changing the TLS mode, because members in different modes could not communicate during the rollout. */
function tlsRules(use: 'peer' | 'client'): readonly Rule[] {
  return [
    {
      rule: "has(self.secretName) == (self.mode == 'Secret')",
      message: `tls.${use}.secretName is required for mode Secret, and not allowed for other modes`,
    },
    {
      rule: 'self.mode == oldSelf.mode',
      message: `tls.${use}.mode cannot change: restore a snapshot into a new RaftCluster instead`,
      fieldPath: '.mode',
    },
  ];
}

export const tlsModes = z.object({
  peer: tls
    .extend({ mode: tls.shape.mode.default('OperatorManaged') })
    .meta(rules(...tlsRules('peer')))
    .prefault({})
    .describe('TLS between members.'),
  client: tls
    .extend({
      mode: tls.shape.mode.default('Disabled'),
      clientCertificates: z
        .enum(['None', 'Optional', 'Required'])
        .default('None')
        .describe(
          'Whether clients present a certificate. Certificates other than those of RaftUsers can make administrative calls; see adminCertificates.',
        ),
      adminCertificates: z
        .enum(['Root', 'Any'])
        .optional()
        .describe(
          'Client certificates that can make administrative calls while authentication is enabled. Root: only those of users with the root role. Any: all except those of RaftUsers. Defaults to Root. Changing it restarts the members.',
        ),
    })
    .meta(
      rules(...tlsRules('client'), {
        rule: "self.mode != 'Disabled' || self.clientCertificates == 'None'",
        message: 'tls.client.clientCertificates requires a tls.client.mode other than Disabled',
        fieldPath: '.clientCertificates',
      }),
    )
    .prefault({})
    .describe('TLS between clients and members.'),
});
