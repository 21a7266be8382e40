/** `quorate limit` */
import type { Command } from 'commander';
import type { ApiLimitedPrefix } from '../../client/api/quotas.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { parseKey } from '../arguments/keys.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { printJson, printLines, printOutcome } from '../terminal/output.ts';
import { formatBytes, renderTable } from '../terminal/table.ts';
import { parsePositive, parseSizeBytes } from '../terminal/values.ts';

type LimitOptions = ConnectionOptions & { keys?: number; bytes?: number; writesPerSecond?: number };

export function define(command: Command): void {
  command.addHelpText(
    'after',
    `
Examples:
  quorate limit set /tenant-a/ --keys 100000 --bytes 256MiB --writes-per-second 200
  quorate limit list                              show quotas and current usage
  quorate limit remove /tenant-a/

Writes that would exceed a quota are rejected. Deletes, and writes outside the prefix, are not affected.`,
  );
  addConnectionOptions(
    command
      .command('set')
      .description('Set the quota for keys that start with PREFIX, replacing any existing quota.')
      .argument('<PREFIX>', 'the prefix of the quota', parseKey)
      .option('--keys <N>', 'maximum number of keys', parsePositive)
      .option('--bytes <SIZE>', 'maximum total size of keys and values, such as 256MiB', parseSizeBytes)
      .option('--writes-per-second <N>', 'maximum number of keys written per second', parsePositive)
      .action(set),
  );
  addConnectionOptions(command.command('list').description('List all quotas with their current usage.').action(list));
  addConnectionOptions(
    command
      .command('remove')
      .description('Remove the quota of a prefix.')
      .argument('<PREFIX>', 'the prefix of the quota', parseKey)
      .action(remove),
  );
}

async function set(prefix: string, options: LimitOptions): Promise<void> {
  const { keys, bytes, writesPerSecond } = options;
  if (keys === undefined && bytes === undefined && writesPerSecond === undefined)
    throw new UserError('specify at least one of --keys, --bytes and --writes-per-second', 2);
  const limits = {
    ...(keys === undefined ? {} : { keys }),
    ...(bytes === undefined ? {} : { bytes }),
    ...(writesPerSecond === undefined ? {} : { writes_per_second: writesPerSecond }),
  };
  await (await connect(options)).setLimit(prefix, limits);
  printOutcome(options, { prefix, ...limits }, `set the quota of '${prefix}'`);
}

async function list(options: ConnectionOptions): Promise<void> {
  const limits = await (await connect(options)).limits();
  if (options.json) printJson(limits);
  else printLines(renderTable(['PREFIX', 'KEYS', 'BYTES', 'WRITES/S'], limits.map(rowOf)));
}

async function remove(prefix: string, options: ConnectionOptions): Promise<void> {
  if (!(await (await connect(options)).removeLimit(prefix))) throw new UserError(`'${prefix}' has no quota`);
  printOutcome(options, { prefix }, `removed the quota of '${prefix}'`);
}

function rowOf({ prefix, prefix_base64, keys, bytes, writes_per_second, usage }: ApiLimitedPrefix): string[] {
  return [
    prefix ?? `base64:${prefix_base64}`,
    share(usage?.keys, keys, String),
    share(usage?.bytes, bytes, formatBytes),
    String(writes_per_second ?? '-'),
  ];
}

/** Formats usage and limit. Usage is a question mark until the keys are counted. */
function share(used: number | undefined, limit: number | undefined, show: (value: number) => string): string {
  const usedText = used === undefined ? '?' : show(used);
  return limit === undefined ? usedText : `${usedText} of ${show(limit)}`;
}
