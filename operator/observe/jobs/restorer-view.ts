/** Reports the progress of the pod that restores an archive for the initial members. Pure. */
import { isIPv6 } from 'node:net';
import * as z from 'zod';
import { annotations, commandContainer, labels, ports, verifyContainer } from '../../api/names.ts';
import { archiveText, archiveToRestore } from '../../api/restore.ts';
import type { RaftCluster } from '../../api/types.ts';
import type { Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import { type ContainerStatus, findContainer, readReport } from '../pods/command-result.ts';
import type { RestorerView } from '../types.ts';
import { errorMessageIn } from './backup-runs.ts';

const reportSchema = z.object({ timeline: z.int(), revision: z.int(), as_of: z.string() });

/**
 * Kubernetes keeps an evicted pod beside its successor. Until that one serves, the evicted pod may explain the delay.
 *
 * @param pods all pods of the cluster
 */
export function restorerPod(pods: readonly Stored<Pod>[]): Stored<Pod> | undefined {
  const candidates = pods.filter(
    ({ metadata }) => metadata.labels?.[labels.task] === 'restore' && metadata.deletionTimestamp === undefined,
  );
  return candidates.find(isReady) ?? candidates[0];
}

function isReady(pod: Pod): boolean {
  return pod.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true;
}

/** @param pods all pods of the cluster */
export function restorerView(cluster: RaftCluster, pods: readonly Stored<Pod>[]): RestorerView | null {
  const archive = archiveToRestore(cluster);
  const pod = restorerPod(pods);
  if (archive === null || pod?.metadata.annotations?.[annotations.snapshot] !== archiveText(archive)) return null;
  const { podIP: ip, conditions = [] } = pod.status ?? {};
  const verifier = findContainer(pod, verifyContainer);
  const report = readReport(verifier, reportSchema);
  if (ip !== undefined && isReady(pod)) {
    const { name } = pod.metadata;
    const state = report && { timeline: report.timeline, revision: report.revision, asOf: report.as_of, pod: name };
    return {
      kind: 'Serving',
      url: `http://${isIPv6(ip) ? `[${ip}]` : ip}:${ports.peer}/${name}`,
      ...(state && { state }),
    };
  }
  const unscheduled = conditions.find(({ type, status }) => type === 'PodScheduled' && status === 'False');
  if (unscheduled?.message !== undefined) return { kind: 'Failed', problem: unscheduled.message };
  const container = (report === null ? verifier : undefined) ?? findContainer(pod, commandContainer);
  const failure = container === undefined ? null : failureOf(container);
  return failure ?? { kind: container?.state?.running === undefined && report === null ? 'Starting' : 'Restoring' };
}

function failureOf({ state, lastState, restartCount }: ContainerStatus): RestorerView | null {
  const { reason, message = '' } = state?.waiting ?? {};
  if (reason !== undefined && !['CrashLoopBackOff', 'ContainerCreating', 'PodInitializing'].includes(reason)) {
    return { kind: 'Failed', problem: `${reason}: ${message}` };
  }
  // Do not report the first failure. It may be transient, and the kubelet restarts the container immediately.
  const ended = state?.terminated ?? lastState?.terminated;
  if (ended === undefined || restartCount === 0) return null;
  const problem =
    ended.reason === 'OOMKilled'
      ? 'the restore needs more memory than spec.resources.limits allows, or spec.auxiliaryResources.restore if set'
      : ended.message
        ? errorMessageIn(ended.message)
        : (ended.reason ?? `the restore exited with code ${ended.exitCode}`);
  // A second attempt that is still running may succeed.
  const hasExited = state?.running === undefined || restartCount > 1;
  return { kind: 'Failed', problem, ...(hasExited && { hasExited }) };
}
