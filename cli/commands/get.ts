/** `quorate get` */
import type { Command } from 'commander';
import type { Client } from '../../client/client.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { selectKeysToRead } from '../arguments/keys.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { printJson, printLines, printValue } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';
import { parsePositive } from '../terminal/values.ts';
import { suggestPrefix } from '../usage-advice.ts';

type Options = ConnectionOptions & {
  prefix?: true;
  default?: string;
  revision?: number;
  serializable?: true;
  keysOnly?: true;
  count?: true;
  limit?: number;
};

export function define(command: Command): void {
  addConnectionOptions(
    command
      .argument('[KEY]', 'the key, or the prefix if --prefix is set (default: all keys)')
      .option('--prefix', 'print all keys that start with KEY, one tab-separated key and value per line')
      .option('--default <VALUE>', 'print this value if the key does not exist; any other error still fails')
      .option('--revision <N>', 'read at this past revision', parsePositive)
      .option('--serializable', 'read the local state of the first member that responds; faster, but possibly stale')
      .option('--keys-only', 'with --prefix: omit the values')
      .option('--count', 'with --prefix: print only the number of keys')
      .option('--limit <N>', 'with --prefix: maximum number of keys', parsePositive)
      .addHelpText(
        'after',
        `
With --prefix, a key or value that contains control characters or invalid UTF-8 is printed as a quoted string.
A terminal also shows invisible characters that way. A single value is exact when it is piped or redirected.

Examples:
  quorate get greeting                 print the value; exit code 1 if the key does not exist, or on an error
  quorate get greeting --default hi    print hi if the key does not exist
  quorate get --prefix config/         all keys under config/
  quorate get --prefix                 all keys
  quorate get greeting --revision 41   the value at revision 41
  quorate get greeting --json          include the revisions`,
      )
      .action(get),
  );
}

async function get(name: string | undefined, options: Options): Promise<void> {
  const { key, isPrefix } = selectKeysToRead(name, options);
  if (isPrefix && options.default !== undefined) throw new UserError('--default cannot be used with --prefix', 2);
  const client = await connect(options);
  if (isPrefix) return getMany(client, key, options);
  for (const other of ['keysOnly', 'count', 'limit'] as const) {
    if (options[other] !== undefined) throw new UserError('--keys-only, --count and --limit require --prefix', 2);
  }
  const item = await client.get(key, readOptions(options));
  if (item === null) {
    const value = options.default;
    if (value !== undefined)
      return options.json ? printJson({ key, value, is_default: true }) : printValue(Buffer.from(value));
    const advice = suggestPrefix(key);
    throw new UserError(`key '${printable(key)}' not found${advice === null ? '' : `; ${advice}`}`, 1, 'key_not_found');
  }
  if (options.json) printJson(item);
  else printValue(item.valueBytes);
}

async function getMany(client: Client, prefix: string, options: Options): Promise<void> {
  const range = { ...readOptions(options), prefix };
  if (options.count) {
    const count = await client.count(range);
    return options.json ? printJson({ count }) : printLines([String(count)]);
  }
  let left = options.limit ?? Number.POSITIVE_INFINITY;
  const pages = client.pages({ ...range, keysOnly: options.keysOnly, limit: Math.min(left, 1_000), count: false });
  for await (const { items } of pages) {
    const wanted = items.slice(0, left);
    if (options.json) for (const item of wanted) printJson(item);
    else printLines(wanted.map(({ keyBytes, valueBytes }) => lineOf(keyBytes, options.keysOnly ? null : valueBytes)));
    left -= wanted.length;
    if (left === 0) return;
  }
}

function lineOf(key: Uint8Array, value: Uint8Array | null): string {
  return value === null ? printable(key) : `${printable(key)}\t${printable(value)}`;
}

function readOptions({ revision, serializable }: Options): {
  revision: number | undefined;
  consistency: 'serializable' | undefined;
} {
  return { revision, consistency: serializable ? 'serializable' : undefined };
}
