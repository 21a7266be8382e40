/** Options shared by the subcommands of `quorate backup`. */
import { type Command, Option } from 'commander';
import type { ArchiveKeys } from '../../backup/archive/encryption.ts';
import type { StoreOptions } from '../../backup/destination/open.ts';
import { parseDestination } from '../arguments/destination.ts';
import { addConnectionOptions, type ConnectionOptions } from '../connection.ts';
import { readDocument } from '../terminal/input.ts';
import { parsePositive } from '../terminal/values.ts';

/** The object store options, which are passed to `openDestination`. */
type DestinationOptions = Omit<StoreOptions, 'retryPolicy'>;
export type KeyOptions = { encryptionKeyFile?: string };

/** Options of the commands that write backups. */
export type BackupOptions = ConnectionOptions & DestinationOptions & KeyOptions & { to: string; raftCluster?: string };
/** Options of the commands that read backups. */
export type StoredOptions = DestinationOptions & KeyOptions & { from: string; clusterId?: string; json?: true };
/** Options of the commands that read one timeline. */
export type TimelineOptions = StoredOptions & { timeline?: number };

const ADDRESS = 'backup location: a directory, s3://BUCKET/PREFIX or azure://CONTAINER/PREFIX';
const S3_ENDPOINT = ['--s3-endpoint <URL>', 'endpoint of an S3-compatible object store other than AWS'] as const;
export const KEY_FILE = [
  '--encryption-key-file <FILE>',
  'file with one key per line; the first key encrypts, and all keys decrypt',
] as const;

export const TIMELINE = [
  '--timeline <N>',
  'timeline to read, as shown by quorate backup list (default: the live timeline)',
  parsePositive,
] as const;

export function addBackupOptions(command: Command): void {
  command
    .requiredOption('--to <DESTINATION>', ADDRESS, parseDestination)
    .option(...S3_ENDPOINT)
    .option(...KEY_FILE)
    .addOption(raftClusterOption());
  addConnectionOptions(command);
}

/** The operator uses variables, because an image of any version accepts them. */
export function fromOperator(flags: string, variable: string): Option {
  return new Option(flags).env(variable).hideHelp();
}

export function raftClusterOption(): Option {
  return fromOperator('--raft-cluster <NAMESPACE/NAME>', 'QUORATE_RAFT_CLUSTER');
}

export function addStoredOptions(command: Command): void {
  command
    .requiredOption('--from <DESTINATION>', ADDRESS, parseDestination)
    .option(...S3_ENDPOINT)
    .option('--cluster-id <ID>', 'cluster to use if the location contains backups of several clusters')
    .option('--json', 'print JSON');
}

/** For a command that reads backups only on request, and also connects to a cluster. */
export function addBackupSourceOptions(command: Command): void {
  const options = [
    new Option('--from <DESTINATION>', `read the state from this ${ADDRESS}`).argParser(parseDestination),
    new Option(...S3_ENDPOINT),
    new Option(...KEY_FILE),
    new Option('--cluster-id <ID>', 'cluster whose backups to read (default: the live cluster)'),
    new Option(TIMELINE[0], TIMELINE[1]).argParser(TIMELINE[2]),
  ];
  for (const option of options) command.addOption(option.helpGroup('Backups:'));
}

export async function readKeys({ encryptionKeyFile: file }: KeyOptions): Promise<ArchiveKeys> {
  if (file === undefined) return [];
  const { parseKeys } = await import('../../backup/archive/encryption.ts');
  return parseKeys(file, await readDocument(file));
}
