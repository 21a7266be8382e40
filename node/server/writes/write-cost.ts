/**
 * Makes expensive writes take turns by client. The log is applied in order, so a write waits for everything that has
 * entered the log before it.
 */

import type { FairQueue } from '../../admission/fair-queue.ts';
import { payloadBytes } from '../../store/commands.ts';
import type { Store } from '../../store/store.ts';
import type { Command, Keys, Result } from '../../store/types.ts';
import type { ProposalOptions } from '../types.ts';

/** Costs are in bytes. Applying an operation takes about as long as replicating this many. */
const OPERATION_COST = 1 << 10;
/** A guess, because the number of keys in a range is unknown until the write is applied. */
const RANGE_COST = 256 * OPERATION_COST;
/** A range read normally runs after its write is applied. */
const RANGE_READ_COST = 64 * OPERATION_COST;
/** A small write skips the queue, unless its client has many requests open and the member has many writes pending. */
const UNQUEUED = { cost: 8 * OPERATION_COST, requests: 32, pendingWrites: 64 };

export type Submitter = {
  readonly pendingCount: number;
  submit(command: Command, options: ProposalOptions): Promise<Result>;
};

export function submitInTurn(
  queue: FairQueue,
  writes: Submitter,
  command: Command,
  options: ProposalOptions,
  delayTurn?: () => Promise<void> | undefined,
): Promise<Result> {
  const { request } = options;
  const cost = payloadBytes(command) + operationsCost(command) + (options.scanCost ?? 0);
  // A standby's replays form a chain of revisions, so a small one must not overtake a queued one.
  if (
    request === undefined ||
    command.kind === 'Replay' ||
    skipsQueue(cost, request.client.requestCount, writes.pendingCount)
  ) {
    return writes.submit(command, options);
  }
  return new Promise((resolve, reject) => {
    // The turn ends when the write is applied. Reading its result can take much longer, but delays no other write.
    const submit = (endTurn: () => void): void => {
      const maxWaitMs = (options.maxWaitMs ?? options.timeoutMs) - request.queuedMs;
      void writes
        .submit(command, { ...options, maxWaitMs, onResultDeferred: endTurn })
        .then(resolve, reject)
        .then(endTurn);
    };
    request.runIn(queue, () => new Promise<void>(submit).then(delayTurn), cost).catch(reject);
  });
}

/** A put into a large range that was just deleted first converts hundreds of its keys (large-deletes/range-tombstones.ts). */
export function withSplitCost(options: ProposalOptions, command: Command, store: Store | null): ProposalOptions {
  const splits = store?.countSplits(command) ?? 0;
  return splits === 0 ? options : { ...options, scanCost: (options.scanCost ?? 0) + splits * RANGE_COST };
}

function skipsQueue(cost: number, requestCount: number, pendingCount: number): boolean {
  return cost <= UNQUEUED.cost && (requestCount <= UNQUEUED.requests || pendingCount < UNQUEUED.pendingWrites);
}

function operationsCost(command: Command): number {
  if (command.kind === 'Range' && command.rangeEnd !== null) return RANGE_READ_COST;
  if (command.kind !== 'Txn') return 'rangeEnd' in command ? keysCost(command) : OPERATION_COST;
  const branchCost = (branch: readonly Command[]): number =>
    branch.reduce((cost, operation) => cost + operationsCost(operation), 0);
  const comparesCost = command.compares.reduce((cost, compare) => cost + keysCost(compare), 0);
  return comparesCost + Math.max(OPERATION_COST, branchCost(command.success), branchCost(command.failure));
}

function keysCost({ rangeEnd }: Keys): number {
  return rangeEnd === null ? OPERATION_COST : RANGE_COST;
}
