/**
 * Enforces prefix quotas on the member that receives a write, so that a rejected write puts no load on the leader or
 * other clients. The check uses this member's applied state and its own writes in flight. Two kinds of writes can
 * therefore exceed a quota:
 * - writes in flight on other members;
 * - writes that a member accepts after startup, while it is still counting the usage.
 */

import { RequestError } from '../../../platform/runtime/request-error.ts';
import { textOfPrefix } from '../../store/cluster/index.ts';
import { countAfter, parseCounter } from '../../store/commands/index.ts';
import type { Version } from '../../store/engine/index.ts';
import type { CountedPrefix, PrefixUsage, Usage } from '../../store/memory/index.ts';
import type { Increment, PrefixQuota, Put } from '../../store/types.ts';
import type { PrefixStatus } from '../api/member-status.ts';
import type { Footprint } from './footprint.ts';

export type GuardedStore = {
  readonly usage: PrefixUsage;
  newestVersions(keys: readonly Buffer[]): Promise<readonly (Version | null)[]>;
};

type Write = Put | Increment;
/** The puts that a command may make under one prefix, whichever branches its transactions take. */
type Share = { readonly prefix: CountedPrefix; readonly puts: ReadonlyMap<string, Write> };
/** The maximum usage that a command's puts can add. */
type Growth = Usage & { readonly prefix: CountedPrefix; readonly puts: number };

type PendingUsage = { keys: number; bytes: number; puts: number; refused: number };

export class QuotaGuard {
  /** The usage of the writes in flight and the number of rejected writes, per prefix. */
  readonly #pendingUsages = new WeakMap<CountedPrefix, PendingUsage>();

  status({ prefixes }: PrefixUsage): PrefixStatus[] {
    return prefixes.map((prefix) => {
      const { limit, usage, puts } = prefix;
      return { limit, usage, puts, refused: this.#pendingUsageOf(prefix).refused };
    });
  }

  /**
   * Counts a write's growth as in flight, if it stays within all quotas.
   *
   * @param timeMs the cluster's monotonic time (writes/leader-time.ts)
   * @returns the function to call once the write has an outcome
   * @throws RequestError `limit_reached`, `rate_limited`
   */
  async reserve(footprint: Footprint, store: GuardedStore, timeMs: number): Promise<() => void> {
    const shares = sharesOf(footprint, store.usage);
    let growths = shares.map(({ prefix, puts }) => growthOf(prefix, [...puts.values()], null));
    for (const { prefix } of growths) {
      if (prefix.putsLeft(timeMs) - this.#pendingUsageOf(prefix).puts <= 0)
        throw this.#refused(prefix, tooFast(prefix.limit));
    }
    if (growths.some((growth) => this.#excess(growth) !== null)) {
      // A prefix at its quota still accepts writes that do not increase its usage, so look up what the puts replace.
      growths = [];
      for (const { prefix, puts } of shares) {
        const all = [...puts.values()];
        growths.push(growthOf(prefix, all, await store.newestVersions(all.map(({ key }) => key))));
      }
      for (const growth of growths) {
        const excess = this.#excess(growth);
        if (excess !== null) throw this.#refused(growth.prefix, excess);
      }
    }
    this.#count(growths, 1);
    return () => this.#count(growths, -1);
  }

  #count(growths: readonly Growth[], sign: 1 | -1): void {
    for (const { prefix, keys, bytes, puts } of growths) {
      const pendingUsage = this.#pendingUsageOf(prefix);
      pendingUsage.keys += sign * keys;
      pendingUsage.bytes += sign * bytes;
      pendingUsage.puts += sign * puts;
    }
  }

  /** The error if this growth would exceed a limit. Null if it would not, or if the usage is not known yet. */
  #excess({ prefix, keys, bytes }: Growth): RequestError | null {
    const { usage, limit } = prefix;
    if (usage === null) return null;
    const pendingUsage = this.#pendingUsageOf(prefix);
    const isBeyond = (growth: number, used: number, most: number | null): boolean =>
      growth > 0 && most !== null && used + growth > most;
    if (isBeyond(keys, usage.keys + pendingUsage.keys, limit.keys))
      return full(limit, `${usage.keys} of ${limit.keys} keys`);
    if (isBeyond(bytes, usage.bytes + pendingUsage.bytes, limit.bytes))
      return full(limit, `${usage.bytes} of ${limit.bytes} bytes, and this would add ${bytes}`);
    return null;
  }

  #refused(prefix: CountedPrefix, error: RequestError): RequestError {
    this.#pendingUsageOf(prefix).refused += 1;
    return error;
  }

  #pendingUsageOf(prefix: CountedPrefix): PendingUsage {
    let pendingUsage = this.#pendingUsages.get(prefix);
    if (pendingUsage === undefined) {
      pendingUsage = { keys: 0, bytes: 0, puts: 0, refused: 0 };
      this.#pendingUsages.set(prefix, pendingUsage);
    }
    return pendingUsage;
  }
}

function sharesOf(footprint: Footprint, usage: PrefixUsage): Share[] {
  const shares = new Map<CountedPrefix, Map<string, Write>>();
  for (const put of footprint.puts) {
    const keyText = put.key.toString('latin1');
    const prefix = usage.prefixOf(keyText);
    if (prefix === null) continue;
    const puts = shares.getOrInsertComputed(prefix, () => new Map());
    // Both branches may put the same key, but only one of them runs.
    const other = puts.get(keyText);
    if (other === undefined || valueBytes(other) < valueBytes(put)) puts.set(keyText, put);
  }
  return [...shares].map(([prefix, puts]) => ({ prefix, puts }));
}

/** @param replaced the current versions of these keys, or null to count all keys as new */
function growthOf(prefix: CountedPrefix, puts: readonly Write[], replaced: readonly (Version | null)[] | null): Growth {
  let [keys, bytes] = [0, 0];
  for (const [n, put] of puts.entries()) {
    const version = replaced?.[n] ?? null;
    if (version === null) {
      keys += 1;
      bytes += put.key.length + valueBytes(put);
    } else bytes += Math.max(0, valueBytes(put, version) - version.valueBytes);
  }
  return { prefix, keys, bytes, puts: puts.length };
}

/** The size of the written value, or 0 if it is kept. */
function valueBytes(write: Write, replaced: Version | null = null): number {
  if (write.kind === 'Put') return write.value === 'Keep' ? 0 : write.value.length;
  const count = replaced?.value ? parseCounter(replaced.value) : null;
  return String(countAfter(count ?? 0, write).value).length;
}

function full({ prefix }: PrefixQuota, used: string): RequestError {
  return new RequestError(
    'limit_reached',
    `'${textOfPrefix(prefix)}' has ${used}: delete keys, or raise the quota (in the RaftUser, or with quorate ` +
      'limit set)',
  );
}

function tooFast({ prefix, writesPerSecond }: PrefixQuota): RequestError {
  return new RequestError(
    'rate_limited',
    `'${textOfPrefix(prefix)}' is limited to ${writesPerSecond} writes per second: retry shortly, or raise the ` +
      'quota (in the RaftUser, or with quorate limit set)',
  );
}
