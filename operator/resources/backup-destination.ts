/**
 * The volumes, environment variables and `quorate backup` arguments that a pod needs to reach the backup destination.
 */
import { addressOf, type BackupLocation, namedLocation } from '../api/backup-destination.ts';
import type { Container, PodSpec } from '../kube/kinds.ts';

export type DestinationParts = {
  readonly volumes: NonNullable<PodSpec['volumes']>;
  readonly mounts: NonNullable<Container['volumeMounts']>;
  readonly env: NonNullable<Container['env']>;
  /** Secrets whose keys become optional environment variables. */
  readonly envFrom: NonNullable<Container['envFrom']>;
  /** The `--to` value for `run` and `follow`, and the `--from` value for all other commands. */
  readonly address: string;
  /** The arguments for every `quorate backup` command. */
  readonly storeArguments: readonly string[];
  /** The arguments for commands that read or write backup data: `run`, `follow`, `verify` and `restore`. */
  readonly keyArguments: readonly string[];
  /** Absent without encryption. */
  readonly keyFile?: string;
};

/** A reserved path that cannot collide with a user's mount. */
const backupsPath = '/data/backups';
const keysPath = '/etc/quorate/backup-keys';
const keyFile = `${keysPath}/keys`;

export function destinationParts({ destination, encryptionSecretName }: BackupLocation): DestinationParts {
  const keys = keyParts(encryptionSecretName);
  const store = storeParts(destination);
  return {
    ...store,
    volumes: [...store.volumes, ...keys.volumes],
    mounts: [...store.mounts, ...keys.mounts],
    keyArguments: keys.arguments,
    ...(encryptionSecretName !== undefined && { keyFile }),
  };
}

const nothing = { volumes: [], mounts: [], env: [], envFrom: [], storeArguments: [] };

function storeParts(destination: BackupLocation['destination']): Omit<DestinationParts, 'keyArguments'> {
  const { kind, location } = namedLocation(destination);
  switch (kind) {
    case 'volume':
      return {
        ...nothing,
        volumes: [{ name: 'quorate-backups', persistentVolumeClaim: { claimName: location.claimName } }],
        mounts: [{ name: 'quorate-backups', mountPath: backupsPath }],
        address: location.path === undefined ? backupsPath : `${backupsPath}/${location.path}`,
      };
    case 'azure': {
      const { account, endpoint, credentialsSecretName: name } = location;
      return {
        ...nothing,
        env: [
          { name: 'AZURE_STORAGE_ACCOUNT', value: account },
          ...(endpoint === undefined ? [] : [{ name: 'AZURE_STORAGE_SERVICE_ENDPOINT', value: endpoint }]),
        ],
        envFrom: name === undefined ? [] : [{ secretRef: { name } }],
        address: addressOf(destination),
      };
    }
    case 's3': {
      const { endpoint, region, credentialsSecretName: name } = location;
      return {
        ...nothing,
        env: [{ name: 'AWS_REGION', value: region }, ...(name === undefined ? [] : credentialsIn(name))],
        address: addressOf(destination),
        storeArguments: endpoint === undefined ? [] : [`--s3-endpoint=${endpoint}`],
      };
    }
  }
}

function credentialsIn(name: string): DestinationParts['env'] {
  return [
    { name: 'AWS_ACCESS_KEY_ID', valueFrom: { secretKeyRef: { name, key: 'AWS_ACCESS_KEY_ID' } } },
    { name: 'AWS_SECRET_ACCESS_KEY', valueFrom: { secretKeyRef: { name, key: 'AWS_SECRET_ACCESS_KEY' } } },
    { name: 'AWS_SESSION_TOKEN', valueFrom: { secretKeyRef: { name, key: 'AWS_SESSION_TOKEN', optional: true } } },
  ];
}

function keyParts(secretName: string | undefined): Pick<DestinationParts, 'volumes' | 'mounts'> & {
  readonly arguments: readonly string[];
} {
  if (secretName === undefined) return { volumes: [], mounts: [], arguments: [] };
  const name = 'quorate-backup-keys';
  return {
    volumes: [{ name, secret: { secretName, defaultMode: 0o440, items: [{ key: 'keys', path: 'keys' }] } }],
    mounts: [{ name, mountPath: keysPath, readOnly: true }],
    arguments: [`--encryption-key-file=${keyFile}`],
  };
}
