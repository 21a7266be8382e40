/** `kubectl quorate top` */
import type { Command } from 'commander';
import { addTopOptions, runTop, type TopFlags } from '../../cli/diagnostics/top.ts';
import { withTargets } from '../access/targets.ts';
import type { CommonOptions } from '../common-options.ts';

export function define(command: Command): void {
  addTopOptions(command, 'kubectl quorate')
    .argument('[NAME]', 'name of the RaftCluster; optional if the namespace has only one')
    .action((name: string | undefined) => {
      const options = command.optsWithGlobals<CommonOptions & TopFlags>();
      return withTargets(name, options, (targets) => runTop(targets, options, options.output === 'json'));
    });
}
