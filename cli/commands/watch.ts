/** `quorate watch` */
import type { Command } from 'commander';
import type { WatchEvent } from '../../client/watches/watch.ts';
import { selectKeysToRead } from '../arguments/keys.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { interruption } from '../interruption.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';
import { parsePositive } from '../terminal/values.ts';

type Options = ConnectionOptions & { prefix?: true; startRevision?: number; prev?: true; count?: number };

export function define(command: Command): void {
  addConnectionOptions(
    command
      .argument('[KEY]')
      .option('--prefix', 'watch all keys that start with KEY; without KEY, all keys')
      .option('--start-revision <N>', 'start at this revision (inclusive)', parsePositive)
      .option('--prev', 'also print the previous value')
      .option('--count <N>', 'exit after this many changes', parsePositive)
      .addHelpText(
        'after',
        `
Prints one tab-separated line per change: revision, type (put or delete), key and value. A key or value that contains
newlines, tabs or other control characters is printed as a JSON string. If a member becomes unavailable, the watch resumes
on another member without missing or repeating events. It runs until Ctrl-C.

Examples:
  quorate watch greeting
  quorate watch config/ --prefix
  quorate watch --prefix --start-revision 1 --json`,
      )
      .action(watch),
  );
}

async function watch(name: string | undefined, options: Options): Promise<void> {
  const { key, isPrefix } = selectKeysToRead(name, options);
  const { startRevision, prev } = options;
  const client = await connect(options);
  const signal = interruption();
  const keys = isPrefix ? { prefix: key } : { key };
  let left = options.count ?? Number.POSITIVE_INFINITY;
  for await (const { revision, events } of client.watch({ ...keys, startRevision, prev, signal })) {
    for (const event of events.slice(0, left)) {
      if (options.json) printJson({ revision, ...event });
      else printLines([lineOf(revision, event)]);
    }
    left -= events.length;
    if (left <= 0) return;
  }
}

function lineOf(revision: number, { type, item, previous }: WatchEvent): string {
  const key = printable(item.keyBytes);
  const cells = type === 'put' ? [revision, type, key, printable(item.valueBytes)] : [revision, type, key];
  return [...cells, ...(previous === null ? [] : [`was ${printable(previous.valueBytes)}`])].join('\t');
}
