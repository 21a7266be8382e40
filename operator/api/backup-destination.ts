/** The backup location in the operator's resources: a bucket, container or volume, and the encryption keys. */
import * as z from 'zod';
import { rules } from './rules.ts';

const secretName = z.string().min(1).max(253);

const prefix = z
  .string()
  .min(1)
  .max(512)
  .regex(/^[^/]+(\/[^/]+)*$/);
const endpoint = z
  .string()
  .max(2048)
  .regex(/^https?:\/\/.+$/);

const s3 = z.object({
  bucket: z
    .string()
    .min(3)
    .max(63)
    .regex(/^[a-z0-9][a-z0-9._-]*[a-z0-9]$/)
    .describe('Name of the bucket.'),
  prefix: prefix.optional().describe('Key prefix in the bucket, such as quorate/production.'),
  endpoint: endpoint.optional().describe('URL of an S3-compatible object store. Defaults to AWS.'),
  region: z
    .string()
    .min(1)
    .max(64)
    .default('us-east-1')
    .describe(
      'Region of the bucket. Most S3-compatible stores other than AWS accept any value. Defaults to us-east-1.',
    ),
  credentialsSecretName: secretName
    .optional()
    .describe(
      'Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and optionally AWS_SESSION_TOKEN. If unset, the pods authenticate with their ServiceAccount, as on EKS.',
    ),
});

const azure = z.object({
  account: z
    .string()
    .min(3)
    .max(24)
    .regex(/^[a-z0-9]+$/)
    .describe('Name of the storage account.'),
  container: z
    .string()
    .min(3)
    .max(63)
    .regex(/^[a-z0-9][a-z0-9-]*[a-z0-9]$/)
    .describe('Name of the container.'),
  prefix: prefix.optional().describe('Blob name prefix in the container, such as quorate/production.'),
  endpoint: endpoint
    .optional()
    .describe('URL of the storage account. Defaults to https://ACCOUNT.blob.core.windows.net.'),
  credentialsSecretName: secretName
    .optional()
    .describe(
      'Secret with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN. If unset, the pods authenticate with their ServiceAccount through workload identity.',
    ),
});

const volume = z.object({
  claimName: z.string().min(1).max(253).describe('Name of a PersistentVolumeClaim in this namespace.'),
  path: z
    .string()
    .min(1)
    .max(1024)
    .optional()
    .describe('Directory on the volume, relative to its root. Defaults to the root.')
    .meta(
      rules({
        rule: "!self.startsWith('/') && !self.split('/').exists(p, p == '..')",
        message: 'destination.volume.path must be relative and must not contain ..',
      }),
    ),
});

const destination = z
  .object({
    s3: s3.optional().describe('A bucket in Amazon S3 or an S3-compatible object store.'),
    azure: azure.optional().describe('A container in Azure Blob Storage.'),
    volume: volume.optional().describe('A directory on a volume.'),
  })
  .meta(
    rules({
      rule: '[has(self.s3), has(self.azure), has(self.volume)].filter(given, given).size() == 1',
      message: 'destination requires exactly one of s3, azure and volume',
    }),
  );

/** The base schema of every object that refers to backups. */
export const backupLocation = z.object({
  destination: destination.describe('Location of the backups. Set exactly one of s3, azure and volume.'),
  serviceAccountName: z
    .string()
    .min(1)
    .max(253)
    .optional()
    .describe(
      'ServiceAccount of the pods that access the destination. Defaults to NAME-backup for backups, and to default for restores.',
    ),
  encryptionSecretName: secretName
    .optional()
    .describe(
      'Secret with the encryption keys in its `keys` entry, one per line. Generate a key with openssl rand -hex 32. The first key encrypts; every key can decrypt.',
    ),
});

export type BackupLocation = z.output<typeof backupLocation>;

type Destination = BackupLocation['destination'];
type NamedLocation = {
  [Kind in keyof Destination]-?: { readonly kind: Kind; readonly location: NonNullable<Destination[Kind]> };
}[keyof Destination];

/** The single location that a destination sets. Switch on the result, so that the compiler flags a new kind. */
export function namedLocation(destination: Destination): NamedLocation {
  const [named] = Object.entries(destination).filter(([, location]) => location !== undefined);
  const [kind, location] = named!;
  return { kind, location } as NamedLocation;
}

/**
 * The address of a bucket or container in `quorate backup` syntax. For a volume, which has an address only inside a
 * pod, returns the claim and directory.
 */
export function addressOf(destination: Destination): string {
  const { kind, location } = namedLocation(destination);
  switch (kind) {
    case 's3':
      return `s3://${location.bucket}/${location.prefix ?? ''}`;
    case 'azure':
      return `azure://${location.container}/${location.prefix ?? ''}`;
    case 'volume':
      return [location.claimName, location.path ?? []].flat().join('/');
  }
}
