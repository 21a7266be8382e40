/** `kubectl quorate restore --dry-run` and `--list`. Neither writes to the RaftCluster, and neither needs the operator. */
import { setTimeout as sleep } from 'node:timers/promises';
import type * as z from 'zod';
import { Progress, printJson, printLines } from '../../cli/terminal/output.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import type { Job } from '../../operator/kube/kinds.ts';
import type { KubeApi } from '../../operator/kube/types.ts';
import { dryRunJob, listJob } from '../../operator/procedures/restore/objects/backup-reader-job.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { type CommonOptions, reportLine } from '../common-options.ts';
import { untilInterrupted } from '../interrupt.ts';
import { describeDryRun, describeList, dryRunReport, listReport } from './describe-backups.ts';
import { type Choice, describeSource, makeRequest, requireDestination } from './describe-restore.ts';
import { type JobResult, runReaderJob } from './run-reader-job.ts';

const POLL_MS = 1_000;

export async function dryRun(api: KubeApi, cluster: RaftCluster, options: CommonOptions & Choice): Promise<void> {
  const { source } = makeRequest(cluster, options, Date.now());
  const job = dryRunJob(cluster, imageOf(cluster), jobName(cluster, 'dry-run'), source);
  reportLine(options, `Restoring and verifying ${describeSource(cluster, source)}, in Job ${job.metadata?.name}.`);
  const result = await run(api, cluster, job, dryRunReport);
  if (result === null) return;
  if (options.output === 'json') printJson({ ...result.report, duration_seconds: result.durationSeconds });
  else printLines(describeDryRun(result));
}

export async function listRestorable(api: KubeApi, cluster: RaftCluster, options: CommonOptions): Promise<void> {
  requireDestination(cluster);
  const result = await run(api, cluster, listJob(cluster, imageOf(cluster), jobName(cluster, 'list')), listReport);
  if (result === null) return;
  if (options.output === 'json') printJson(result.report);
  else printLines(describeList(result.report, cluster.status.clusterID));
}

/** Null if the user interrupts it. */
function run<T>(api: KubeApi, { spec }: RaftCluster, job: Job, schema: z.ZodType<T>): Promise<JobResult<T> | null> {
  const shown = new Set<string>();
  return untilInterrupted((signal) =>
    runReaderJob(api, job, schema, {
      pause: () => sleep(POLL_MS, undefined, { signal }),
      nowMs: Date.now,
      startLimitMs: spec.progressDeadlineSeconds * 1000,
      onBlocked: (cause) => {
        if (!shown.has(cause)) new Progress().done(`Waiting for the pod: ${cause}`);
        shown.add(cause);
      },
    }),
  );
}

function imageOf({ spec, status }: RaftCluster): string {
  const image = status.image ?? spec.image;
  if (image === undefined) throw new UserError('the operator has not selected an image yet: check that it runs');
  return image;
}

function jobName({ metadata }: RaftCluster, purpose: string): string {
  return `${metadata.name}-${purpose}-${Date.now().toString(36)}`;
}
