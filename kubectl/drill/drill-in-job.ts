/** Runs a drill on a RaftCluster: writers in a Job, and faults from here. However it ends, the Job is deleted. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Report } from '../../cli/drill/events.ts';
import { UserError } from '../../cli/user-error.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { jobKind, type Pod } from '../../operator/kube/kinds.ts';
import type { Stored } from '../../operator/kube/types.ts';
import { type DrillRequest, drillJob, restoringContainers } from '../../operator/resources/drill-job.ts';
import type { Kubernetes } from '../access/kubernetes.ts';
import { warn } from '../common-options.ts';
import type { Target } from './faults.ts';
import { lastLineOf, linesOf, startedPod } from './follow-job.ts';
import { type FaultResult, injectFaults } from './inject-faults.ts';
import { WorkloadProgress } from './workload-progress.ts';

export type DrillInJob = {
  readonly kubernetes: Kubernetes;
  readonly cluster: RaftCluster;
  readonly request: Omit<DrillRequest, 'name'>;
  readonly transferLeader: Target['transferLeader'];
  readonly signal: AbortSignal;
  /** Told which revision the newest backup had, once it was restored. */
  readonly onRestored: (revision: number) => void;
  readonly onFaultResult: (result: FaultResult) => void;
  /** How often it looks for what it waits for. */
  readonly lookEveryMs?: number;
};

/** How long the writers may take to prove what they have written, once they were told to end. */
const FINAL_REPORT_MS = 60_000;

/**
 * Resolves with what the writers report, which they do when interrupted, too.
 *
 * @throws UserError when something did not begin, or does not heal; KubeError; AbortError when interrupted before they began
 */
export async function drillInJob(options: DrillInJob): Promise<Report> {
  const { kubernetes, cluster, request, lookEveryMs = 1_000 } = options;
  const { api } = kubernetes;
  const { namespace, name } = cluster.metadata;
  const image = cluster.status.image ?? cluster.spec.image;
  if (image === undefined) throw new UserError('the operator has not selected an image for the members yet');
  const wanted = drillJob(cluster, image, { ...request, name: `${name}-drill-${Date.now().toString(36)}` });
  const { metadata: job } = await api.create(jobKind, wanted);
  const removeJob = () => api.delete(jobKind, { namespace, name: job.name }, { uid: job.uid });
  // Whatever is still under way when one of the parts has failed ends with it: no fault may come after that.
  const end = new AbortController();
  const signal = AbortSignal.any([options.signal, end.signal]);
  try {
    const pod = await startedPod(api, { namespace, name: job.name, uid: job.uid }, lookEveryMs, signal);
    await tellRestored(options, pod);
    const workload = new WorkloadProgress();
    const listening = async (): Promise<void> => {
      try {
        for await (const line of linesOf(kubernetes, pod, lookEveryMs, end.signal)) workload.hear(line);
      } catch (error) {
        // A pod that is deleted may take its log with it, once that has told all.
        if (workload.report === null) throw error;
      }
      workload.isOver = true;
    };
    const breaking = async (): Promise<void> => {
      try {
        await breakOnceBegun({ ...options, lookEveryMs, signal }, workload);
      } catch (error) {
        if (!options.signal.aborted || !workload.hasBegun) throw error;
        // Their pod goes with the Job. It is told to end first, as by Ctrl-C.
        await removeJob();
        const deadline = AbortSignal.any([end.signal, AbortSignal.timeout(FINAL_REPORT_MS)]);
        await untilOver(workload, lookEveryMs, deadline).catch(() => {
          throw new UserError('the workload produced no report: it did not exit within a minute of the interruption');
        });
      }
    };
    await Promise.all([listening(), breaking()]);
    if (workload.report === null)
      throw new UserError(`the workload produced no report: ${workload.lastMessage.replace(/^quorate: /, '')}`);
    return workload.report;
  } finally {
    end.abort();
    // What the drill has shown counts more than a Job that ends by itself.
    await removeJob().catch((error: Error) =>
      warn([`could not delete Job ${job.name}, which runs until it finishes: ${error.message}`]),
    );
  }
}

async function untilOver(workload: WorkloadProgress, lookEveryMs: number, signal: AbortSignal): Promise<void> {
  while (!workload.isOver) await sleep(lookEveryMs, undefined, { signal });
}

async function tellRestored({ kubernetes, onRestored, signal }: DrillInJob, pod: Stored<Pod>): Promise<void> {
  const states = pod.status?.initContainerStatuses ?? [];
  const failed = states.find(({ state }) => (state?.terminated?.exitCode ?? 0) !== 0);
  if (failed !== undefined) {
    const why = await lastLineOf(kubernetes, pod, failed.name, signal);
    throw new UserError(`the latest backup cannot be restored: ${why.replace(/^quorate: /, '')}`);
  }
  const [fetching] = restoringContainers;
  if (!states.some(({ name }) => name === fetching)) return;
  onRestored((JSON.parse(await lastLineOf(kubernetes, pod, fetching, signal)) as { revision: number }).revision);
}

async function breakOnceBegun(
  options: DrillInJob & { readonly lookEveryMs: number },
  workload: WorkloadProgress,
): Promise<void> {
  const { kubernetes, cluster, request, transferLeader, signal, onFaultResult, lookEveryMs } = options;
  const { namespace, name } = cluster.metadata;
  while (!workload.hasBegun && !workload.isOver) await sleep(lookEveryMs, undefined, { signal });
  await injectFaults({
    target: { api: kubernetes.api, namespace, name, transferLeader, signal, lookEveryMs },
    voters: cluster.spec.replicas,
    workload,
    forMs: request.forMs,
    onFaultResult,
  });
  // The signal counts until the writers are done, though no fault may come any more.
  await untilOver(workload, lookEveryMs, signal);
}
