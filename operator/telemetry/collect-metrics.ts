/** Updates the gauges with the current state of all RaftClusters on each scrape. */

import type { Cache, KubeObject } from '../kube/types.ts';
import { isOfAnother } from '../observe/cluster-kind.ts';
import type { Caches } from '../observe/source.ts';
import type { OperatorMetrics } from './metrics.ts';

/** @param operatorName the name of this operator; clusters that another operator manages are excluded */
export function collectClusters(
  metrics: OperatorMetrics,
  { clusters }: Caches,
  isLeader: boolean,
  operatorName: string,
): void {
  metrics.leader.set(isLeader ? 1 : 0);
  metrics.clusters.reset();
  metrics.clusterCondition.reset();
  metrics.clusterVoters.reset();
  metrics.members.reset();
  metrics.certificateExpiry.reset();
  metrics.backupVerified.reset();
  metrics.logArchived.reset();
  // Only the leader reports clusters, so that none is counted twice.
  if (!isLeader) return;
  for (const state of ['True', 'False', 'Unknown']) metrics.clusters.set({ state }, 0);
  for (const object of clusters.list()) {
    if (isOfAnother(object, operatorName)) continue;
    const { metadata, status } = object;
    const { namespace = '', name } = metadata;
    const ready = status?.conditions?.find(({ type }) => type === 'Ready')?.status ?? 'Unknown';
    metrics.clusters.inc({ state: ready });
    for (const { type, status: holds, reason } of status?.conditions ?? []) {
      metrics.clusterCondition.set({ namespace, name, type, status: holds, reason }, 1);
    }
    if (status?.voters !== undefined) {
      const [readyCount, desiredCount] = status.voters.split('/');
      metrics.clusterVoters.set({ namespace, name, state: 'desired' }, Number(desiredCount));
      metrics.clusterVoters.set({ namespace, name, state: 'ready' }, Number(readyCount));
    }
    for (const { role, ready: isReady } of status?.members ?? []) metrics.members.inc({ role, ready: String(isReady) });
    if (status?.conditions?.some(({ type }) => type === 'BackedUp')) {
      for (const outcome of ['Proved', 'Failed']) metrics.backupRuns.inc({ namespace, name, outcome }, 0);
    }
    const { lastProved, log } = status?.backup ?? {};
    if (lastProved !== undefined) {
      metrics.backupVerified.set({ namespace, name }, Date.parse(lastProved.takenAt) / 1000);
    }
    if (log !== undefined) metrics.logArchived.set({ namespace, name }, log.archived ? 1 : 0);
    for (const certificate of status?.certificates ?? []) {
      const labels = { namespace, name, certificate: certificate.name };
      metrics.certificateExpiry.set(labels, Date.parse(certificate.notAfter) / 1000);
    }
  }
}

export function collectCaches(metrics: OperatorMetrics, caches: readonly Cache<KubeObject>[], nowMs: number): void {
  for (const { kind, lastContactMs } of caches) {
    metrics.cacheFailures.inc({ kind: kind.kind }, 0);
    if (Number.isFinite(lastContactMs)) {
      metrics.cacheContactAgeSeconds.set({ kind: kind.kind }, (nowMs - lastContactMs) / 1000);
    }
  }
}
