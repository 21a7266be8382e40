/** `kubectl quorate replace`: moves members to new volumes, one at a time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Command, Option } from 'commander';
import { printJson } from '../../cli/terminal/output.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { type Kubernetes, openKubernetes } from '../access/kubernetes.ts';
import { type MemberAccess, openMembers } from '../access/members.ts';
import { chooseCluster } from '../clusters.ts';
import { type CommonOptions, reportLine, warn } from '../common-options.ts';
import { confirm } from '../confirm.ts';
import { parseDurationMs } from '../duration.ts';
import { untilInterrupted } from '../interrupt.ts';
import { makePlan } from '../replace/plan.ts';
import { resultLines } from '../replace/result-lines.ts';
import { type Result, runPlan } from '../replace/run-plan.ts';
import { readSituation } from '../replace/situation.ts';
import type { Selection } from '../replace/targets.ts';
import { send } from '../replace/writes.ts';

type Options = CommonOptions & { otherStorageClass?: true; yes?: true; timeout: number };

const POLL_MS = 1_500;

export function define(command: Command): void {
  command
    .argument('<NAME>', 'name of the RaftCluster')
    .argument('[MEMBER...]', 'names of the members to replace, such as db-1')
    .option('--other-storage-class', 'replace all members whose volume has another StorageClass than the spec names')
    .option('-y, --yes', 'do not ask for confirmation')
    .addOption(
      new Option('--timeout <TIME>', 'time allowed for each member, not counting the transfer of a snapshot')
        .argParser(parseDurationMs)
        .default(600_000, '10m'),
    )
    .addHelpText(
      'after',
      `
Deletes each member's PersistentVolumeClaim, evicts its pod, and waits until the operator has added a healthy successor
on a new volume. The leader comes last. Deleting a claim is irreversible, so the command first checks that the other
voters are healthy and keep their data. It requires three voters and a running operator.

You can interrupt the command at any time. A rerun first finishes a member whose claim is being deleted, or that has
no data and got another StorageClass than the spec names.

Exits with code 1 if it refuses to start, or if a successor does not become healthy. A run that replaces no member exits
with code 1 if a voter's claim is still missing or unbound after --timeout.

Examples:
  kubectl quorate replace db db-1
  kubectl quorate replace db --other-storage-class`,
    )
    .action((name: string, members: string[]) => replace(name, members, command.optsWithGlobals<Options>()));
}

async function replace(name: string, names: readonly string[], options: Options): Promise<void> {
  const hasNames = names.length > 0;
  if (hasNames === (options.otherStorageClass === true))
    throw new UserError('specify either the members to replace or --other-storage-class', 2);
  const selection: Selection = hasNames ? { kind: 'Named', names } : { kind: 'OtherClass' };
  const kubernetes = await openKubernetes(options);
  try {
    const cluster = await chooseCluster(kubernetes, name);
    const access = await openMembers(kubernetes, cluster);
    try {
      await planAndRun(kubernetes, access, cluster, selection, options);
    } finally {
      await access.close();
    }
  } finally {
    await kubernetes.close();
  }
}

async function planAndRun(
  kubernetes: Kubernetes,
  access: MemberAccess,
  { metadata }: RaftCluster,
  selection: Selection,
  options: Options,
): Promise<void> {
  const isJson = options.output === 'json';
  const report = (line: string): void => reportLine(options, line);
  const observe = () => readSituation(kubernetes, access, metadata);
  const plan = makePlan(await observe(), selection);
  if (plan === null) {
    report('Nothing to do: no member has a volume of another StorageClass.');
    if (isJson) printResult({ replaced: [], remaining: [], successor: null, end: { kind: 'Done' } });
    return;
  }
  plan.lines.forEach(report);
  warn(plan.warnings);
  if (!options.yes && plan.lines.length > 0)
    await confirm(plan.targets.length > 0 ? 'Deleting a claim is irreversible. Continue?' : 'Continue?');
  await untilInterrupted(async (signal) => {
    const result = await runPlan(plan, {
      observe,
      send: (write) => send(kubernetes, access.members, write),
      pause: () => sleep(POLL_MS),
      nowMs: () => performance.now(),
      report,
      timeoutMs: options.timeout,
      signal,
    });
    resultLines(result, plan, { cluster: metadata.name, selection, options }).forEach(report);
    if (isJson) printResult(result);
    if (result.end.kind === 'Stopped') process.exitCode = 1;
  });
}

function printResult({ replaced, remaining, successor, end }: Result): void {
  const why = end.kind === 'Stopped' ? end.why : null;
  printJson({ outcome: end.kind, why, replaced, inProgress: successor?.name ?? null, remaining });
}
