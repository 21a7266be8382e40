/**
 * Limits the size of the data that a write returns. Every member executes the write, executes it again after a restart,
 * and stores its result under the idempotency key. Without a limit, one small request could repeatedly exhaust the
 * memory of all members.
 */

import { payloadBytes } from '../../commands/commands.ts';
import { failed } from '../../commands/errors.ts';
import { flattenTxn } from '../../commands/flatten-txn.ts';
import { rangeOf } from '../../commands/range-of.ts';
import { resultBytes } from '../../commands/result-bytes.ts';
import type { Command, DeleteRange, Failed, Increment, Put, Range, RangeResult } from '../../commands/types.ts';
import { visitSelected } from '../../read/sorted-selection.ts';
import { KeyIndex } from '../batch/key-index.ts';
import { keyTextOf, type ReadSet } from '../batch/read-set.ts';

/** The reads of ranges, and the range deletes with previous values, in all branches. */
export function rangeReadsOf(command: Command): Range[] {
  return (command.kind === 'Txn' ? flattenTxn(command) : [command]).flatMap((operation) => {
    const isRead = operation.kind === 'Range' || (operation.kind === 'DeleteRange' && operation.returnPrevious);
    return isRead && operation.rangeEnd !== null ? [asRange(operation)] : [];
  });
}

/** Whether the ranges of a command are likely to be measured. Half of the limit is left for its single keys. */
export function mayMeasure({ bounds, thresholds }: Pick<ReadSet, 'bounds' | 'thresholds'>, command: Command): boolean {
  return bounds.mostBytesOfAll(rangeReadsOf(command)) > thresholds.maxResultBytes / 2;
}

/**
 * Checks the result size of a command's operations before any of them is executed. It reads a range only if an upper
 * bound on its size does not prove that the result fits, so the bounds never change the verdict.
 */
export class ResultBudget {
  readonly #readSet: ReadSet;
  readonly #command: Command;
  /** The puts so far, which later reads in the command will see. */
  readonly #puts = new KeyIndex<{ readonly keyText: string; readonly bytes: number }>();
  readonly #unmeasured: { readonly range: Range; readonly mostBytes: number }[] = [];
  #unmeasuredBytes = 0;
  /** A bound on all ranges of the command together. It is computed only if the sum of their bounds is too large. */
  #mostRangeBytes: number | null = null;
  #left: number;

  constructor(readSet: ReadSet, command: Command) {
    this.#readSet = readSet;
    this.#command = command;
    this.#left = readSet.thresholds.maxResultBytes;
  }

  /** Adds an operation, and rejects it if the result becomes too large. */
  async refuse(operation: Put | Increment | DeleteRange | Range): Promise<Failed | null> {
    if (operation.kind === 'Put') {
      if (operation.returnPrevious) this.#takeKey(operation.key);
      this.#puts.add({ keyText: keyTextOf(operation.key), bytes: operation.key.length + operation.value.length });
    } else if (operation.kind === 'Increment') {
      this.#puts.add({ keyText: keyTextOf(operation.key), bytes: payloadBytes(operation) });
    } else if (operation.kind === 'Range' ? !operation.countOnly : operation.returnPrevious) {
      if (operation.rangeEnd === null) this.#takeKey(operation.key);
      else await this.#takeRange(asRange(operation));
      for (const { bytes } of this.#puts.within(operation)) this.#left -= bytes;
    }
    while (this.#left >= 0 && !this.#doUnmeasuredFit()) {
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

  #doUnmeasuredFit(): boolean {
    if (this.#unmeasuredBytes <= this.#left) return true;
    this.#mostRangeBytes ??= this.#readSet.bounds.mostBytesOfAll(rangeReadsOf(this.#command));
    return this.#mostRangeBytes <= this.#left;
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
