/** What a command may write, whichever branches its transactions take. */
import { namesKeys } from '../commands.ts';
import type { Command, DeleteRange, Put } from '../types.ts';

type Write = Pick<Put, 'kind' | 'key'> | DeleteRange;

/**
 * A command whose puts are missing here is applied while the range of its key is still being cleared, which then takes the new
 * key away, too. So each kind that names keys has to be here.
 */
export function writesOf(command: Command): readonly Write[] {
  if (!namesKeys(command)) return [];
  switch (command.kind) {
    case 'Put':
    case 'DeleteRange':
      return [command];
    case 'Txn':
      return [...command.success, ...command.failure].flatMap((operation) => writesOf(operation));
    case 'Replay':
      return command.events.flatMap(({ kind, item }) => (kind === 'Put' ? [{ kind, key: item.key }] : []));
    case 'Range':
      return [];
  }
}
