/** `quorate put` */
import { existsSync, fstatSync } from 'node:fs';
import { type Command, Option } from 'commander';
import { UserError } from '../../platform/text/user-error.ts';
import { parseKey } from '../arguments/keys.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { readInput } from '../terminal/input.ts';
import { printJson, printLines, printWarning } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';
import { parseLease, parsePositive, parseWhole } from '../terminal/values.ts';
import { warnIfUnknown } from '../unknown-outcome.ts';

type Options = ConnectionOptions & { lease?: string; ttl?: number; ifRevision?: number; ifAbsent?: true; prev?: true };

export function define(command: Command): void {
  addConnectionOptions(
    command
      .argument('<KEY>', 'the key', parseKey)
      .argument(
        '[VALUE]',
        'the value; if omitted or -, it is read from standard input, which may be empty only if it is a file',
      )
      .option('--lease <ID>', 'attach the key to this lease', parseLease)
      .addOption(
        new Option('--ttl <SECONDS>', 'delete the key after this many seconds, with a lease of its own')
          .argParser(parsePositive)
          .conflicts('lease'),
      )
      .option('--if-revision <N>', 'write only if the key was last modified at this revision', parseWhole)
      .option('--if-absent', 'write only if the key does not exist')
      .option('--prev', 'print the previous value')
      .addHelpText(
        'after',
        `
Examples:
  quorate put greeting hello
  quorate put config/app < app.yaml
  quorate put sessions/42 ada --ttl 60
  quorate put lock me --if-absent
  quorate put counter 8 --if-revision 41`,
      )
      .action(put),
  );
}

async function put(key: string, value: string | undefined, options: Options): Promise<void> {
  const bytes = value === undefined || value === '-' ? await readValue() : value;
  if (value?.startsWith('@') && existsSync(value.slice(1)))
    printWarning(`the value is the text '${value}'; to store the file, use quorate put KEY < ${value.slice(1)}`);
  const client = await connect(options);
  const { lease, ttl: ttlSeconds, ifRevision, ifAbsent, prev } = options;
  const { revision, previous } = await warnIfUnknown('the key may have been written: check with quorate get', (call) =>
    client.put(key, bytes, {
      ...call,
      lease,
      ttlSeconds,
      ...(ifRevision !== undefined && { ifRevision }),
      ifAbsent,
      prev,
    }),
  );
  if (options.json) return printJson({ revision, ...(previous === null ? {} : { previous }) });
  printLines([`revision ${revision}`, ...(previous === null ? [] : [`was ${printable(previous.valueBytes)}`])]);
}

/** An empty pipe usually means that the command before it has failed. */
async function readValue(): Promise<Buffer> {
  const bytes = await readInput('-');
  if (bytes.length > 0 || fstatSync(0).isFile()) return bytes;
  throw new UserError("standard input is empty, so nothing was written: for an empty value, use quorate put KEY ''", 2);
}
