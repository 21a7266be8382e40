/** Reports the progress of the pod that restores an archive for the initial members. Pure. */
import { isIPv6 } from 'node:net';
import * as z from 'zod';
import { annotations, labels, ports, verifyContainer } from '../../api/names.ts';
import { archiveText, archiveToRestore } from '../../api/restore.ts';
import type { RaftCluster } from '../../api/types.ts';
import type { Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import { findContainer } from '../pods/command-result.ts';
import type { RestorerView } from '../types.ts';
import { type AuxiliaryPod, readAuxiliaryPod } from './auxiliary-pod.ts';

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
  const ip = pod.status?.podIP;
  const verifier = readAuxiliaryPod(pod, 'restore', verifyContainer);
  const report = verifier.report(reportSchema);
  if (ip !== undefined && isReady(pod)) {
    const { name } = pod.metadata;
    const state = report && { timeline: report.timeline, revision: report.revision, asOf: report.as_of, pod: name };
    return {
      kind: 'Serving',
      url: `http://${isIPv6(ip) ? `[${ip}]` : ip}:${ports.peer}/${name}`,
      ...(state && { state }),
    };
  }
  if (verifier.unschedulable !== null) return { kind: 'Failed', problem: verifier.unschedulable };
  const isVerifying = report === null && findContainer(pod, verifyContainer) !== undefined;
  const command = isVerifying ? verifier : readAuxiliaryPod(pod, 'restore');
  return failureOf(command) ?? { kind: command.kind !== 'Running' && report === null ? 'Starting' : 'Restoring' };
}

function failureOf({ kind, waiting, exit, restarts }: AuxiliaryPod): RestorerView | null {
  if (waiting !== null && !['CrashLoopBackOff', 'ContainerCreating', 'PodInitializing'].includes(waiting.reason))
    return { kind: 'Failed', problem: `${waiting.reason}: ${waiting.message}` };
  // Do not report the first failure. It may be transient, and the kubelet restarts the container immediately.
  if (exit === null || restarts === 0) return null;
  const problem = exit.message ?? exit.reason ?? `the restore exited with code ${exit.code}`;
  // A second attempt that is still running may succeed.
  const hasExited = kind !== 'Running' || restarts > 1;
  return { kind: 'Failed', problem, ...(hasExited && { hasExited }) };
}
