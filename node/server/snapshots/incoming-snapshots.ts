/**
 * Receives a snapshot from the leader. The chunks are written to a staging directory, the core decides whether the
 * snapshot is still needed, and the log writer installs it in log order.
 */

import type { DataDirectory, IncomingSnapshot } from '../../data-directory/types.ts';
import type { MemberId } from '../../raft/types.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { SnapshotOffer, SnapshotReceiver } from '../../transport/types.ts';
import type { Observer } from '../observer.ts';
import type { StagedSnapshot } from '../state/applied-state.ts';

export type SnapshotInstaller = {
  /** Offers the complete snapshot to the core. Returns false if it is no longer needed. */
  offerToCore(from: MemberId, offer: SnapshotOffer): boolean;
};

export class IncomingSnapshots {
  readonly #directory: DataDirectory;
  readonly #clock: Clock;
  readonly #observer: Observer;
  readonly #installer: SnapshotInstaller;
  #isReceiving = false;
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
    if (this.#isReceiving) return null;
    this.#isReceiving = true;
    const startedMs = this.#clock.nowMs();
    try {
      const snapshot = await this.#begin(offer);
      this.#observer.log('info', 'snapshot_receive_started', {
        from,
        index: offer.header.index,
        first_chunk: snapshot.chunkCount,
      });
      const finished = (outcome: 'Installed' | 'Failed'): void => {
        this.#isReceiving = false;
        this.#observer.snapshotReceived((this.#clock.nowMs() - startedMs) / 1000, outcome);
      };
      return {
        firstChunk: snapshot.chunkCount,
        chunk: async (bytes) => {
          await snapshot.write(bytes);
          this.#observer.snapshotBytes('received', bytes.length);
        },
        complete: async () => {
          try {
            await snapshot.finish();
            await this.#install(from, offer, snapshot);
            finished('Installed');
          } catch (error) {
            finished('Failed');
            throw error;
          }
        },
        aborted: () => finished('Failed'),
      };
    } catch (error) {
      this.#isReceiving = false;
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
