/** The interface between a member's own metrics and those under etcd's names, which are loaded on demand. */
import type { CallMeter } from '../etcd/grpc/method.ts';
import type { MemberStatus } from '../server/api/member-status.ts';
import type { Observer } from '../server/api/observer.ts';
import type { MemberCounts } from '../server/member.ts';
import type { PeerState } from '../transport/types.ts';

/** The state of a member at one scrape. */
export type MemberSample = {
  readonly status: MemberStatus;
  readonly peers: readonly PeerState[];
  readonly counts: MemberCounts;
};

export type MetricsObserver = Omit<Observer, 'log'>;

export type EtcdMetrics = {
  readonly calls: CallMeter;
  /** Returns an observer that records the events of the Raft loop and passes them on to `next`. */
  observer(next: MetricsObserver): MetricsObserver;
  /** The metrics in the Prometheus text format. */
  exposition(sample: MemberSample): Promise<string>;
};
