/** `quorate recover` */
import { randomBytes } from 'node:crypto';
import type { Command } from 'commander';
import type { ApiStatus } from '../../client/api/status.ts';
import { UserError } from '../../node/text/user-error.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { printJson, printLines } from '../terminal/output.ts';

type RecoverOptions = ConnectionOptions & { othersAreStopped?: true };

export function define(command: Command): void {
  addConnectionOptions(
    command
      .description(
        'Recover the cluster from one surviving member after permanent quorum loss. Writes that this member did not receive are lost. ' +
          'Stop all other members first, and never restart them with their old data.',
      )
      .argument(
        '<URL>',
        'client URL of the surviving member; if several survive, choose the one with the highest last term, ' +
          'then the highest last index',
      )
      .option('--others-are-stopped', 'confirm that no other member is running or will restart with its old data')
      .addHelpText(
        'after',
        `
To recover a quorate etcd member, restart it with --force-new-cluster instead.

Examples:
  quorate recover http://127.0.0.1:2381                        dry run: show which members would be dropped
  quorate recover http://127.0.0.1:2381 --others-are-stopped`,
      )
      .action(recover),
  );
}

async function recover(url: string, options: RecoverOptions): Promise<void> {
  const survivor = (await connect(options)).at(url);
  const status = await survivor.status();
  const others = othersOf(status);
  if (options.othersAreStopped !== true) {
    throw new UserError(
      `${status.name} would continue alone under a new cluster ID, without ${others.join(', ') || 'any other member'} and any writes that only they have: ` +
        'stop them all, then pass --others-are-stopped',
    );
  }
  const cluster_id = randomBytes(8).toString('hex');
  await survivor.recover({ cluster_id, nonce: randomBytes(8).toString('hex') });
  if (options.json) return printJson({ cluster_id, survivor: status.name, given_up: others });
  printLines([
    `${status.name} is the only voter of the new cluster ${cluster_id}`,
    ...(others.length === 0
      ? []
      : [`empty the data directories of ${others.join(', ')}, start them, and add each with quorate member add`]),
  ]);
}

/** @throws UserError if the cluster needs no recovery, or this member has no data to recover from */
function othersOf({ name, state, message, leader, member_id, members }: ApiStatus): string[] {
  if (state !== 'Member') throw new UserError(`cannot recover from ${name}: ${message ?? `its state is ${state}`}`);
  if (leader !== undefined && leader !== 0)
    throw new UserError(`${name} has a leader, so the cluster has not lost its quorum`);
  return (members ?? []).filter(({ id }) => id !== member_id).map((member) => member.name);
}
