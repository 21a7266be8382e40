/** The events that a member reports. Metrics and logs are built on this interface, so the member depends on neither. */

import type { Log } from '../../../platform/runtime/log.ts';
import type { RaftEvent, Refusal } from '../../raft/types.ts';
import type { CommittedEntry, Result } from '../../store/types.ts';

export type ProposalRefusal = Refusal | 'NoLeader' | 'NoSpace' | 'Overloaded' | 'Stopping';

export type HandoverReason = 'SlowDisk' | 'ProcessPauses' | 'Distance' | 'BrokenLink' | 'Corrupt';

export type Observer = {
  log: Log;
  raftEvent(event: RaftEvent): void;
  /** The duration and size of one durable log write. */
  logAppended(seconds: number, entries: number, bytes: number): void;
  /** The time from the leader's append until a quorum had the batch. */
  quorumReached(seconds: number): void;
  /** The time from sending entries to a peer until it acknowledged them. */
  replicated(seconds: number): void;
  batchApplied(seconds: number, entries: readonly CommittedEntry[], results: readonly (Result | null)[]): void;
  /** The duration of one write of the applied changes to RocksDB. */
  wroteBack(seconds: number): void;
  /** Writes from this member's clients were applied. Writes of other members and replayed entries do not count. */
  proposalsCommitted(count: number): void;
  proposalRefused(reason: ProposalRefusal): void;
  /** This leader started a leadership transfer on its own. */
  handoverStarted(reason: HandoverReason): void;
  snapshotSent(seconds: number, outcome: 'Installed' | 'Failed'): void;
  snapshotReceived(seconds: number, outcome: 'Installed' | 'Failed'): void;
  snapshotBytes(direction: 'sent' | 'received', bytes: number): void;
};

export const silentObserver: Observer = {
  log: () => {},
  raftEvent: () => {},
  logAppended: () => {},
  quorumReached: () => {},
  replicated: () => {},
  batchApplied: () => {},
  wroteBack: () => {},
  proposalsCommitted: () => {},
  proposalRefused: () => {},
  handoverStarted: () => {},
  snapshotSent: () => {},
  snapshotReceived: () => {},
  snapshotBytes: () => {},
};
