/** `quorate status` */
import type { Command } from 'commander';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { type MemberView, statusHeaders, statusRows, viewMembers } from '../members-view.ts';
import { replicationLine } from '../replication-line.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { renderTable } from '../terminal/table.ts';

export function define(command: Command): void {
  addConnectionOptions(
    command
      .addHelpText(
        'after',
        `
Each member reports its own view. LAG is the number of committed entries that it has not applied yet.
The newest revision of any member follows the table. The exit code is 1 if any member is unhealthy.

Examples:
  quorate status
  quorate status --endpoints http://10.0.0.1:2379 --json`,
      )
      .action(status),
  );
}

async function status(options: ConnectionOptions): Promise<void> {
  const views = await viewMembers(await connect(options));
  if (options.json) printJson(views);
  else printLines([...renderTable(statusHeaders, statusRows(views)), ...summarizeCluster(views)]);
  if (views.some(({ problem }) => problem !== null)) process.exitCode = 1;
}

/** These lines follow the table, because scripts read its columns by position. */
function summarizeCluster(views: readonly MemberView[]): string[] {
  const statuses = views.flatMap(({ status: one }) => one ?? []);
  const line = replicationLine(statuses.find(({ role }) => role === 'Leader') ?? statuses[0] ?? {});
  const revisions = statuses.flatMap(({ revision }) => revision ?? []);
  const lines = [revisions.length === 0 ? null : `revision ${Math.max(...revisions)}`, line].filter(
    (one) => one !== null,
  );
  return lines.length === 0 ? [] : ['', ...lines];
}
