/**
 * Keeps the standby below its backend quota. Watches do not report compactions, so the standby of a source that is
 * compacted by a client, such as kube-apiserver, would fill up. Near its quota, the standby therefore discards the
 * history that the source has discarded. A standby with enough space keeps its longer history.
 */

import { CompactedError } from '../../client/errors.ts';
import { keyAfter } from '../../node/store/keys/index.ts';
import { type Clock, pause } from '../../platform/runtime/clock.ts';
import type { Standby } from '../clusters/cluster.ts';
import type { SourceConnection } from '../clusters/source.ts';
import { SourceCompacted } from '../errors/error.ts';

type Context = {
  readonly standby: Pick<Standby, 'status' | 'compact'>;
  readonly clock: Clock;
  readonly onMessage: (text: string) => void;
};
type Ranges = Pick<SourceConnection, 'range'>;

/** The share of the quota above which the standby is compacted. */
const HIGH_WATER = 0.7;
/** The share of the quota that may be written between checks. */
const UNCHECKED_SHARE = 0.05;
const POLL_MS = 100;
/** A compaction counts as finished when it has freed nothing for this long. */
const SETTLED_AFTER_MS = 5_000;
const FIRST_KEY = Buffer.from([0]);

export class Compactor {
  readonly #context: Context;
  readonly #source: Ranges;
  /** How much can be written before the next check. */
  #allowanceBytes = 0;

  constructor(context: Context, source: Ranges) {
    this.#context = context;
    this.#source = source;
  }

  /**
   * Call this before each write. Reacting to a rejected write would be too late, because it raises an alarm that only
   * an administrator can disarm.
   */
  async reserve(revision: number, bytes: number): Promise<void> {
    this.#allowanceBytes -= bytes;
    if (this.#allowanceBytes < 0) await this.check(revision, bytes);
  }

  /** Compacts the standby, which is at `revision`, if `bytes` more would bring it near its quota. */
  async check(revision: number, bytes = 0): Promise<void> {
    const { standby, onMessage } = this.#context;
    const { backend_quota: quota, compacted_revision: compacted = 0 } = await standby.status();
    if (quota === undefined) {
      this.#allowanceBytes = Number.POSITIVE_INFINITY;
      return;
    }
    const neededBytes = quota.used_bytes + bytes;
    // The other half is a margin for writes that the responding member has not applied yet.
    this.#allowanceBytes = Math.min(UNCHECKED_SHARE * quota.limit_bytes, (quota.limit_bytes - neededBytes) / 2);
    if (neededBytes <= HIGH_WATER * quota.limit_bytes) return;
    const oldest = Math.max(1, compacted);
    const target = await findOldestRevision(this.#source, oldest, revision);
    if (target > oldest) {
      await standby.compact(target).catch((error: unknown) => {
        if (!(error instanceof CompactedError)) throw error;
      });
      onMessage(`the standby is near its backend quota: compacted it to revision ${target}, following the source`);
    }
    if (bytes > 0 && neededBytes > quota.limit_bytes) await this.#awaitSpace(bytes);
  }

  /** Members free the space in the background. */
  async #awaitSpace(bytes: number): Promise<void> {
    const { clock } = this.#context;
    let lowest = { bytes: Number.POSITIVE_INFINITY, seenMs: clock.nowMs() };
    while (clock.nowMs() - lowest.seenMs < SETTLED_AFTER_MS) {
      const { backend_quota: quota } = await this.#context.standby.status();
      if (quota === undefined || quota.used_bytes + bytes <= quota.limit_bytes) return;
      if (quota.used_bytes < lowest.bytes) lowest = { bytes: quota.used_bytes, seenMs: clock.nowMs() };
      await pause(clock, POLL_MS);
    }
  }
}

/** The source's compacted revision, clamped to `from` and `to`. It bisects, because no cheap etcd call returns it. */
async function findOldestRevision(source: Ranges, from: number, to: number): Promise<number> {
  let [low, high] = [from, to];
  // Try `from` first: usually, the source has not been compacted since the last search.
  for (let probe = from; low < high; probe = low + Math.floor((high - low) / 2)) {
    try {
      await source.range({ from: FIRST_KEY, to: keyAfter(FIRST_KEY), revision: probe, limit: 1, keysOnly: true });
      high = probe;
    } catch (error) {
      if (!(error instanceof SourceCompacted)) throw error;
      low = probe + 1;
    }
  }
  return low;
}
