/**
 * Limits the size of the data that a write returns. Every member executes the write, executes it again after a restart,
 * and stores its result under the idempotency key. Without a limit, one small request could repeatedly exhaust the
 * memory of all members.
 */

import { failed } from '../errors.ts';
import { rangeOf } from '../reads/range-of.ts';
import { resultBytes } from '../reads/result-bytes.ts';
import { visitSelected } from '../reads/sorted-selection.ts';
import type { DeleteRange, Failed, Put, Range, RangeResult } from '../types.ts';
import { KeyIndex } from './key-index.ts';
import type { ReadSet } from './read-set.ts';

/**
 * Checks the result size of a command's operations before any of them is executed. It reads a range only if an upper
 * bound on its size does not prove that the result fits, so the bounds never change the verdict.
 */
export class ResultBudget {
  readonly #readSet: ReadSet;
  /** The puts so far, which later reads in the command will see. */
  readonly #puts = new KeyIndex<Put>();
  readonly #unmeasured: { readonly range: Range; readonly mostBytes: number }[] = [];
  #unmeasuredBytes = 0;
  #left: number;

  constructor(readSet: ReadSet) {
    this.#readSet = readSet;
    this.#left = readSet.thresholds.maxResultBytes;
  }

  /** Adds an operation, and rejects it if the result becomes too large. */
  async refuse(operation: Put | DeleteRange | Range): Promise<Failed | null> {
    if (operation.kind === 'Put') {
      if (operation.returnPrevious) this.#takeKey(operation.key);
      this.#puts.add(operation);
    } else if (operation.kind === 'Range' ? !operation.countOnly : operation.returnPrevious) {
      if (operation.rangeEnd === null) this.#takeKey(operation.key);
      else await this.#takeRange(asRange(operation));
      for (const { key, value } of this.#puts.within(operation)) this.#left -= key.length + value.length;
    }
    while (this.#left >= 0 && this.#unmeasuredBytes > this.#left) {
      const { range, mostBytes } = this.#unmeasured.pop()!;
      this.#unmeasuredBytes -= mostBytes;
      await this.#measure(range);
    }
    return this.#refuseIfOver();
  }

  /** The remaining budget in bytes. */
  get left(): number {
    return this.#left;
  }

  /** Adds the result of a completed read, and rejects it if the total becomes too large. */
  refuseResult(result: RangeResult): Failed | null {
    this.#left -= resultBytes(result);
    return this.#refuseIfOver();
  }

  #refuseIfOver(): Failed | null {
    if (this.#left >= 0) return null;
    return failed(
      'too_large',
      `a write may answer ${this.#readSet.thresholds.maxResultBytes} bytes of keys and values: read them page by page, outside of it`,
    );
  }

  async #takeRange(range: Range): Promise<void> {
    const prescanned = this.#readSet.prescan?.result ?? 'Unmeasured';
    if (prescanned === 'TooLarge') this.#left = -1;
    if (prescanned !== 'Unmeasured') return;
    const mostBytes = this.#readSet.bounds.mostBytes(range);
    if (mostBytes > this.#left) return this.#measure(range);
    this.#unmeasured.push({ range, mostBytes });
    this.#unmeasuredBytes += mostBytes;
  }

  async #measure(range: Range): Promise<void> {
    const readSet = this.#readSet;
    // Without a limit, the order does not affect the size.
    const measured = { ...range, sort: range.limit === null ? null : range.sort, maxBytes: this.#left + 1 };
    await visitSelected(await readSet.source(range.revision, range), measured, (versions) => {
      for (const { key, valueBytes } of versions) this.#left -= key.length + (range.keysOnly ? 0 : valueBytes);
    });
  }

  #takeKey(key: Buffer): void {
    const version = this.#readSet.version(key);
    if (version !== null) this.#left -= key.length + version.valueBytes;
  }
}

function asRange(operation: DeleteRange | Range): Range {
  if (operation.kind === 'Range') return operation;
  return rangeOf(operation);
}
