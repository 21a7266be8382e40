/**
 * Runs a drill (a fault injection test) on a RaftCluster. The writers (test clients that write and verify keys) run in
 * a Job, and this process injects the faults. The Job is always deleted at the end.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Report } from '../../cli/drill/report/events.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { jobKind, type Pod } from '../../operator/kube/kinds.ts';
import type { Stored } from '../../operator/kube/types.ts';
import { type DrillRequest, drillJob, restoringContainers } from '../../operator/resources/drill-job.ts';
import { UserError } from '../../platform/text/user-error.ts';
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
  /** Called with the backup's revision after the Job has test-restored the latest backup. */
  readonly onRestored: (revision: number) => void;
  readonly onFaultResult: (result: FaultResult) => void;
  /** The polling interval. */
  readonly pollIntervalMs?: number;
};

/** How long the writers may take to verify their writes after they are told to stop. */
const FINAL_REPORT_MS = 60_000;

/**
 * Resolves with the writers' report. The writers produce a report even if the drill is interrupted.
 * @throws UserError if the drill cannot start or the cluster does not recover
 * @throws KubeError
 * @throws AbortError if the drill is interrupted before the writers start
 */
export async function drillInJob(options: DrillInJob): Promise<Report> {
  const { kubernetes, cluster, request, pollIntervalMs = 1_000 } = options;
  const { api } = kubernetes;
  const { namespace, name } = cluster.metadata;
  const image = cluster.status.image ?? cluster.spec.image;
  if (image === undefined) throw new UserError('the operator has not selected an image for the members yet');
  const wanted = drillJob(cluster, image, { ...request, name: `${name}-drill-${Date.now().toString(36)}` });
  const { metadata: job } = await api.create(jobKind, wanted);
  const removeJob = () => api.delete(jobKind, { namespace, name: job.name }, { uid: job.uid });
  // Aborted when this function ends. If reading the Job's log fails, this stops the fault injection, and vice versa.
  const end = new AbortController();
  const signal = AbortSignal.any([options.signal, end.signal]);
  try {
    const pod = await startedPod(api, { namespace, name: job.name, uid: job.uid }, pollIntervalMs, signal);
    await reportRestored(options, pod);
    const workload = new WorkloadProgress();
    const listening = async (): Promise<void> => {
      try {
        for await (const line of linesOf(kubernetes, pod, pollIntervalMs, end.signal)) workload.readLine(line);
      } catch (error) {
        // The log of a deleted pod can disappear, which is harmless once the report has been read.
        if (workload.report === null) throw error;
      }
      workload.isOver = true;
    };
    const breaking = async (): Promise<void> => {
      try {
        await injectFaultsOnceStarted({ ...options, pollIntervalMs, signal }, workload);
      } catch (error) {
        if (!options.signal.aborted || !workload.hasStarted) throw error;
        // The user interrupted the drill. Deleting the Job sends SIGTERM to the writers, which then stop and report.
        await removeJob();
        const deadline = AbortSignal.any([end.signal, AbortSignal.timeout(FINAL_REPORT_MS)]);
        await untilFinished(workload, pollIntervalMs, deadline).catch(() => {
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
    // Only warn: the drill's result matters more than a leftover Job, which finishes on its own.
    await removeJob().catch((error: Error) =>
      warn([`could not delete Job ${job.name}, which runs until it finishes: ${error.message}`]),
    );
  }
}

async function untilFinished(workload: WorkloadProgress, pollIntervalMs: number, signal: AbortSignal): Promise<void> {
  while (!workload.isOver) await sleep(pollIntervalMs, undefined, { signal });
}

async function reportRestored({ kubernetes, onRestored, signal }: DrillInJob, pod: Stored<Pod>): Promise<void> {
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

async function injectFaultsOnceStarted(
  options: DrillInJob & { readonly pollIntervalMs: number },
  workload: WorkloadProgress,
): Promise<void> {
  const { kubernetes, cluster, request, transferLeader, signal, onFaultResult, pollIntervalMs } = options;
  const { namespace, name } = cluster.metadata;
  while (!workload.hasStarted && !workload.isOver) await sleep(pollIntervalMs, undefined, { signal });
  await injectFaults({
    target: { api: kubernetes.api, namespace, name, transferLeader, signal, pollIntervalMs },
    voters: cluster.spec.replicas,
    workload,
    forMs: request.forMs,
    onFaultResult,
  });
  // No more faults are injected, but the user can still interrupt the drill until the writers finish.
  await untilFinished(workload, pollIntervalMs, signal);
}
