/**
 * Copies a member's current state into the metrics on each scrape, so that nothing needs updating between scrapes.
 * Gauges are set directly, and totals counted elsewhere go through `setTotals`.
 */

import type { Counter, LabelValues } from 'prom-client';
import type { ParkedReason } from '../../client/api/status.ts';
import type { Admission } from '../admission/admission.ts';
import type { LimitName } from '../admission/limit-table.ts';
import type { MemberStatus, PrefixStatus, RunningStatus } from '../server/api/member-status.ts';
import type { MemberCounts } from '../server/member.ts';
import { textOfPrefix } from '../store/cluster/index.ts';
import { acceptsWrites } from '../store/commands/index.ts';
import type { EngineBacklog } from '../store/engine/index.ts';
import type { PeerState } from '../transport/types.ts';
import type { Metrics } from './metrics.ts';
import type { MemberSample } from './types.ts';

export type MetricSources = {
  status(): Promise<MemberStatus>;
  isReady(): boolean;
  hasQuotaAlarm(): boolean;
  /** Size and free space of the data directory's file system. */
  disk(): Promise<{ readonly freeBytes: number; readonly sizeBytes: number }>;
  /** Expiry time of each certificate; empty without TLS. */
  certificates(): readonly { readonly use: 'peer' | 'client'; readonly notAfterMs: number }[];
  /** The state of the links to other members; empty while the member is parked (not participating in a cluster). */
  peers(): readonly PeerState[];
  /** The member's activity counters; all zero while parked. */
  counts(): MemberCounts;
  readonly admission: Admission;
  engineBacklog(): Promise<EngineBacklog | null>;
};

const states: readonly MemberStatus['state'][] = ['Parked', 'Joining', 'Member'];
const reasons: readonly ParkedReason[] = [
  'NoData',
  'NotAMember',
  'Removed',
  'ForeignCluster',
  'Damaged',
  'NewerFormat',
];
const roles: readonly RunningStatus['role'][] = ['Leader', 'Follower', 'Candidate', 'PreCandidate', 'Learner'];

export async function collect(metrics: Metrics, sources: MetricSources): Promise<MemberSample> {
  const [status, disk] = await Promise.all([sources.status(), sources.disk()]);
  collectStatus(metrics, status);
  collectAdmission(metrics, sources.admission);
  collectBacklog(metrics, await sources.engineBacklog());
  metrics.ready.set(sources.isReady() ? 1 : 0);
  metrics.quotaAlarm.set(sources.hasQuotaAlarm() ? 1 : 0);
  metrics.diskFreeBytes.set(disk.freeBytes);
  metrics.diskSizeBytes.set(disk.sizeBytes);
  for (const { use, notAfterMs } of sources.certificates()) {
    metrics.certificateNotAfterSeconds.set({ use }, notAfterMs / 1000);
  }
  const peers = sources.peers();
  collectPeers(metrics, status.state === 'Parked' ? null : status, peers);
  const counts = sources.counts();
  metrics.proposalsPending.set(counts.proposalsPending);
  metrics.keys.set(counts.keyCount);
  metrics.cacheKeys.set(counts.cache.keyCount);
  metrics.cacheSizeBytes.set(counts.cache.bytes);
  metrics.cacheCapacityBytes.set(counts.cache.capacityBytes);
  metrics.leases.set(counts.leaseCount);
  metrics.watchers.set(counts.watcherCount);
  metrics.slowWatchers.set(counts.unsyncedWatcherCount);
  metrics.logArchiveSizeBytes.set(counts.logArchiveBytes);
  collectLimits(metrics, counts.limits);
  collectScrubs(metrics, counts.scrubTimes);
  metrics.followBehindSeconds.set(counts.behindSourceMs / 1000);
  return { status, peers, counts };
}

