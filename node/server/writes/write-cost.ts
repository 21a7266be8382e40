/**
 * Makes expensive writes take turns by client. The log is applied in order, so a write waits for everything that has
 * entered the log before it.
 */

import type { FairQueue } from '../../admission/fair-queue.ts';
import { payloadBytes } from '../../store/commands.ts';
import type { Store } from '../../store/store.ts';
import type { Command, Result } from '../../store/types.ts';
import type { ProposalOptions } from '../types.ts';

/** Costs are in bytes. Applying an operation takes about as long as replicating this many. */
const OPERATION_COST = 1 << 10;
/** A range read normally runs after its write is applied. */
const RANGE_COST = 64 * OPERATION_COST;
/**
 * A range delete scans while it is applied, so even an empty one waits for iterations of the event loop, which a flood
 * of requests makes long. A higher cost would slow bursts of small deletes. It also pays for its keys.
 */
const RANGE_DELETE_COST = 128 * OPERATION_COST;
/** A guess for a comparison over a range. */
const SCAN_COST = 256 * OPERATION_COST;
/**
 * A put under a range tombstone counts the keys before it in its block. The rest of a split is shared by up to 128
 * puts, which at this cost fill the queue's window.
 */
const TOMBSTONED_PUT_COST = 32 * OPERATION_COST;
/** A large delete leaves a range tombstone, and its keys are removed in the background. */
const MAX_CHARGED_KEYS = 1024;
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

/** Adds the costs that depend on the store's keys. */
export function withStoreCost(options: ProposalOptions, command: Command, store: Store | null): ProposalOptions {
  if (store === null) return options;
  const deletedKeys = Math.min(store.estimateDeletedKeys(command), MAX_CHARGED_KEYS);
  const cost = deletedKeys * OPERATION_COST + store.countTombstonedPuts(command) * TOMBSTONED_PUT_COST;
  return cost === 0 ? options : { ...options, scanCost: (options.scanCost ?? 0) + cost };
}

function skipsQueue(cost: number, requestCount: number, pendingCount: number): boolean {
  return cost <= UNQUEUED.cost && (requestCount <= UNQUEUED.requests || pendingCount < UNQUEUED.pendingWrites);
}

function operationsCost(command: Command): number {
  if (command.kind === 'DeleteRange' && command.rangeEnd !== null) return RANGE_DELETE_COST;
  if (command.kind !== 'Txn') return 'rangeEnd' in command && command.rangeEnd !== null ? RANGE_COST : OPERATION_COST;
  const branchCost = (branch: readonly Command[]): number =>
    branch.reduce((cost, operation) => cost + operationsCost(operation), 0);
  const comparesCost = command.compares.reduce(
    (cost, { rangeEnd }) => cost + (rangeEnd ? SCAN_COST : OPERATION_COST),
    0,
  );
  return comparesCost + Math.max(OPERATION_COST, branchCost(command.success), branchCost(command.failure));
}
