/** `quorate recover` */
import { randomBytes } from 'node:crypto';
import type { Command } from 'commander';
import type { ApiStatus } from '../../client/api/status.ts';
import { createClient } from '../../client/client.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { addConnectionOptions, type ConnectionOptions, clientOptions } from '../connection.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { warnIfUnknown } from '../unknown-outcome.ts';

type RecoverOptions = ConnectionOptions & { othersAreStopped?: true };

/** A mistyped URL should fail long before the recovery's own timeout. */
const STATUS_TIMEOUT_MS = 10_000;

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
If the command times out, the recovery may have happened. It has if quorate status shows the survivor as the leader.
To recover a quorate etcd member, restart it with --force-new-cluster instead.

Examples:
  quorate recover http://127.0.0.1:2381                        dry run: show which members would be dropped
  quorate recover http://127.0.0.1:2381 --others-are-stopped`,
      )
      .action(recover),
    '60s',
  );
}

async function recover(url: string, options: RecoverOptions): Promise<void> {
  const { timeout: timeoutMs } = options;
  // There is no other member to fail over to, so a retry would only queue behind a slow attempt.
  const survivor = createClient({ ...(await clientOptions(options)), attemptTimeoutMs: timeoutMs }).at(url);
  const status = await survivor.status({ timeoutMs: options.isTimeoutGiven ? timeoutMs : STATUS_TIMEOUT_MS });
  const others = othersOf(status);
  if (options.othersAreStopped !== true) {
    throw new UserError(
      `${status.name} would continue alone under a new cluster ID, without ${others.join(', ') || 'any other member'} and any writes that only they have: ` +
        'stop them all, then pass --others-are-stopped',
    );
  }
  const cluster_id = randomBytes(8).toString('hex');
  await warnIfUnknown(
    `the recovery may have happened, so do not recover another member or restore a backup yet. Run quorate status --endpoints ${url} --verbose: ` +
      `if it shows the cluster ID ${cluster_id}, the recovery has succeeded. Otherwise, repeat this command`,
    (call) => survivor.recover({ cluster_id, nonce: randomBytes(8).toString('hex') }, call),
  );
  if (options.json) return printJson({ cluster_id, survivor: status.name, given_up: others });
  printLines([
    `${status.name} is the only voter of the new cluster ${cluster_id}`,
    ...(others.length === 0
      ? []
      : [`empty the data directories of ${others.join(', ')}, start them, and add each with quorate member add`]),
  ]);
}

/** @throws UserError if the cluster needs no recovery, or this member has no data to recover from */
function othersOf({ name, state, message, leader, member_id, cluster_id, members = [] }: ApiStatus): string[] {
  if (state !== 'Member') throw new UserError(`cannot recover from ${name}: ${message ?? `its state is ${state}`}`);
  const others = members.filter(({ id }) => id !== member_id).map((member) => member.name);
  if (leader === undefined || leader === 0) return others;
  const alone =
    others.length === 0 ? `: it is the only member of cluster ${cluster_id}, as after a successful recovery` : '';
  throw new UserError(`${name} has a leader, so the cluster has not lost its quorum${alone}`);
}
