/**
 * Makes expensive writes take turns by client. The log is applied in order, so a write waits for everything that has
 * entered the log before it.
 */

import type { FairQueue } from '../../admission/fair-queue.ts';
import type { Pacer } from '../../admission/pacer.ts';
import { namesRange, rangeComparesOf } from '../../store/apply/index.ts';
import { payloadBytes, writesOf } from '../../store/commands/index.ts';
import type { Store } from '../../store/store.ts';
import type { Command, Keys, LeaseId, Result } from '../../store/types.ts';
import type { ProposalOptions } from '../api/types.ts';

/** Costs are in bytes. Applying an operation takes about as long as replicating this many. */
const OPERATION_COST = 1 << 10;
/** A range read normally runs after its write is applied. */
const RANGE_READ_COST = 64 * OPERATION_COST;
/** Finding the keys of a range or of a lease while an entry is applied. The scans of a batch run concurrently. */
const SCAN_COST = 16 * OPERATION_COST;
/** A guess for the keys that the member cannot count without reading them. */
const UNCOUNTED_KEYS = 48;
const COMPARED_KEY_COST = OPERATION_COST / 4;
/**
 * A put under a range tombstone counts the keys before it in its block. The rest of a split is shared by up to 128
 * puts, which at this cost fill the queue's window.
 */
const TOMBSTONED_PUT_COST = 32 * OPERATION_COST;
/** A larger delete soon leaves its keys to a range tombstone, and a longer comparison is prescanned. */
const MAX_CHARGED_KEYS = 1024;
/** Each key of an uncached lease is first found by a scan, and then deleted. */
const REVOKED_KEY_COST = 2 * OPERATION_COST;
/** Revoking this many keys fills the queue's window, so more keys need not be counted. */
const MAX_CHARGED_LEASE_KEYS = 2048;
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
  const cost = keysCost(command, store) + store.countTombstonedPuts(command) * TOMBSTONED_PUT_COST;
  return cost === 0 ? options : { ...options, scanCost: (options.scanCost ?? 0) + cost };
}

/** The cost of revoking a lease whose keys must be read to be counted. */
export async function uncachedLeaseCost({ reads }: Store, id: LeaseId, request: Pacer): Promise<number> {
  return SCAN_COST + (await reads.leaseKeyCount(id, MAX_CHARGED_LEASE_KEYS, { request })) * REVOKED_KEY_COST;
}

/** The cost of the keys that a command deletes or compares without naming them. */
function keysCost(command: Command, store: Store): number {
  // `uncachedLeaseCost` covers the other leases.
  if (command.kind === 'LeaseRevoke') return (store.cachedLeaseKeyCount(command.id) ?? 0) * OPERATION_COST;
  if (!namesRange(command)) return 0;
  const chargedKeys = (ranges: readonly Keys[]): number => {
    let keys = 0;
    for (const range of ranges) {
      const { count, isExact } = store.estimateKeys(range);
      keys += count + (isExact ? 0 : UNCOUNTED_KEYS);
      if (keys >= MAX_CHARGED_KEYS) return MAX_CHARGED_KEYS;
    }
    return keys;
  };
  const deletes = writesOf(command).filter((write) => write.kind === 'DeleteRange');
  return (
    chargedKeys(deletes.filter(namesRange)) * OPERATION_COST + chargedKeys(rangeComparesOf(command)) * COMPARED_KEY_COST
  );
}

function skipsQueue(cost: number, requestCount: number, pendingCount: number): boolean {
  return cost <= UNQUEUED.cost && (requestCount <= UNQUEUED.requests || pendingCount < UNQUEUED.pendingWrites);
}

function operationsCost(command: Command): number {
  if (command.kind === 'DeleteRange' && command.rangeEnd !== null) return SCAN_COST;
  if (command.kind !== 'Txn')
    return 'rangeEnd' in command && command.rangeEnd !== null ? RANGE_READ_COST : OPERATION_COST;
  const branchCost = (branch: readonly Command[]): number =>
    branch.reduce((cost, operation) => cost + operationsCost(operation), 0);
  const comparesCost = command.compares.reduce(
    (cost, { rangeEnd }) => cost + (rangeEnd ? SCAN_COST : OPERATION_COST),
    0,
  );
  return comparesCost + Math.max(OPERATION_COST, branchCost(command.success), branchCost(command.failure));
}
