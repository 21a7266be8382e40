/** `kubectl quorate drill`: injects faults into a cluster under a test workload, and verifies that no data is lost. */

import { type Command, Option } from 'commander';
import { linesOfReport } from '../../cli/drill/report/events.ts';
import { gapLength } from '../../cli/drill/report/gaps.ts';
import { fileNameOf, writeReport } from '../../cli/drill/report/report-file.ts';
import { printJson, printLines } from '../../cli/terminal/output.ts';
import { isTransientError } from '../../client/calls/retry.ts';
import { QuorateError } from '../../client/errors.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { withClient } from '../access/client.ts';
import { type Kubernetes, openKubernetes } from '../access/kubernetes.ts';
import { openMembers } from '../access/members.ts';
import { operatorPresence } from '../access/operator-presence.ts';
import { chooseCluster } from '../clusters.ts';
import type { CommonOptions } from '../common-options.ts';
import { type ClusterReport, drillCluster } from '../drill/cluster-report.ts';
import { loginBlocker, permanentBlockers, whyNotSteady } from '../drill/preconditions.ts';
import { parseDurationMs } from '../duration.ts';
import { untilInterrupted } from '../interrupt.ts';

type Options = CommonOptions & { for: number; userSecret?: string; reportFile?: string };

export function define(command: Command): void {
  command
    .argument('<NAME>', 'name of the RaftCluster')
    .addOption(
      new Option('--for <TIME>', 'duration of the drill, such as 5m or 1h30m')
        .argParser(parseDurationMs)
        .default(300_000, '5m'),
    )
    .option(
      '--user-secret <NAME>',
      'Secret with the username and password of a user with the root role; required if authentication is enabled',
    )
    .option('--report-file <FILE>', 'file for the JSON report (default: NAME-drill-TIME.json; none with -o json)')
    .addHelpText(
      'after',
      `
Injects routine faults one at a time, and waits for the cluster to recover after each: a leadership transfer, a pod
eviction, the deletion of the leader's pod, and a rolling restart. Meanwhile, a Job writes and reads its own keys. The
drill verifies that every acknowledged write was applied exactly once, that no read was stale, and that a quorum holds
the same data. If the cluster has backups, the Job first restores the latest one into a scratch directory.

The faults repeat until --for ends.

Exits with code 1 if data was lost, if the cluster does not recover from a fault within five minutes per voter, or if it
is not healthy enough to start.

Examples:
  kubectl quorate drill db
  kubectl quorate drill db -n apps --for 1h`,
    )
    .action((name: string) => drill(name, command.optsWithGlobals<Options>()));
}

async function drill(name: string, options: Options): Promise<void> {
  const kubernetes = await openKubernetes(options);
  try {
    const cluster = await chooseCluster(kubernetes, name);
    await refuseUnlessWell(kubernetes, cluster, options);
    const report = await untilInterrupted((signal) => carryOut(kubernetes, cluster, options, signal));
    if (report === null) return;
    if (report.verdict === 'FAILED') process.exitCode = 1;
    await printReport(report, options);
  } finally {
    await kubernetes.close();
  }
}

async function refuseUnlessWell(kubernetes: Kubernetes, cluster: RaftCluster, { userSecret }: Options): Promise<void> {
  const { namespace, name } = cluster.metadata;
  const operator = await operatorPresence(kubernetes.api, namespace);
  const problem = operator.kind === 'Absent' ? `no operator is running: ${operator.why}` : whyNotSteady(cluster);
  const login = loginBlocker(cluster, await isAuthEnabled(kubernetes, cluster), userSecret);
  const obstacles = [...permanentBlockers(cluster), problem, login].filter((obstacle) => obstacle !== null);
  if (obstacles.length > 0) throw new UserError(`cannot start a drill on ${name}: ${obstacles.join('; ')}`);
}

/** Asks the leader whether authentication is enabled. Returns undefined if it does not respond. */
async function isAuthEnabled(kubernetes: Kubernetes, cluster: RaftCluster): Promise<boolean | undefined> {
  const { leader } = cluster.status;
  if (leader === undefined) return undefined;
  const access = await openMembers(kubernetes, cluster);
  try {
    return (await access.members.status(leader)).auth_enabled;
  } catch (error) {
    if (error instanceof QuorateError) return undefined;
    throw error;
  } finally {
    await access.close();
  }
}

function carryOut(
  kubernetes: Kubernetes,
  cluster: RaftCluster,
  { for: forMs, userSecret, output }: Options,
  signal: AbortSignal,
): Promise<ClusterReport> {
  const announce = (line: string): void => (output === 'json' ? undefined : printLines([line]));
  announce(`starting a Job that writes to ${cluster.metadata.name}`);
  return drillCluster({
    kubernetes,
    cluster,
    request: { forMs, userSecretName: userSecret ?? null },
    transferLeader: () => transferLeader(kubernetes, cluster),
    signal,
    onRestored: (revision) => announce(row('restore the latest backup', `revision ${revision}`)),
    onFaultResult: ({ fault, longest_gap }) => announce(row(fault, `longest write pause ${gapLength(longest_gap)}`)),
  });
}

/** Returns whether the transfer succeeded. On a busy machine, the new leader may not take over in time. */
async function transferLeader(kubernetes: Kubernetes, cluster: RaftCluster): Promise<boolean> {
  try {
    await withClient(kubernetes, cluster, (client) => client.transferLeader());
    return true;
  } catch (error) {
    if (error instanceof QuorateError && (error.code === 'transfer_failed' || isTransientError(error))) return false;
    throw error;
  }
}

async function printReport(report: ClusterReport, { output, reportFile }: Options): Promise<void> {
  const file = reportFile ?? (output === 'json' ? null : fileNameOf(`${report.name}-drill`, new Date()));
  const { why, writers } = report;
  if (output === 'json') printJson(report);
  else printLines(writers === undefined ? [why ?? ''] : linesOfReport(writers));
  if (file !== null) await writeReport(report, file, (line) => (output === 'json' ? undefined : printLines([line])));
}

function row(what: string, outcome: string): string {
  return `${what.padEnd(28)}${outcome}`;
}
