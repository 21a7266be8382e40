/** Options that several commands of `quorate backup` have. */
import type { Command } from 'commander';
import type { ArchiveKeys } from '../../backup/archive/encryption.ts';
import type { StoreOptions } from '../../backup/destination/open.ts';
import { addConnectionOptions, type ConnectionOptions } from '../connection.ts';
import { readDocument } from '../input.ts';
import { parseDataDirectory } from '../values.ts';

/** What `addTakingOptions` and `addStoredOptions` take for a store; `openDestination` is given all of it. */
type DestinationOptions = Omit<StoreOptions, 'patience'>;
type KeyOptions = { encryptionKeyFile?: string };

/** Of those that take something from members. */
export type TakingOptions = ConnectionOptions & DestinationOptions & KeyOptions & { to: string };
/** Of those that look at what is stored. */
export type StoredOptions = DestinationOptions & KeyOptions & { from: string; clusterId?: string; json?: true };

const ADDRESS = 'backup location: a directory, s3://BUCKET/PREFIX or azure://CONTAINER/PREFIX';
const S3_ENDPOINT = ['--s3-endpoint <URL>', 'endpoint of an S3-compatible object store other than AWS'] as const;
export const KEY_FILE = [
  '--encryption-key-file <FILE>',
  'file with one key per line; the first key encrypts, and all keys decrypt',
] as const;

export function addTakingOptions(command: Command): void {
  command
    .requiredOption('--to <DESTINATION>', ADDRESS, parseAddress)
    .option(...S3_ENDPOINT)
    .option(...KEY_FILE);
  addConnectionOptions(command);
}

export function addStoredOptions(command: Command): void {
  command
    .requiredOption('--from <DESTINATION>', ADDRESS, parseAddress)
    .option(...S3_ENDPOINT)
    .option('--cluster-id <ID>', 'cluster to use if the location contains backups of several clusters')
    .option('--json', 'print JSON');
}

export async function readKeys({ encryptionKeyFile: file }: KeyOptions): Promise<ArchiveKeys> {
  if (file === undefined) return [];
  const { parseKeys } = await import('../../backup/archive/encryption.ts');
  return parseKeys(file, await readDocument(file));
}

/** Leaves an address with a scheme as it is: whoever opens it knows which there are. */
function parseAddress(text: string): string {
  return text.includes('://') ? text : parseDataDirectory(text);
}
