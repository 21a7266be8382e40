/** The RaftBackup CRD, generated from the same schemas as its TypeScript types. */
import {
  backupKindName,
  backupPlural,
  raftBackupRules,
  raftBackupSpec,
  raftBackupStatus,
} from '../operator/api/backup.ts';
import { group } from '../operator/api/types.ts';
import { column, pageOf, schemaOf } from './crd.ts';
import { crdMetadata } from './crd-metadata.ts';

export const backupCrdFile: string = `crds/${group}_${backupPlural}.yaml`;

export function backupCrdPage(): string {
  return pageOf(crd);
}

const crd = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: crdMetadata(backupPlural),
  spec: {
    group,
    scope: 'Namespaced',
    names: {
      kind: backupKindName,
      plural: backupPlural,
      singular: 'raftbackup',
      listKind: 'RaftBackupList',
    },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        subresources: { status: {} },
        additionalPrinterColumns: [
          column('Cluster', '.spec.clusterName', 'string', 'The RaftCluster that is backed up.'),
          column('Status', '.status.conditions[?(@.type=="Complete")].reason', 'string', 'Progress of the backup.'),
          column('Revision', '.status.revision', 'integer', 'Store revision of the backup.'),
          column(
            'Proof',
            '.status.proof',
            'string',
            'How the backup was verified: compared with a quorum, or only read back.',
          ),
          column('Age', '.metadata.creationTimestamp', 'date', 'Time since creation.'),
          column('Message', '.status.conditions[?(@.type=="Complete")].message', 'string', 'Details of the status.', 1),
          column('ID', '.status.id', 'string', 'ID of the backup, for the quorate backup command.', 1),
        ],
        schema: {
          openAPIV3Schema: {
            type: 'object',
            required: ['spec'],
            description: 'A single backup of a RaftCluster. Deleting this object does not delete the backup data.',
            properties: {
              apiVersion: { type: 'string', description: 'Version of this schema.' },
              kind: { type: 'string', description: 'RaftBackup.' },
              metadata: { type: 'object' },
              spec: schemaOf(raftBackupSpec.describe('The cluster to back up.')),
              status: schemaOf(raftBackupStatus.describe('Result of the backup.')),
            },
            ...raftBackupRules,
          },
        },
      },
    ],
  },
};
