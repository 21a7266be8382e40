/** The RaftUser CRD, generated from the same schemas as its TypeScript types. */
import { group } from '../operator/api/types.ts';
import { raftUserRules, raftUserSpec, raftUserStatus, userKindName, userPlural } from '../operator/api/user.ts';
import { column, pageOf, schemaOf } from './crd.ts';
import { crdMetadata } from './crd-metadata.ts';

export const userCrdFile: string = `crds/${group}_${userPlural}.yaml`;

export function userCrdPage(): string {
  return pageOf(crd);
}

const ready = '.status.conditions[?(@.type=="Ready")]';

const crd = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: crdMetadata(userPlural),
  spec: {
    group,
    scope: 'Namespaced',
    names: { kind: userKindName, plural: userPlural, singular: 'raftuser', listKind: 'RaftUserList' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        subresources: { status: {} },
        additionalPrinterColumns: [
          column('Cluster', '.spec.clusterName', 'string', 'Name of the RaftCluster.'),
          column('Ready', `${ready}.status`, 'string', 'Whether the application can log in, and its limits are set.'),
          column('Status', `${ready}.reason`, 'string', 'Reason of the Ready condition.'),
          column('Age', '.metadata.creationTimestamp', 'date', 'Time since creation.'),
          column('Message', `${ready}.message`, 'string', 'Message of the Ready condition.', 1),
        ],
        schema: {
          openAPIV3Schema: {
            type: 'object',
            required: ['spec'],
            description:
              "An application's permissions in a RaftCluster, and a Secret with its credentials. Deleting the RaftUser revokes them.",
            properties: {
              apiVersion: { type: 'string', description: 'Version of this schema.' },
              kind: { type: 'string', description: 'RaftUser.' },
              metadata: { type: 'object' },
              spec: schemaOf(raftUserSpec.describe('Desired cluster, permissions and credentials.')),
              status: {
                ...schemaOf(raftUserStatus.describe('Observed state of the user.')),
                default: { observedGeneration: -1 },
              },
            },
            ...raftUserRules,
          },
        },
      },
    ],
  },
};
