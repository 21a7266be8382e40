/** `kubectl quorate transfer-leader` */
import type { Command } from 'commander';
import { memberId, nameOf } from '../../cli/terminal/members.ts';
import { printJson, printLines } from '../../cli/terminal/output.ts';
import { withClient } from '../access/client.ts';
import { openKubernetes } from '../access/kubernetes.ts';
import { chooseCluster } from '../clusters.ts';
import type { CommonOptions } from '../common-options.ts';

type Options = CommonOptions & { to?: string };

export function define(command: Command): void {
  command
    .argument('[NAME]', 'name of the RaftCluster; optional if the namespace has only one')
    .option('--to <MEMBER>', 'name or ID of the new leader (default: the most up-to-date voter)')
    .addHelpText(
      'after',
      `
Examples:
  kubectl quorate transfer-leader
  kubectl quorate transfer-leader db --to db-1`,
    )
    .action((name: string | undefined) => transferLeader(name, command.optsWithGlobals<Options>()));
}

async function transferLeader(name: string | undefined, options: Options): Promise<void> {
  const kubernetes = await openKubernetes(options);
  try {
    const chosen = await chooseCluster(kubernetes, name);
    await withClient(kubernetes, chosen, async (client) => {
      const cluster = await client.cluster();
      const { to } = options;
      const { leader } = await client.transferLeader(to === undefined ? {} : { to: memberId(cluster, to) });
      if (options.output === 'json') printJson({ leader });
      else printLines([`${nameOf(cluster, leader)} is the leader`]);
    });
  } finally {
    await kubernetes.close();
  }
}
