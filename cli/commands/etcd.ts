/** `quorate etcd` */
import type { Command } from 'commander';
import { helpText } from '../etcd/help.ts';

/**
 * Defines only the help. `runQuorate` passes the arguments to `runEtcd`, because commander cannot parse etcd's flag
 * syntax.
 */
export function define(command: Command): void {
  command.configureHelp({ formatHelp: helpText });
}
