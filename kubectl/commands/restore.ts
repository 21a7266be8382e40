/** `kubectl quorate restore`: asks the operator to restore a cluster from its own backups, and follows the restore. */

import { setTimeout as sleep } from 'node:timers/promises';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { parseTarget } from '../../cli/moment.ts';
import { printJson } from '../../cli/terminal/output.ts';
import { quoteForShell } from '../../cli/terminal/shell-words.ts';
import { parsePositive } from '../../cli/terminal/values.ts';
import { annotations } from '../../operator/api/names.ts';
import { encodeRestoreRequest } from '../../operator/api/restore-request.ts';
import { restoreSource } from '../../operator/api/restore-status.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { type ClusterView, viewOf } from '../../operator/view/cluster-view.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { type Kubernetes, openKubernetes } from '../access/kubernetes.ts';
import { openMembers } from '../access/members.ts';
import { operatorPresence } from '../access/operator-presence.ts';
import { chooseCluster } from '../clusters.ts';
import { type CommonOptions, reportLine, targetFlags } from '../common-options.ts';
import { confirm } from '../confirm.ts';
import { untilInterrupted } from '../interrupt.ts';
import { observeNow } from '../plan/observe-now.ts';
import {
  type Choice,
  describeRequest,
  describeStep,
  findRefusal,
  findStall,
  listWaits,
  makeRequest,
  undoArguments,
} from '../restore/describe-restore.ts';
import { dryRun, listRestorable } from '../restore/inspect-backups.ts';
import { requestRestore } from '../restore/request-restore.ts';

type Options = CommonOptions & Choice & { yes?: true; dryRun?: true; list?: true };

const POLL_MS = 1_000;

export function define(command: Command): void {
  command
    .argument('<NAME>', 'name of the RaftCluster')
    .option(
      '--to <REVISION|TIME>',
      'state to restore: a revision, latest, or a time such as 14:05 (today), 10m (ago) or 2026-12-18T14:05:00Z',
      parseTarget,
      'latest',
    )
    .option('--cluster-id <ID>', 'cluster whose backups to restore (default: the current cluster)', parseClusterId)
    .option(
      '--timeline <N>',
      'timeline to read, as shown by quorate backup list (default: the live timeline)',
      parsePositive,
    )
    .option(
      '--skip-last-backup',
      'continue if no last backup is possible, as without a quorum; writes that no backup has are then lost',
    )
    .option('--dry-run', 'restore and verify the target in a Job, and report the duration; the cluster stays unchanged')
    .addOption(
      new Option('--list', 'show the restorable times of each cluster ID of this RaftCluster').conflicts([
        'to',
        'clusterId',
        'timeline',
        'skipLastBackup',
        'dryRun',
      ]),
    )
    .option('-y, --yes', 'do not ask for confirmation')
    .addHelpText(
      'after',
      `
Restores the cluster from the destination in spec.backup. The operator verifies the target, stops client writes, takes
a last backup, and then replaces the members and their volumes. Certificates, Secrets, Services and RaftUsers stay.
The command prints how to undo the restore. It also starts a new cluster that reports BackupsExist.

The operator continues if you interrupt the command. Exits with code 1 if the restore is refused or fails.

Examples:
  kubectl quorate restore db --list
  kubectl quorate restore db --dry-run
  kubectl quorate restore db --to 14:05
  kubectl quorate restore db --to 4711`,
    )
    .action((name: string) => restore(name, command.optsWithGlobals<Options>()));
}

function parseClusterId(text: string): string {
  if (restoreSource.shape.clusterID.safeParse(text).success) return text;
  throw new InvalidArgumentError('It must be 16 hexadecimal digits, as in status.clusterID.');
}

async function restore(name: string, options: Options): Promise<void> {
  const kubernetes = await openKubernetes(options);
  try {
    const cluster = await chooseCluster(kubernetes, name);
    if (options.list) return await listRestorable(kubernetes.api, cluster, options);
    if (options.dryRun) return await dryRun(kubernetes.api, cluster, options);
    const { namespace } = cluster.metadata;
    const request = makeRequest(cluster, options, Date.now());
    const annotation = encodeRestoreRequest(request);
    const operator = await operatorPresence(kubernetes.api, namespace);
    if (operator.kind === 'Absent') throw new UserError(`no operator is running (${operator.why}): start the operator`);
    const view = await viewAsRequested(kubernetes, cluster, annotation);
    const refusal = findRefusal(view, request);
    if (refusal !== null) throw new UserError(refusal);
    for (const line of describeRequest(view, request)) reportLine(options, line);
    if (!options.yes) await confirm('Continue?');
    await requestAndReport(kubernetes, cluster, annotation, options);
  } finally {
    await kubernetes.close();
  }
}

/** The operator's view once it has the request, for which it also checks the volumes. */
async function viewAsRequested(kubernetes: Kubernetes, cluster: RaftCluster, annotation: string): Promise<ClusterView> {
  const { metadata } = cluster;
  const requested = {
    ...cluster,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [annotations.restore]: annotation } },
  };
  const access = await openMembers(kubernetes, cluster);
  try {
    const { observed } = await observeNow(kubernetes, requested, requested, access.members);
    // A missing permission must not look like a lost quorum.
    if (observed.configuration === null && access.obstacles().length > 0)
      throw new UserError(access.obstacles().join('; '));
    return viewOf(observed);
  } finally {
    await access.close();
  }
}

async function requestAndReport(
  kubernetes: Kubernetes,
  cluster: RaftCluster,
  annotation: string,
  options: Options,
): Promise<void> {
  const { name, namespace } = cluster.metadata;
  const target = [name, ...targetFlags({ ...options, namespace })].map(quoteForShell).join(' ');
  const shown = new Set<string>();
  const show = (line: string): void => {
    if (!shown.has(line)) reportLine(options, line);
    shown.add(line);
  };
  const end = await untilInterrupted(async (signal) => {
    const pause = () => sleep(POLL_MS, undefined, { signal });
    const onUnavailable = (cause: string) => show(`Waiting for the API server: ${cause}`);
    for await (const [restore, now] of requestRestore(kubernetes.api, cluster, annotation, pause, onUnavailable)) {
      if (restore.step === 'Failed') throw new UserError(describeStep(restore));
      show(describeStep(restore));
      for (const line of listWaits(now)) show(line);
      const undo = undoArguments(restore);
      if (undo !== null) show(`To undo the restore: kubectl quorate restore ${target} ${undo}`);
      if (restore.step === 'Done') return now.status;
      const stall = findStall(now);
      if (stall !== null) throw new UserError(`the restored cluster does not start: ${stall}`);
    }
    return null;
  });
  if (end === null) {
    show('The operator continues. Until it deletes the volumes, you can withdraw the request:');
    show(`  kubectl annotate raftcluster ${target} ${annotations.restore}-`);
    return;
  }
  const { clusterID, restored, restore } = end;
  show(`Restored revision ${restored?.revision}, as of ${restored?.asOf}. The new cluster ID is ${clusterID}.`);
  if (options.output === 'json') printJson({ clusterID, restored, former: restore?.former ?? null });
}
