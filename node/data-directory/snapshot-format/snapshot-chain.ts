/** Verifies a snapshot's chunks in order, from any source, and summarizes them. */

import type { SnapshotHeader } from '../types.ts';
import { afterChunk, CHAIN_BEGIN, type ChunkContent, decodeChunk } from './chunks.ts';

export type SnapshotSummary = {
  readonly header: SnapshotHeader;
  readonly rowCount: number;
  readonly sizeBytes: number;
  /** The last chunk's hash in hexadecimal, which covers all chunks. */
  readonly hash: string;
};

export class SnapshotChain {
  #at = CHAIN_BEGIN;
  #header: SnapshotHeader | null = null;
  #rowCount = 0;
  #sizeBytes = 0;
  #isComplete = false;

  /** The number of chunks so far. */
  get length(): number {
    return this.#at.number;
  }

  /** Whether the last chunk has been seen. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** @throws SnapshotDamaged, NewerFormat */
  take(chunk: Buffer): ChunkContent {
    const content = decodeChunk(chunk, this.#at);
    if (content.kind === 'Header') this.#header = content.header;
    else {
      this.#rowCount += content.rows.length;
      this.#isComplete = content.isLast;
    }
    this.#sizeBytes += chunk.length;
    this.#at = afterChunk(chunk, this.#at);
    return content;
  }

  /** Null until the last chunk has been seen. */
  get summary(): SnapshotSummary | null {
    if (this.#header === null || !this.#isComplete) return null;
    const hash = this.#at.hash.toString('hex');
    return { header: this.#header, rowCount: this.#rowCount, sizeBytes: this.#sizeBytes, hash };
  }
}
