/** The writes that a command may make, whichever branches its transactions take. */

import { namesKeys } from './commands.ts';
import { flattenTxn } from './flatten-txn.ts';
import type { Command, DeleteRange, Put } from './types.ts';

type Write = Pick<Put, 'kind' | 'key'> | DeleteRange;

/**
 * Every command kind that names keys must be handled here. A large range delete removes its keys in the background
 * (history/range-tombstones.ts). If a put into that range were missing from the result, the new key would be removed
 * too.
 */
export function writesOf(command: Command): readonly Write[] {
  if (!namesKeys(command)) return [];
  switch (command.kind) {
    case 'Put':
    case 'DeleteRange':
      return [command];
    case 'Increment':
      return [{ kind: 'Put', key: command.key }];
    case 'Txn':
      return flattenTxn(command).flatMap((operation) => (operation.kind === 'Txn' ? [] : writesOf(operation)));
    case 'Replay':
      return command.events.flatMap(({ kind, item }) => (kind === 'Put' ? [{ kind, key: item.key }] : []));
    case 'Range':
      return [];
  }
}