function collectStatus(metrics: Metrics, status: MemberStatus): void {
  const parked = status.state === 'Parked' ? status : null;
  const running = status.state === 'Parked' ? null : status;
  metrics.info.set({ version: status.version, format: String(status.format) }, 1);
  for (const state of states) metrics.state.set({ state }, state === status.state ? 1 : 0);
  for (const role of roles) metrics.role.set({ role }, role === running?.role ? 1 : 0);
  for (const reason of reasons) metrics.parked.set({ reason }, reason === parked?.reason ? 1 : 0);
  metrics.memberId.set(running?.memberId ?? 0);
  metrics.leaderId.set(running?.leader ?? 0);
  metrics.quorumCritical.set(running?.isQuorumCritical === true ? 1 : 0);
  metrics.configIndex.set(running?.membership?.configIndex ?? 0);
  metrics.firstIndex.set(running?.firstIndex ?? 0);
  metrics.lastIndex.set(running?.lastIndex ?? 0);
  metrics.term.set(running?.term ?? 0);
  metrics.leaderKnown.set((running?.leader ?? 0) === 0 ? 0 : 1);
  metrics.commitIndex.set(running?.commit ?? 0);
  metrics.appliedIndex.set(running?.applied ?? 0);
  const members = running?.membership?.members ?? [];
  metrics.members.set({ role: 'Voter' }, members.filter(({ isVoter }) => isVoter).length);
  metrics.members.set({ role: 'Learner' }, members.filter(({ isVoter }) => !isVoter).length);
  metrics.storeSizeBytes.set(running?.databaseBytes ?? 0);
  metrics.logSizeBytes.set(running?.logBytes ?? 0);
  metrics.corruptMembers.set(running?.store?.corruptMembers.length ?? 0);
  metrics.noSpace.set(running?.isSpaceLow === true ? 1 : 0);
  metrics.readOnly.set(running?.store && !acceptsWrites(running.store.replication) ? 1 : 0);
  metrics.revision.set(running?.store?.revision ?? 0);
  metrics.compactedRevision.set(running?.store?.compactedRevision ?? 0);
}

function collectAdmission(metrics: Metrics, admission: Admission): void {
  const { clients, limits, memory, smallReads, largeReads, writes, logins, snapshots, scrapes } = admission;
  metrics.memoryLimitBytes.set(admission.processLimitBytes);
  metrics.memoryBudgetBytes.set(memory.limitBytes);
  const { body, request, ...otherUses } = memory.bytesByUse;
  for (const [use, bytes] of Object.entries({ request: request + body, ...otherUses }))
    metrics.memoryUsedBytes.set({ use }, bytes);
  const refusalsOf = (limit: LimitName): number => limits.states.get(limit)!.refusedCount;
  setTotals(metrics.memoryRefusals, [[{}, refusalsOf('memory') + refusalsOf('request_bodies')]]);
  metrics.limitRefusals.reset();
  for (const { name: limit, usage, refusedCount } of limits.states.values()) {
    metrics.limitRefusals.inc({ limit }, refusedCount);
    if (usage === null) continue;
    metrics.limitUsage.set({ limit }, usage().used);
    metrics.limitCapacity.set({ limit }, usage().limit);
  }
  const queues = { memory, small_reads: smallReads, large_reads: largeReads, writes, logins, snapshots, scrapes };
  for (const [queue, { waitingCount }] of Object.entries(queues)) metrics.queuedRequests.set({ queue }, waitingCount);
  metrics.openRequests.set(admission.requests.size);
  metrics.connections.set(clients.size);
  metrics.connectionsLimit.set(clients.maxConnections);
  setTotals(metrics.connectionsEvicted, [[{}, clients.evictedCount]]);
}

function collectBacklog(metrics: Metrics, backlog: EngineBacklog | null): void {
  metrics.pendingCompactionBytes.set(backlog?.pendingCompactionBytes ?? 0);
  metrics.levelZeroFiles.set(backlog?.levelZeroFiles ?? 0);
  metrics.unflushedMemtables.set(backlog?.unflushedMemtables ?? 0);
  metrics.writeStall.set(backlog?.isStallingWrites === true ? 1 : 0);
  metrics.backgroundErrors.set(backlog?.backgroundErrors ?? 0);
}

