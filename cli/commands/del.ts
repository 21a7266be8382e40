/** `quorate del` */
import type { Command } from 'commander';
import { UserError } from '../../platform/text/user-error.ts';
import { type SelectionFlags, selectKeysToChange } from '../arguments/keys.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { printJson, printLines, printWarning } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';
import { parseWhole } from '../terminal/values.ts';
import { warnIfUnknown } from '../unknown-outcome.ts';
import { suggestPrefix } from '../usage-advice.ts';

type Options = ConnectionOptions & SelectionFlags & { ifRevision?: number; prev?: true };

export function define(command: Command): void {
  addConnectionOptions(
    command
      .argument('[KEY]')
      .option('--prefix', 'atomically delete all keys that start with KEY')
      .option('--all', 'delete all keys')
      .option('--if-revision <N>', 'delete only if the key was last modified at this revision', parseWhole)
      .option('--prev', 'print the deleted keys and values')
      .addHelpText(
        'after',
        `
Examples:
  quorate del greeting
  quorate del config/ --prefix
  quorate del --all`,
      )
      .action(del),
  );
}

async function del(name: string | undefined, options: Options): Promise<void> {
  const { key, isPrefix } = selectKeysToChange(name, options);
  if (options.ifRevision !== undefined && isPrefix)
    throw new UserError('--if-revision cannot be used with --prefix or --all', 2);
  const { ifRevision, prev } = options;
  const client = await connect(options);
  const response = await warnIfUnknown('the delete may have been applied: check with quorate get', (call) => {
    if (options.all) return client.deleteAll({ ...call, prev });
    return isPrefix
      ? client.deletePrefix(key, { ...call, prev })
      : client.delete(key, { ...call, ...(ifRevision !== undefined && { ifRevision }), prev });
  });
  const advice = response.deleted > 0 || isPrefix ? null : suggestPrefix(key);
  if (advice !== null) printWarning(`key '${printable(key)}' not found; ${advice}`);
  if (options.json) return printJson(response);
  printLines([
    `deleted ${response.deleted} at revision ${response.revision}`,
    ...response.previous.map((item) => `${printable(item.keyBytes)}\t${printable(item.valueBytes)}`),
  ]);
}
