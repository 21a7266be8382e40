/** Records the events of the member's Raft loop as metrics. */
import { NO_MEMBER, type RaftEvent } from '../raft/types.ts';
import type { Metrics } from './metrics.ts';
import type { MetricsObserver } from './types.ts';

export function metricsObserver(metrics: Metrics): MetricsObserver {
  let lastLeader = NO_MEMBER;
  const seenLeader = (leader: number): void => {
    if (leader === NO_MEMBER || leader === lastLeader) return;
    lastLeader = leader;
    metrics.leaderChanges.inc();
  };
  const observer: MetricsObserver = {
    raftEvent: (event) => {
      if (event.kind === 'RoleChanged') seenLeader(event.leader);
      countElection(metrics, event);
    },
    logAppended: (seconds, entries, bytes) => {
      metrics.logAppendSeconds.observe(seconds);
      metrics.logAppendedEntries.inc(entries);
      metrics.logAppendedBytes.inc(bytes);
    },
    quorumReached: (seconds) => metrics.quorumSeconds.observe(seconds),
    replicated: (seconds) => metrics.replicateSeconds.observe(seconds),
    batchApplied: (seconds, entries) => {
      metrics.applySeconds.observe(seconds);
      metrics.appliedEntries.inc(entries.length);
    },
    wroteOut: (seconds) => metrics.writeOutSeconds.observe(seconds),
    proposalsCommitted: (count) => metrics.proposalsCommitted.inc(count),
    proposalRefused: (reason) => metrics.proposalsRefused.inc({ reason }),
    snapshotSent: (seconds, outcome) => {
      metrics.snapshotsSent.inc({ outcome });
      metrics.snapshotSendSeconds.observe(seconds);
    },
    snapshotReceived: (seconds, outcome) => {
      metrics.snapshotsReceived.inc({ outcome });
      metrics.snapshotReceiveSeconds.observe(seconds);
    },
    snapshotBytes: (direction, bytes) => {
      (direction === 'sent' ? metrics.snapshotSentBytes : metrics.snapshotReceivedBytes).inc(bytes);
    },
  };
  return metrics.etcd?.observer(observer) ?? observer;
}

function countElection(metrics: Metrics, event: RaftEvent): void {
  switch (event.kind) {
    case 'ElectionStarted':
      return metrics.electionsStarted.inc({ reason: event.reason });
    case 'ElectionWon':
      return metrics.electionsWon.inc();
    case 'ElectionLost':
      return metrics.electionsLost.inc({ reason: event.why });
    case 'SteppedDown':
      return metrics.stepDowns.inc({ reason: event.why });
    case 'RoleChanged':
    case 'TransferAborted':
      return;
  }
}
