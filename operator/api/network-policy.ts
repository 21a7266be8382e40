/** `spec.networkPolicy`: the peers that may use the client port, in NetworkPolicy syntax. */
import * as z from 'zod';
import { rules } from './rules.ts';

/**
 * A label selector. Unlike the fields that are passed through to pods, it has a full schema, so that kubectl rejects a
 * typo that would allow too much traffic.
 */
const labelSelector = z.object({
  matchLabels: z
    .record(z.string(), z.string())
    .meta({ maxProperties: 64 })
    .optional()
    .describe('Labels that must have these values.'),
  matchExpressions: z
    .array(
      z
        .object({
          key: z.string().min(1).max(317).describe('Key of the label.'),
          operator: z
            .enum(['In', 'NotIn', 'Exists', 'DoesNotExist'])
            .describe('How the label relates to the values, as in a NetworkPolicy.'),
          values: z.array(z.string().max(63)).max(64).optional().describe('Values for In and NotIn.'),
        })
        .meta(
          rules({
            rule: "(self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)",
            message: 'matchExpressions values are required for In and NotIn, and not allowed for other operators',
          }),
        ),
    )
    .max(16)
    .optional()
    .describe('Label selector requirements, all of which must match.'),
});

const addresses = z
  .string()
  .max(43)
  .regex(/^[0-9a-f.:]+\/[0-9]{1,3}$/);

const client = z
  .object({
    podSelector: labelSelector
      .optional()
      .describe(
        'Selects client pods, as in a NetworkPolicy. Selects all pods if empty, or if only namespaceSelector is set.',
      ),
    namespaceSelector: labelSelector
      .optional()
      .describe(
        'Selects client namespaces, as in a NetworkPolicy. Selects all namespaces if empty. Defaults to the namespace of the RaftCluster.',
      ),
    ipBlock: z
      .object({
        cidr: addresses.describe('IP range in CIDR notation, such as 10.0.0.0/8.'),
        except: z.array(addresses).max(64).optional().describe('IP ranges to exclude from cidr.'),
      })
      .optional()
      .describe('Client IP addresses outside the Kubernetes cluster.'),
  })
  .meta(
    rules({
      rule: 'has(self.ipBlock) != (has(self.podSelector) || has(self.namespaceSelector))',
      message:
        'each networkPolicy.clientsFrom entry requires either podSelector, namespaceSelector or both, or only ipBlock',
    }),
  );

export const networkPolicySpec = z.object({
  clientsFrom: z
    .array(client)
    .max(64)
    .describe(
      'Peers that may connect to the client port, in addition to the operator, the members and the backup pods. [{podSelector: {}}] allows every pod in this namespace; [] allows no others.',
    ),
});

export type LabelSelector = {
  readonly matchLabels?: Readonly<Record<string, string>> | undefined;
  readonly matchExpressions?:
    | readonly { readonly key: string; readonly operator: string; readonly values?: readonly string[] | undefined }[]
    | undefined;
};

type Peer = {
  readonly podSelector?: LabelSelector | undefined;
  readonly namespaceSelector?: LabelSelector | undefined;
  readonly ipBlock?: { readonly cidr: string; readonly except?: readonly string[] | undefined } | undefined;
};

/** Whether one of a rule's peers stands for all pods of all namespaces, or for all addresses. */
export function includesEveryone(peers: readonly Peer[]): boolean {
  const selectsAll = ({ matchLabels = {}, matchExpressions = [] }: LabelSelector = {}): boolean =>
    Object.keys(matchLabels).length === 0 && matchExpressions.length === 0;
  return peers.some(({ podSelector, namespaceSelector, ipBlock }) =>
    ipBlock === undefined
      ? namespaceSelector !== undefined && selectsAll(namespaceSelector) && selectsAll(podSelector)
      : ipBlock.cidr.endsWith('/0') && !ipBlock.except?.length,
  );
}
