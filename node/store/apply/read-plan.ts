/** Predicts what commands will read while they execute. A wrong prediction costs time, but cannot change a result. */

import { namesKeys } from '../commands/commands.ts';
import { flattenTxn } from '../commands/flatten-txn.ts';
import { rangeOf } from '../commands/range-of.ts';
import type { Command, Compare, Prescan, Range, Txn } from '../commands/types.ts';
import type { LeaseId } from '../keys/types.ts';
import { failsForAnyKey, holdsForAnyKey, satisfies } from '../read/compare.ts';
import type { RangeRead } from './batch/read-ahead.ts';
import { keyTextOf, type ReadSet } from './batch/read-set.ts';
import { isLargeDelete } from './operations/execute-follow.ts';
import { needsValue } from './operations/execute-key.ts';
import { rangeComparesOf } from './operations/range-comparisons.ts';
import { mayMeasure } from './operations/result-budget.ts';

/** Adds the single keys that a command names in any branch. Execution requires their newest versions. */
export function addNamedKeys(keys: Map<string, Buffer>, command: Command): void {
  if (!namesKeys(command)) return;
  switch (command.kind) {
    case 'Put':
    case 'Increment':
      keys.set(keyTextOf(command.key), command.key);
      return;
    case 'DeleteRange':
    case 'Range':
      if (command.rangeEnd === null) keys.set(keyTextOf(command.key), command.key);
      return;
    case 'Txn':
      for (const { key, rangeEnd } of command.compares) if (rangeEnd === null) keys.set(keyTextOf(key), key);
      for (const operation of command.success) addNamedKeys(keys, operation);
      for (const operation of command.failure) addNamedKeys(keys, operation);
      return;
    case 'Replay':
      if (!isLargeDelete(command)) for (const { item } of command.events) keys.set(keyTextOf(item.key), item.key);
      return;
    default:
      command satisfies never;
  }
}

const NO_LEASES: readonly LeaseId[] = [];

/** The leases that a command may end. Execution looks up their keys. */
export function leasesEndedBy(command: Command): readonly LeaseId[] {
  if (command.kind === 'LeaseRevoke') return [command.id];
  if (command.kind === 'LeaseExpire') return command.leases.map(({ id }) => id);
  return command.kind === 'Replay' ? command.endedLeases : NO_LEASES;
}

/**
 * How a command runs. An entry deletes keys, and reads the ranges of its result only to store that result or to check
 * its size. A prescan checks only the size.
 */
export type Execution =
  | { readonly kind: 'Entry'; readonly isResultStored: boolean; readonly prescan: Prescan | null }
  | { readonly kind: 'Prescan' }
  | { readonly kind: 'ReadOnly' };

/** The values and ranges that consecutive commands may read. The keys that they name must be loaded. */
export class ReadPlan {
  /** The single keys whose values are needed. */
  readonly values: Buffer[] = [];
  readonly ranges: RangeRead[] = [];
  readonly #readSet: ReadSet;
  /** The single keys that the commands so far may write. */
  readonly #written = new Set<string>();
  /** Whether the commands so far may change keys other than those. */
  #mayChangeAnyKey = false;

  constructor(readSet: ReadSet) {
    this.#readSet = readSet;
  }

  add(command: Command, execution: Execution): void {
    if (!namesKeys(command) || command.kind === 'Replay') {
      this.#mayChangeAnyKey ||= command.kind === 'Replay' || leasesEndedBy(command).length > 0;
      return;
    }
    // All comparisons see the state before the command, so its writes are recorded after they are predicted.
    const operations = command.kind === 'Txn' ? flattenTxn(command, (txn) => this.#outcomeOf(txn)) : [command];
    const compares: Compare[] = [];
    const results: Range[] = [];
    for (const operation of operations) {
      if (operation.kind === 'Txn') {
        for (const compare of operation.compares) {
          if (compare.rangeEnd !== null) compares.push(compare);
          else if (compare.target === 'Value') this.values.push(compare.key);
        }
        continue;
      }
      if (operation.kind === 'Increment' || needsValue(operation)) this.values.push(operation.key);
      if (operation.kind === 'Range') {
        if (operation.rangeEnd !== null || operation.revision !== 0) results.push(operation);
      } else if (operation.kind !== 'DeleteRange' || operation.rangeEnd === null) {
        this.#written.add(keyTextOf(operation.key));
      } else {
        this.#mayChangeAnyKey = true;
        if (execution.kind === 'Entry') this.ranges.push({ range: rangeOf(operation), needs: 'Keys' });
        if (operation.returnPrevious) results.push(rangeOf(operation));
      }
    }
    if (compares.length > 0) this.#addCompares(compares, command, execution);
    if (results.length > 0) this.#addResults(results, command, execution);
  }

  #addCompares(compares: readonly Compare[], command: Command, execution: Execution): void {
    const known = execution.kind === 'Entry' ? execution.prescan?.firstFailures : undefined;
    const prescanned = new Set(known && rangeComparesOf(command).filter((_, position) => known.has(position)));
    for (const compare of compares) {
      const isDecidedByFirstKey =
        prescanned.has(compare) || holdsForAnyKey(compare, this.#readSet.revision) || failsForAnyKey(compare);
      const needs = isDecidedByFirstKey ? 'FirstKey' : compare.target === 'Value' ? 'Values' : 'Keys';
      this.ranges.push({ range: rangeOf(compare), needs });
    }
  }

  #addResults(ranges: readonly Range[], command: Command, execution: Execution): void {
    if (execution.kind === 'Entry') {
      if ((execution.prescan?.result ?? 'Unmeasured') !== 'Unmeasured') return;
      if (!execution.isResultStored && !mayMeasure(this.#readSet, command)) return;
    }
    const isRead = execution.kind === 'ReadOnly' || (execution.kind === 'Entry' && execution.isResultStored);
    for (const range of ranges) {
      // A read-only transaction reads the newest revision as the current state, even if it names that revision.
      const isNewest = execution.kind === 'ReadOnly' && range.revision === this.#readSet.revision;
      if (isRead) this.ranges.push(resultRead(isNewest ? { ...range, revision: 0 } : range));
      else if (!range.countOnly && range.rangeEnd !== null) this.ranges.push({ range, needs: 'Keys' });
    }
  }

  /** Whether the comparisons will hold, or null if that depends on data that is not loaded or may change. */
  #outcomeOf({ compares }: Txn): boolean | null {
    let outcome: true | null = true;
    for (const compare of compares) {
      const holds = this.#predict(compare);
      if (holds === false) return false;
      if (holds === null) outcome = null;
    }
    return outcome;
  }

  #predict(compare: Compare): boolean | null {
    if (compare.rangeEnd !== null || this.#mayChangeAnyKey || this.#written.has(keyTextOf(compare.key))) return null;
    const version = this.#readSet.version(compare.key);
    return compare.target === 'Value' && version?.value === null ? null : satisfies(compare, version);
  }
}

/** The read of a range whose items are returned. */
export function resultRead(range: Range): RangeRead {
  return { range, needs: range.keysOnly || range.countOnly ? 'Keys' : 'Values' };
}
