/** The view that a batch of entries reads. It is opened on first use, and follows only the batch's own prewrites. */

import type { HeldView, StoreView } from '../../engine/store-view.ts';
import type { WriteBuffer } from '../../engine/write-buffer.ts';
import type { Prewrite } from './write-batch.ts';

export class BatchView {
  readonly #writeBuffer: WriteBuffer;
  #held: HeldView | null = null;
  #view: StoreView | null = null;

  constructor(writeBuffer: WriteBuffer) {
    this.#writeBuffer = writeBuffer;
  }

  /** Calls must not overlap. */
  readonly open = async (): Promise<StoreView> => {
    if (this.#view !== null) return this.#view;
    this.#held = await this.#writeBuffer.holdView();
    this.#view = this.#held.view;
    return this.#view;
  };

  readonly prewrite: Prewrite = async (kind, operations) => {
    this.#view = await this.#writeBuffer.prewrite(kind, operations);
  };

  release(): void {
    this.#held?.release();
  }
}
