/** Copies a member's current state into etcd's metrics on each scrape. */
import { dbSizeOf, type RunningStatus } from '../../server/api/member-status.ts';
import { etcdMemberId } from '../../store/cluster/index.ts';
import type { PeerState } from '../../transport/types.ts';
import { setTotals } from '../collect.ts';
import type { TimingSeries } from '../fast-histogram.ts';
import { series } from '../series-cache.ts';
import type { MemberSample } from '../types.ts';
import type { EtcdSeries } from './metrics.ts';

export function etcdCollector(metrics: EtcdSeries): (sample: MemberSample) => void {
  const roundTrips = new Map<string, TimingSeries>();
  return ({ status, peers, counts }) => {
    const running = status.state === 'Parked' ? null : status;
    collectStatus(metrics, running);
    collectSize(metrics, running);
    metrics.proposalsPending.set(counts.proposalsPending);
    setTotals(metrics.proposalsFailed, [[{}, counts.proposalsFailed]]);
    metrics.keys.set(counts.keyCount);
    metrics.watchers.set(counts.watcherCount);
    metrics.slowWatchers.set(counts.unsyncedWatcherCount);
    collectPeers(metrics, running, peers);
    // Record one sample of the smoothed round-trip time per scrape. etcd also samples a smoothed value periodically.
    // The scrape interval changes the number of samples, but not the quantiles.
    for (const { id, roundTripMs } of peers) {
      if (roundTripMs === null) continue;
      const to = hex(running, id);
      series(roundTrips, to, () => metrics.peerRoundTripSeconds.addSeries({ To: to })).observe(roundTripMs / 1000);
    }
  };
}

function collectStatus(metrics: EtcdSeries, running: RunningStatus | null): void {
  metrics.serverId.reset();
  if (running !== null) metrics.serverId.set({ server_id: hex(running, running.memberId) }, 1);
  metrics.hasLeader.set((running?.leader ?? 0) === 0 ? 0 : 1);
  metrics.isLeader.set(running?.role === 'Leader' ? 1 : 0);
  metrics.isLearner.set(running?.role === 'Learner' ? 1 : 0);
  metrics.commitIndex.set(running?.commit ?? 0);
  metrics.appliedIndex.set(running?.applied ?? 0);
  metrics.revision.set(running?.store?.revision ?? 0);
  metrics.compactedRevision.set(running?.store?.compactedRevision ?? 0);
}

/**
 * Omits unknown values instead of reporting 0, to avoid false alerts:
 * - A quota of 0 would fire etcd's quota alerts.
 * - The size is unknown until the member has installed its first snapshot and measured its history. The jump to the
 *   real size would look like excessive growth.
 */
function collectSize({ sizeBytes, sizeInUseBytes, quotaBytes }: EtcdSeries, running: RunningStatus | null): void {
  for (const gauge of [sizeBytes, sizeInUseBytes, quotaBytes]) gauge.remove();
  if (running === null || running.store === null || running.quota?.isCounting === true) return;
  sizeBytes.set(dbSizeOf(running));
  sizeInUseBytes.set(dbSizeOf(running));
  if (running.quota !== null) quotaBytes.set(running.quota.limitBytes);
}

function collectPeers(metrics: EtcdSeries, running: RunningStatus | null, peers: readonly PeerState[]): void {
  const totalsBy = <Label extends string>(label: Label, total: 'bytesSent' | 'bytesReceived' | 'messagesDropped') =>
    peers.map((peer) => [{ [label]: hex(running, peer.id) } as Record<Label, string>, peer[total]] as const);
  setTotals(metrics.peerSentBytes, totalsBy('To', 'bytesSent'));
  setTotals(metrics.peerReceivedBytes, totalsBy('From', 'bytesReceived'));
  setTotals(metrics.peerSentFailures, totalsBy('To', 'messagesDropped'));
  // Reset first, so that a removed member's series disappears.
  metrics.activePeers.reset();
  metrics.knownPeers.reset();
  const local = hex(running, running?.memberId ?? 0);
  for (const { id } of running?.membership?.members ?? [])
    metrics.knownPeers.set({ Local: local, Remote: hex(running, id) }, 1);
  for (const { id, isConnected } of peers) {
    metrics.activePeers.set({ Local: local, Remote: hex(running, id) }, isConnected ? 1 : 0);
  }
}

/** A member ID as etcd's metrics and `etcdctl member list` print it. */
function hex(running: RunningStatus | null, id: number): string {
  return etcdMemberId(running?.membership ?? null, id).toString(16);
}
