/** Reports whether the log of a RaftCluster is being archived, and if not, why. */

import { archivesLog } from '../../api/archived-log.ts';
import { labels, logArchiver } from '../../api/names.ts';
import type { RaftCluster } from '../../api/types.ts';
import { type Deployment, type Pod, podKind } from '../../kube/kinds.ts';
import type { Cache, KubeApi } from '../../kube/types.ts';
import { isActivePod, readAuxiliaryPod, whyNotReady } from '../../observe/jobs/auxiliary-pod.ts';
import { findDeploymentRefusal } from '../../observe/pods/pod-causes.ts';
import type { WarningsOf } from '../../observe/pods/warning-events.ts';
import { archiverPort } from '../../resources/log-archiver.ts';
import type { ArchiveState } from '../archive-summary.ts';
import { type ArchiverHealth, archiverHealth } from './archiver-health.ts';

export type LogArchiveStatusParts = {
  readonly api: KubeApi;
  readonly deployments: Cache<Deployment>;
  /** Sends HTTP requests to pods. */
  readonly fetch: (url: string, init: RequestInit) => Promise<Response>;
};

/** The archiving status; null if archiving is not configured or the cluster accepts no writes. */
export async function logArchiveStatus(
  cluster: RaftCluster,
  { api, deployments, fetch }: LogArchiveStatusParts,
  warningsOf: WarningsOf,
): Promise<ArchiveState | null> {
  const { metadata, spec } = cluster;
  const { namespace } = metadata;
  if (spec.backup?.continuous !== true || spec.replicas === 0) return null;
  if (!archivesLog(cluster)) return { archived: false, message: 'archiving starts after the first backup' };
  const name = logArchiver(metadata.name);
  const labelSelector = `${labels.instance}=${metadata.name},${labels.task}=archive-log`;
  const pods = (await api.list(podKind, { namespace, labelSelector })).items;
  const pod = pods.find(isActivePod);
  const health = pod === undefined ? null : await healthOf(pod, fetch);
  if ((deployments.get(namespace, name)?.status?.availableReplicas ?? 0) > 0) return stateWhileReady(health?.timeline);
  if (pod === undefined) {
    const warnings = await warningsOf({ namespace, by: 'ReplicaSets' });
    const refusal = findDeploymentRefusal(warnings, name)?.message;
    return { archived: false, message: refusal ?? 'the archiver pod does not exist yet' };
  }
  const why = health?.problem ?? whyNotReady(readAuxiliaryPod(pod, 'backup'));
  if (why !== null || pod.status?.phase !== 'Pending')
    return { archived: false, message: why ?? 'the archiver pod is not ready yet' };
  const [warning] = await warningsOf({ namespace, by: pod.metadata });
  return { archived: false, message: warning?.message ?? 'the archiver pod has not started yet' };
}

function stateWhileReady(reported: ArchiverHealth['timeline']): ArchiveState {
  if (reported === undefined) return { archived: true };
  const { number: timeline, every_revision_since: everyRevisionSince } = reported;
  if (everyRevisionSince !== null) return { archived: true, timeline, everyRevisionSince };
  return { archived: false, timeline, message: `the base backup of timeline ${timeline} is not complete yet` };
}

async function healthOf({ status }: Pod, fetch: LogArchiveStatusParts['fetch']): Promise<ArchiverHealth | null> {
  const ip = status?.podIP;
  return ip === undefined ? null : archiverHealth(ip, archiverPort, fetch);
}
