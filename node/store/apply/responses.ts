/**
 * Completes the results of writes after their batch, so that their reads delay no other write. Only the member whose
 * client is waiting does this work. A small result whose ranges are cached is completed at once instead.
 */

import { LimitError } from '../../admission/limit-error.ts';
import { LARGE_RESPONSE_BYTES } from '../../admission/transfer.ts';
import { ByteReader } from '../codec/byte-reader.ts';
import { readHead, readKeyValue } from '../codec/result-codec.ts';
import { responseBytes } from '../commands/result-bytes.ts';
import type { Command, Proposal, Result } from '../commands/types.ts';
import type { Applied } from '../engine/layout/meta.ts';
import { type HeldView, type ReadView, readAndRelease, type StoreView } from '../engine/store-view.ts';
import type { Thresholds } from '../engine/thresholds.ts';
import type { EngineCache } from '../memory/engine-cache.ts';
import type { RangeLoader } from '../memory/ranges/range-loader.ts';
import { CachedRead } from '../read/cached-read.ts';
import type { ReadContext } from '../read/encoded-pages.ts';
import { pacedRead, tryHoldResult } from '../read/paced-read.ts';
import { FINGERPRINT_BYTES, NOT_STORED, type StoredResult } from './batch/idempotent-results.ts';
import {
  type BatchChanges,
  changedBefore,
  isPlan,
  loadedBytes,
  type OperationResult,
  type Plan,
  rangesOf,
} from './batch/planned-result.ts';
import { readSetOn } from './batch/read-set.ts';
import { completePlan, itemsFor, withItems } from './complete-plan.ts';
import { prefetchRanges } from './prefetch.ts';
import { resultRead } from './read-plan.ts';

const ITEMS_PER_SLICE = 500;
/** Decoding an item takes about as long as copying this many bytes. */
const ITEM_COST_BYTES = 1 << 10;
const SLICE_BYTES = 1 << 20;

/** A response that remains to be read. Exactly one method must be called, because it may hold a view. */
export type UnreadResponse = { read(context: ReadContext): Promise<Result>; discard(): void };

/** The clients that wait for entries on this member. */
export interface WaitingClients {
  isWaitingFor(proposal: Proposal): boolean;
  /** Called once the proposal is applied. */
  respond(proposal: Proposal, response: UnreadResponse): void;
}

/** For replaying a log. */
export const NO_CLIENTS: WaitingClients = { isWaitingFor: () => false, respond: () => {} };

/**
 * Completes a plan from the caches, or returns null. Only a client gets this result: it is never stored. Call before the
 * batch is published, and only if it has no unlisted changes.
 *
 * @param applied the state before the batch, which the caches still show
 */
export function cachedResponse(
  plan: Plan,
  changes: BatchChanges,
  cache: EngineCache,
  applied: Applied,
): UnreadResponse | null {
  // A larger response must be charged to its request.
  const result = completeCached(
    plan,
    changes,
    new CachedRead(cache, applied, 'Unpaced', LARGE_RESPONSE_BYTES - loadedBytes(plan)),
  );
  return result && { read: async () => result, discard: () => {} };
}

function completeCached(plan: Plan, changes: BatchChanges, cached: CachedRead): OperationResult | null {
  const { revision } = plan;
  if (plan.kind === 'PlannedRead') {
    if (plan.range.rangeEnd === null || plan.range.revision !== 0) return null;
    const result = cached.wholeRange(plan.range, changedBefore(plan, changes));
    if (result === null || !plan.isDelete) return result && { ...result, revision };
    return { kind: 'DeleteRange', revision, deleted: result.count, previous: result.items };
  }
  const results: OperationResult[] = [];
  for (const inner of plan.results) {
    const result = isPlan(inner) ? completeCached(inner, changes, cached) : inner;
    if (result === null) return null;
    results.push(result);
  }
  return { kind: 'Txn', revision, succeeded: plan.succeeded, results };
}

/** @param before the store before the batch */
export function plannedResponse(
  plan: Plan,
  changes: BatchChanges,
  before: HeldView,
  loader: RangeLoader,
  thresholds: Thresholds,
): UnreadResponse {
  const read = async (view: StoreView, encode: ReadContext['encode']): Promise<OperationResult> => {
    const readSet = readSetOn(view, new Map(), thresholds);
    await prefetchRanges(readSet, rangesOf(plan).map(resultRead));
    return completePlan(plan, changes, readSet, { encode, loader });
  };
  return {
    read: ({ request, encode }) =>
      readAndRelease(before, (view) => {
        // Values that are already loaded cannot wait for memory, because more of them would pile up.
        if (!tryHoldResult(request, loadedBytes(plan)))
          throw new LimitError('overloaded', 'the memory budget for clients is spent (--memory-limit)', 'memory');
        return pacedRead(request, (wrap) => read(view.through(wrap), encode), responseBytes);
      }),
    discard: before.release,
  };
}

/** Reads the result's row again, so that a client that waits for its turn holds no memory. */
export function storedResponse(
  { rowKey, sizeBytes }: StoredResult,
  command: Command,
  readView: ReadView,
): UnreadResponse {
  return {
    read({ request, encode }) {
      const read = async (view: StoreView): Promise<Result> => {
        view.reader.retain?.(sizeBytes);
        const row = await view.reader.get(rowKey);
        return row === null
          ? NOT_STORED
          : decode(new ByteReader(row, FINGERPRINT_BYTES), command, { view, encode, sliceBytes: 0 });
      };
      return pacedRead(request, (wrap) => readView((view) => read(view.through(wrap))), responseBytes);
    },
    discard: () => {},
  };
}

/** `sliceBytes` is the size of the items that were decoded since the last yield. */
type Decoding = { readonly view: StoreView; readonly encode: ReadContext['encode']; sliceBytes: number };

async function decode(fields: ByteReader, command: Command | undefined, reading: Decoding): Promise<OperationResult> {
  const head = readHead(fields, fields.u8());
  if (head.kind === 'Put' || head.kind === 'Increment') return head;
  const length = fields.varint();
  if (head.kind === 'Txn') {
    const branch = command?.kind === 'Txn' ? command[head.succeeded ? 'success' : 'failure'] : [];
    const results: OperationResult[] = [];
    while (results.length < length) results.push(await decode(fields, branch[results.length], reading));
    return { ...head, results };
  }
  const keysOnly = command?.kind === 'Range' && command.keysOnly;
  const items = itemsFor(reading.view.reader, reading, head.kind === 'DeleteRange', keysOnly);
  for (let left = length; left > 0; left -= ITEMS_PER_SLICE) {
    if (reading.sliceBytes >= SLICE_BYTES) {
      reading.sliceBytes = 0;
      await reading.view.reader.yieldTurn();
    }
    const slice = Array.from({ length: Math.min(left, ITEMS_PER_SLICE) }, () => readKeyValue(fields));
    for (const { key, value } of slice) reading.sliceBytes += ITEM_COST_BYTES + key.length + value.length;
    await items.add(slice.map((item) => ({ ...item, valueBytes: item.value.length, sub: 0 })));
  }
  return withItems(head, items);
}
