/** Records the events of the member's Raft loop as metrics. */
import { NO_MEMBER, type RaftEvent } from '../raft/types.ts';
import type { Metrics } from './metrics.ts';
import type { MetricsObserver } from './types.ts';

export function metricsObserver(metrics: Metrics): MetricsObserver {
  startAtZero(metrics);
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
    wroteBack: (seconds) => metrics.writeOutSeconds.observe(seconds),
    proposalsCommitted: (count) => metrics.proposalsCommitted.inc(count),
    proposalRefused: (reason) => metrics.proposalsRefused.inc({ reason }),
    handoverStarted: (reason) => metrics.leaderHandovers.inc({ reason }),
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

/** Creates the series of rare events, because `increase()` misses the event with which a series first appears. */
function startAtZero(metrics: Metrics): void {
  const reasonsByCounter = [
    [metrics.electionsStarted, 'Timeout LeaderLost Start Transfer Single'],
    [metrics.electionsLost, 'Rejected OtherLeader HigherTerm TimedOut Yielded'],
    [metrics.leaderHandovers, 'SlowDisk ProcessPauses Distance BrokenLink Corrupt'],
    [metrics.stepDowns, 'HigherTerm NoQuorum DiskStalled StateStalled Removed Transferred'],
    [metrics.proposalsRefused, 'NotLeader NoLeader LeadershipTransfer NotCommittedInTerm Stopping NoSpace Overloaded'],
    [metrics.proposalsRefused, 'UncommittedLimit UnappliedLimit ConfigurationPending JointConfiguration'],
  ] as const;
  for (const [counter, reasons] of reasonsByCounter) {
    for (const reason of reasons.split(' ')) counter.inc({ reason }, 0);
  }
  for (const outcome of ['Installed', 'Failed']) {
    metrics.snapshotsSent.inc({ outcome }, 0);
    metrics.snapshotsReceived.inc({ outcome }, 0);
  }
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
