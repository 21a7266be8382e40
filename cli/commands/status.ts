/** `quorate status` */
import type { Command } from 'commander';
import { cacheLines } from '../cache-lines.ts';
import { certificateWarnings } from '../certificate-warnings.ts';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import {
  type MemberView,
  statusHeaders,
  statusRows,
  summaryLines,
  type UnlocatedMember,
  viewMembers,
} from '../members-view.ts';
import { replicationLine } from '../replication-line.ts';
import { printJson, printLines, printWarning } from '../terminal/output.ts';
import { renderTable } from '../terminal/table.ts';
import { describeUnenforcedRoles, hasUnenforcedRoles } from '../unenforced-roles.ts';

type StatusOptions = ConnectionOptions & { readonly verbose?: true };

export function define(command: Command): void {
  addConnectionOptions(
    command
      .option('--verbose', "print each member's cluster ID and version on standard output")
      .addHelpText(
        'after',
        `
Each member reports its own view. LAG is the number of committed entries that it has not applied yet.
Standard error shows the newest revision, the versions, the cluster IDs if they differ, and whether the store fits the cache.
The exit code is 1 if any member is unhealthy.
Warnings name certificates that expire within 30 days, problems with TLS files, and roles that have no effect.
Every member of the cluster has a row. A default endpoint has none if it is silent and belongs to no member.

Examples:
  quorate status
  quorate status --verbose
  quorate status --endpoints http://10.0.0.1:2379 --json`,
      )
      .action(status),
  );
}

async function status(options: StatusOptions, command: Command): Promise<void> {
  const areEndpointsGuessed = command.getOptionValueSource('endpoints') === 'default';
  const views = await viewMembers(await connect(options), areEndpointsGuessed);
  // Scripts rely on `endpoint` being a string.
  if (options.json) printJson(views.map((view) => ({ ...view, endpoint: view.endpoint ?? '' })));
  else printTable(views, options);
  if (views.some(({ problem }) => problem !== null)) process.exitCode = 1;
}

function printTable(views: readonly (MemberView | UnlocatedMember)[], options: StatusOptions): void {
  const { verbose } = options;
  const statuses = views.flatMap(({ status: one }) => one ?? []);
  const line = replicationLine(statuses.find(({ role }) => role === 'Leader') ?? statuses[0] ?? {});
  printLines([...renderTable(statusHeaders, statusRows(views)), ...(line === null ? [] : ['', line])]);
  if (verbose === true && statuses.length > 0) printLines(['', ...summaryLines(statuses)]);
  const revisions = statuses.flatMap(({ revision }) => revision ?? []);
  // Scripts read the columns of standard output by position, and treat each line as a member.
  const footer = [
    ...(revisions.length > 0 ? [`revision ${Math.max(...revisions)}`] : []),
    ...(verbose === true ? [] : summaryLines(statuses, true)),
    ...cacheLines(statuses),
  ];
  if (footer.length > 0) process.stderr.write(`\n${footer.join('\n')}\n`);
  for (const warning of certificateWarnings(statuses, Date.now())) printWarning(warning);
  if (hasUnenforcedRoles(statuses)) printWarning(describeUnenforcedRoles(options));
}
