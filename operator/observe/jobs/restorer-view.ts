/** Reports the progress of the pod that restores an archive for the initial members. Pure. */
import { isIPv6 } from 'node:net';
import { annotations, commandContainer, labels, ports } from '../../api/names.ts';
import { archiveText, archiveToRestore } from '../../api/restore.ts';
import type { RaftCluster } from '../../api/types.ts';
import type { Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import type { RestorerView } from '../types.ts';
import { errorMessageIn } from './backup-runs.ts';

type ContainerStatus = NonNullable<NonNullable<Pod['status']>['containerStatuses']>[number];

/** @param pods all pods of the cluster */
export function restorerPod(pods: readonly Stored<Pod>[]): Stored<Pod> | undefined {
  return pods.find(
    ({ metadata }) => metadata.labels?.[labels.task] === 'restore' && metadata.deletionTimestamp === undefined,
  );
}

/** @param pods all pods of the cluster */
export function restorerView(
  cluster: Pick<RaftCluster, 'spec' | 'status'>,
  pods: readonly Stored<Pod>[],
): RestorerView | null {
  const archive = archiveToRestore(cluster);
  const pod = restorerPod(pods);
  if (archive === null || pod?.metadata.annotations?.[annotations.snapshot] !== archiveText(archive)) return null;
  const { podIP: ip, conditions = [], containerStatuses = [] } = pod.status ?? {};
  if (ip !== undefined && conditions.some(({ type, status }) => type === 'Ready' && status === 'True')) {
    return { kind: 'Serving', url: `http://${isIPv6(ip) ? `[${ip}]` : ip}:${ports.peer}/${pod.metadata.name}` };
  }
  const unscheduled = conditions.find(({ type, status }) => type === 'PodScheduled' && status === 'False');
  if (unscheduled?.message !== undefined) return { kind: 'Failed', problem: unscheduled.message };
  const container = containerStatuses.find(({ name }) => name === commandContainer);
  const problem = container === undefined ? null : problemOf(container);
  if (problem !== null) return { kind: 'Failed', problem };
  return { kind: container?.state?.running === undefined ? 'Starting' : 'Restoring' };
}

function problemOf({ state, lastState, restartCount }: ContainerStatus): string | null {
  const { reason, message = '' } = state?.waiting ?? {};
  if (reason !== undefined && reason !== 'CrashLoopBackOff' && reason !== 'ContainerCreating') {
    return `${reason}: ${message}`;
  }
  // Do not report the first failure. It may be transient, and the kubelet restarts the container immediately.
  const ended = state?.terminated ?? lastState?.terminated;
  if (ended === undefined || restartCount === 0) return null;
  if (ended.reason === 'OOMKilled')
    return 'the restore needs more memory than spec.resources.limits allows, or spec.auxiliaryResources.restore if set';
  return ended.message
    ? errorMessageIn(ended.message)
    : (ended.reason ?? `the restore exited with code ${ended.exitCode}`);
}
