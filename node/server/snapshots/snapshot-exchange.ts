/**
 * Snapshots in both directions: to followers that the log can no longer bring up to date, and from a leader to this
 * member.
 */
import type { MemberId, RaftCore } from '../../raft/types.ts';
import type { DataDirectory } from '../../storage/types.ts';
import { NEWEST_FORMAT } from '../../store/formats.ts';
import type { Network, SnapshotOffer, SnapshotReceiver } from '../../transport/types.ts';
import type { Clock } from '../clock.ts';
import { FormatTooNew } from '../format-guard.ts';
import type { Observer } from '../observer.ts';
import type { AppliedState } from '../state/applied-state.ts';
import { IncomingSnapshots, type StagedSnapshot } from './incoming-snapshots.ts';
import { OutgoingSnapshots } from './outgoing-snapshots.ts';

export type SnapshotExchangeDependencies = {
  readonly self: MemberId;
  readonly raft: RaftCore;
  readonly state: AppliedState;
  readonly directory: DataDirectory;
  readonly network: Network;
  readonly clock: Clock;
  readonly observer: Observer;
  /** Steps the core and carries out its answer before it returns. */
  readonly iterate: () => void;
  readonly schedule: () => void;
  readonly fatal: (error: unknown) => void;
};

export class SnapshotExchange {
  readonly #with: SnapshotExchangeDependencies;
  readonly #incoming: IncomingSnapshots;
  readonly #outgoing: OutgoingSnapshots;
  /** Followers that are sent a snapshot, or have got one and may still lack what was written meanwhile. */
  readonly #catchingUp = new Set<MemberId>();
  /** Whether the core has taken the snapshot that was offered to it last. */
  #isAccepted = false;
  #isStopped = false;

  constructor(dependencies: SnapshotExchangeDependencies) {
    this.#with = dependencies;
    const { self, raft, state, directory, network, clock, observer, iterate, schedule } = dependencies;
    this.#incoming = new IncomingSnapshots(directory, clock, observer, {
      offerToCore: (from, term, snapshot) => {
        this.#isAccepted = false;
        raft.step({ kind: 'InstallSnapshot', from, to: self, term, snapshot });
        iterate();
        return this.#isAccepted;
      },
    });
    this.#outgoing = new OutgoingSnapshots(network, clock, observer, {
      openFiles: () => state.openSnapshotOfFiles(),
      openRows: () => state.openSnapshot(NEWEST_FORMAT),
      leadingTerm: () => (raft.leader === self ? raft.term : null),
      finished: (to, outcome) => {
        if (outcome === 'Failed') this.#catchingUp.delete(to);
        raft.reportSnapshot(to, outcome);
        schedule();
      },
    });
  }

  send(to: MemberId): void {
    this.#catchingUp.add(to);
    this.#outgoing.send(to);
  }

  /** Whether a follower that is sent a snapshot, or has just got one, has yet to get entries through this index. */
  isAwaited(index: number): boolean {
    const { raft, network } = this.#with;
    for (const follower of this.#catchingUp) {
      const isBehind = raft.status().peers.some(({ id, match }) => id === follower && match < index);
      if (!isBehind) this.#catchingUp.delete(follower);
      // A follower that has died since its snapshot would have the log grow to its limit again and again.
      else if (network.peers().some(({ id, isConnected }) => id === follower && isConnected)) return true;
    }
    return false;
  }

  /** A leader offers a snapshot; null declines it. */
  async offered(from: MemberId, offer: SnapshotOffer): Promise<SnapshotReceiver | null> {
    const { raft, state, fatal } = this.#with;
    if (offer.header.format > NEWEST_FORMAT) {
      fatal(new FormatTooNew(offer.header.format));
      return null;
    }
    const isOfUse = offer.term >= raft.term && offer.header.index > state.appliedIndex;
    return isOfUse && !this.#isStopped ? this.#incoming.offered(from, offer) : null;
  }

  /** Notes that the core goes on from the snapshot that it was offered. `take` follows when the log comes to it. */
  accepted(): void {
    this.#isAccepted = true;
  }

  /** The staged snapshot of this index, which the core has accepted. */
  take(index: number): StagedSnapshot {
    return this.#incoming.take(index);
  }

  stop(): void {
    this.#isStopped = true;
    this.#outgoing.stop();
  }
}
