/**
 * Limits how much the reads of a write may answer. A write is carried out on every member, and again by each that
 * restarts, and its answer is remembered with its idempotency key: were it as large as a range may be, one small
 * request could fill the memory of all members, again and again.
 */

import { failed } from '../errors.ts';
import type { Draft } from '../execute/draft.ts';
import { KeyIndex } from '../execute/key-index.ts';
import type { DeleteRange, Failed, Put, Range, RangeResult } from '../types.ts';
import { rangeOf } from './range-of.ts';
import { rangeBytes } from './range-read.ts';
import { resultBytes } from './result-bytes.ts';

/**
 * The most bytes of keys and values in one answer. It is the same on every member, because it decides whether an entry
 * changes anything.
 */
export const MAX_WRITE_RESULT_BYTES: number = 16 << 20;

/** Counts what the operations of one command will answer, before any of them is carried out. */
export class ResultBudget {
  readonly #draft: Draft;
  /** The puts among the operations so far: reads that follow will see them. */
  readonly #puts = new KeyIndex<Put>();
  #left = MAX_WRITE_RESULT_BYTES;

  constructor(draft: Draft) {
    this.#draft = draft;
  }

  /** Adds an operation. Refuses the one with which the answer becomes too large. */
  async refuse(operation: Put | DeleteRange | Range): Promise<Failed | null> {
    if (operation.kind === 'Put') {
      if (operation.returnPrevious) this.#takeKey(operation.key);
      this.#puts.add(operation);
    } else if (operation.kind === 'Range' ? !operation.countOnly : operation.returnPrevious) {
      if (operation.rangeEnd === null) this.#takeKey(operation.key);
      else
        this.#left -= await rangeBytes(
          this.#draft.source(revisionOf(operation), operation),
          asRange(operation),
          this.#left,
        );
      for (const { key, value } of this.#puts.within(operation)) this.#left -= key.length + value.length;
    }
    return this.#refuseIfOver();
  }

  /** How many more bytes may be answered. */
  get left(): number {
    return this.#left;
  }

  /** Adds a result that was read already, and refuses it if the answer becomes too large. */
  refuseResult(result: RangeResult): Failed | null {
    this.#left -= resultBytes(result);
    return this.#refuseIfOver();
  }

  #refuseIfOver(): Failed | null {
    if (this.#left >= 0) return null;
    return failed(
      'too_large',
      `a write may answer ${MAX_WRITE_RESULT_BYTES} bytes of keys and values: read them page by page, outside of it`,
    );
  }

  #takeKey(key: Buffer): void {
    const version = this.#draft.version(key);
    if (version !== null) this.#left -= key.length + version.valueBytes;
  }
}

function revisionOf(operation: DeleteRange | Range): number {
  return operation.kind === 'Range' ? operation.revision : 0;
}

function asRange(operation: DeleteRange | Range): Range {
  if (operation.kind === 'Range') return operation;
  return rangeOf(operation);
}
