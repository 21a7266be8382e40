/**
 * Receives a snapshot from the leader. The chunks are written to a staging directory, the core decides whether the
 * snapshot is still needed, and the log writer installs it in log order.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import type { DataDirectory, IncomingSnapshot } from '../../data-directory/types.ts';
import type { MemberId } from '../../raft/types.ts';
import type { SnapshotOffer, SnapshotReceiver } from '../../transport/types.ts';
import type { Observer } from '../api/observer.ts';
import type { StagedSnapshot } from '../state/applied-state.ts';

export type SnapshotInstaller = {
  /** Offers the complete snapshot to the core. Returns false if it is no longer needed. */
  offerToCore(from: MemberId, offer: SnapshotOffer): boolean;
};

/** @property isAwaitingSender false while the transfer uses the staging directory */
type Transfer = { readonly term: number; readonly startedMs: number; isAwaitingSender: boolean };

export class IncomingSnapshots {
  readonly #directory: DataDirectory;
  readonly #clock: Clock;
  readonly #observer: Observer;
  readonly #installer: SnapshotInstaller;
  #transfer: Transfer | null = null;
  #staged: StagedSnapshot | null = null;

  constructor(directory: DataDirectory, clock: Clock, observer: Observer, installer: SnapshotInstaller) {
    this.#directory = directory;
    this.#clock = clock;
    this.#observer = observer;
    this.#installer = installer;
  }

  /**
   * Accepts a leader's offer. Returns null to decline it while another snapshot is being received, in which case the
   * leader retries.
   */
  async offered(from: MemberId, offer: SnapshotOffer): Promise<SnapshotReceiver | null> {
    const earlier = this.#transfer;
    // A former leader that froze would block this member until its stream times out, although the quorum may need it.
    if (earlier?.isAwaitingSender && earlier.term < offer.term) this.#end(earlier, 'Failed');
    if (this.#transfer !== null) return null;
    const transfer: Transfer = { term: offer.term, startedMs: this.#clock.nowMs(), isAwaitingSender: false };
    this.#transfer = transfer;
    try {
      const snapshot = await this.#begin(offer);
      this.#observer.log('info', 'snapshot_receive_started', {
        from,
        index: offer.header.index,
        first_chunk: snapshot.chunkCount,
      });
      transfer.isAwaitingSender = true;
      return {
        firstChunk: snapshot.chunkCount,
        chunk: async (bytes) => {
          this.#resume(transfer);
          await snapshot.write(bytes);
          transfer.isAwaitingSender = true;
          this.#observer.snapshotBytes('received', bytes.length);
        },
        complete: async () => {
          this.#resume(transfer);
          try {
            await snapshot.finish();
            await this.#install(from, offer, snapshot);
            this.#end(transfer, 'Installed');
          } catch (error) {
            this.#end(transfer, 'Failed');
            throw error;
          }
        },
        aborted: () => this.#end(transfer, 'Failed'),
      };
    } catch (error) {
      this.#transfer = null;
      throw error;
    }
  }

  /**
   * Returns the received snapshot at this index for the log writer to install. Call only after the core has accepted
   * it.
   */
  take(index: number): StagedSnapshot {
    const staged = this.#staged;
    if (staged === null || staged.index !== index)
      throw new Error(`the core asked for a snapshot at ${index} that is not staged`);
    this.#staged = null;
    return staged;
  }

  #resume(transfer: Transfer): void {
    if (this.#transfer !== transfer) throw new Error("a newer leader's snapshot has replaced this one");
    transfer.isAwaitingSender = false;
  }

  #end(transfer: Transfer, outcome: 'Installed' | 'Failed'): void {
    if (this.#transfer !== transfer) return;
    this.#transfer = null;
    this.#observer.snapshotReceived((this.#clock.nowMs() - transfer.startedMs) / 1000, outcome);
  }

  async #begin(offer: SnapshotOffer): Promise<IncomingSnapshot> {
    const resumable = this.#directory.resumableSnapshot();
    if (resumable !== null && resumable.id === offer.id) return resumable;
    if (resumable !== null) await resumable.discard();
    return this.#directory.startSnapshot(offer.id, offer.header);
  }

  async #install(from: MemberId, offer: SnapshotOffer, snapshot: IncomingSnapshot): Promise<void> {
    const { index } = offer.header;
    const installed = new Promise<void>((resolve, reject) => {
      this.#staged = { snapshot, index, installed: resolve, failed: reject };
    });
    if (this.#installer.offerToCore(from, offer)) return installed;
    this.#staged = null;
    await snapshot.discard();
  }
}