function collectScrubs(metrics: Metrics, times: MemberCounts['scrubTimes']): void {
  const nowMs = Date.now();
  for (const check of ['blocks', 'hashes'] as const) {
    metrics.scrubLastSuccessSeconds.set({ check }, (times?.[check] ?? 0) / 1000);
    metrics.scrubAgeSeconds.set({ check }, (nowMs - (times?.[check] ?? times?.startedMs ?? nowMs)) / 1000);
  }
}

function collectLimits(metrics: Metrics, limits: MemberCounts['limits']): void {
  const totalsBy = (total: 'puts' | 'refused') =>
    limits.map((one) => [{ prefix: textOfPrefix(one.limit.prefix) }, one[total]] as const);
  setTotals(metrics.prefixPuts, totalsBy('puts'));
  setTotals(metrics.prefixRefused, totalsBy('refused'));
  const gauges = [
    [metrics.prefixKeys, ({ usage }) => usage?.keys],
    [metrics.prefixBytes, ({ usage }) => usage?.bytes],
    [metrics.prefixKeysLimit, ({ limit }) => limit.keys],
    [metrics.prefixBytesLimit, ({ limit }) => limit.bytes],
    [metrics.prefixPutsLimit, ({ limit }) => limit.writesPerSecond],
  ] as const satisfies readonly (readonly [unknown, (status: PrefixStatus) => number | null | undefined])[];
  for (const [gauge, read] of gauges) {
    // Reset first, so that a removed quota's series disappears.
    gauge.reset();
    for (const status of limits) {
      const value = read(status) ?? null;
      if (value !== null) gauge.set({ prefix: textOfPrefix(status.limit.prefix) }, value);
    }
  }
}

function collectPeers(metrics: Metrics, running: RunningStatus | null, peers: readonly PeerState[]): void {
  // Reset first, so that a removed member's series disappears.
  metrics.peerInfo.reset();
  for (const { id, name } of running?.membership?.members ?? []) {
    if (id !== running?.memberId) metrics.peerInfo.set({ peer: String(id), name }, 1);
  }
  metrics.peerEntriesBehind.reset();
  for (const { id, match, next, state } of running?.peers ?? []) {
    // A new leader knows no position until the follower responds. The position that it probes gives the minimum lag.
    const position = match === 0 && state === 'Probe' ? next - 1 : match;
    metrics.peerEntriesBehind.set({ peer: String(id) }, Math.max(0, running!.lastIndex - position));
  }
  const totals = [
    [metrics.peerSentBytes, 'bytesSent'],
    [metrics.peerReceivedBytes, 'bytesReceived'],
    [metrics.peerSentMessages, 'messagesSent'],
    [metrics.peerReceivedMessages, 'messagesReceived'],
    [metrics.peerDroppedMessages, 'messagesDropped'],
  ] as const;
  metrics.peerConnected.reset();
  metrics.peerClockSkewSeconds.reset();
  metrics.peerRoundTripSeconds.reset();
  for (const [counter, total] of totals) {
    setTotals(
      counter,
      peers.map((peer) => [{ peer: String(peer.id) }, peer[total]]),
    );
  }
  for (const peer of peers) {
    const labels = { peer: String(peer.id) };
    metrics.peerConnected.set(labels, peer.isConnected ? 1 : 0);
    if (peer.roundTripMs !== null) metrics.peerRoundTripSeconds.set(labels, peer.roundTripMs / 1000);
    if (peer.clockSkewMs !== null) metrics.peerClockSkewSeconds.set(labels, peer.clockSkewMs / 1000);
  }
}

/** Sets a counter to exactly these totals. `inc` alone would add them to those of the previous scrape. */
export function setTotals<Label extends string>(
  counter: Counter<Label>,
  totals: readonly (readonly [labels: LabelValues<Label>, total: number])[],
): void {
  counter.reset();
  for (const [labels, total] of totals) counter.inc(labels, total);
}
