/** `kubectl quorate profile` */
import type { Command } from 'commander';
import { addProfileOptions, type ProfileFlags, runProfile } from '../../cli/diagnostics/profile.ts';
import { withTargets } from '../access/targets.ts';
import type { CommonOptions } from '../common-options.ts';

export function define(command: Command): void {
  addProfileOptions(command, 'kubectl quorate', 'the leader')
    .argument('[NAME]', 'name of the RaftCluster; optional if the namespace has only one')
    .action((name: string | undefined) => {
      const options = command.optsWithGlobals<CommonOptions & ProfileFlags>();
      return withTargets(name, options, (targets) => runProfile(targets, options, options.output === 'json'));
    });
}
