/** `quorate blame` */
import type { Command } from 'commander';
import type { KeyChange } from '../../client/keys/history.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { selectKeysToRead } from '../arguments/keys.ts';
import { authorOf, shownValue, timeOf } from '../blame/cells.ts';
import { noLaterThan } from '../blame/times.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';
import { type Cell, renderTable } from '../terminal/table.ts';
import { parsePositive } from '../terminal/values.ts';

type Options = ConnectionOptions & { limit: number; prefix?: true };

export function define(command: Command): void {
  addConnectionOptions(
    command
      .argument('[KEY]')
      .option('--prefix', 'show the changes of all keys that start with KEY; without KEY, of all keys')
      .option('--limit <N>', 'maximum number of changes to show', parsePositive, 100)
      .addHelpText(
        'after',
        `
Prints one line per change, newest first, back to the last compaction. Members record authors once the cluster has
users; a dash means that the author is unknown, and a tilde that the time is an estimate. For older changes, use
quorate backup blame.

Examples:
  quorate blame config/color
  quorate blame config/ --prefix
  quorate blame config/color --limit 1   show who wrote the current value
  quorate blame config/color --json      include the full values`,
      )
      .action(blame),
  );
}

async function blame(name: string | undefined, { limit, ...options }: Options): Promise<void> {
  const { key, isPrefix } = selectKeysToRead(name, options);
  const client = await connect(options);
  const rows: Cell[][] = [];
  let count = 0;
  let change: KeyChange | null = null;
  for await (const recorded of client.history(key, { limit: Math.min(limit, 100), prefix: isPrefix })) {
    change = noLaterThan(recorded, change);
    const { modRevision, keyBytes } = change.item;
    if (options.json) printJson(change);
    else
      rows.push([modRevision, timeOf(change), authorOf(change), ...(isPrefix ? [keyBytes] : []), shownValue(change)]);
    count += 1;
    if (count === limit) break;
  }
  if (count === 0) {
    const what = isPrefix ? `under '${printable(key)}' since the last compaction` : `for key '${printable(key)}'`;
    throw new UserError(`no history found ${what}`, 1, 'key_not_found');
  }
  if (!options.json) printLines(renderTable(['REVISION', 'TIME', 'USER', ...(isPrefix ? ['KEY'] : []), 'VALUE'], rows));
}
