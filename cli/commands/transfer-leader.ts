/** `quorate transfer-leader` */
import type { Command } from 'commander';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { memberId, nameOf } from '../terminal/members.ts';
import { printJson, printLines } from '../terminal/output.ts';

export function define(command: Command): void {
  addConnectionOptions(
    command
      .argument('[MEMBER]', 'member ID or name (default: the most up-to-date voter)')
      .addHelpText(
        'after',
        `
Examples:
  quorate transfer-leader
  quorate transfer-leader m2`,
      )
      .action(transferLeader),
  );
}

async function transferLeader(to: string | undefined, options: ConnectionOptions): Promise<void> {
  const client = await connect(options);
  const cluster = await client.cluster();
  const response = await client.transferLeader(to === undefined ? {} : { to: memberId(cluster, to) });
  if (options.json) printJson(response);
  else printLines([`${nameOf(cluster, response.leader)} is the leader`]);
}
