/**
 * Keeps what clients write within the limits of prefixes, on the member that they ask: so a write that is refused costs the leader
 * nothing, nor those who write elsewhere. It goes by what this member has applied and by what is on its way from here. So a limit may be
 * exceeded by what other members have on their way, and by what a member lets through that has just started and does not know yet
 * what there is.
 */
import { namesKeys } from '../../store/commands.ts';
import type { CountedPrefix, Usage } from '../../store/quotas/counted-prefix.ts';
import { textOfPrefix } from '../../store/quotas/prefix-quotas.ts';
import type { PrefixUsage } from '../../store/quotas/prefix-usage.ts';
import type { Version } from '../../store/rows/row-values.ts';
import type { Command, PrefixLimit, Put, Result } from '../../store/types.ts';
import { RequestError } from '../request-error.ts';

export type GuardedStore = {
  readonly usage: PrefixUsage;
  newestVersions(keys: readonly Buffer[]): Promise<readonly (Version | null)[]>;
};

/** The usage of a prefix as this member knows it: null until all keys are counted. */
export type PrefixStatus = {
  readonly limit: PrefixLimit;
  readonly usage: Usage | null;
  readonly puts: number;
  /** How many writes this member has refused. */
  readonly refused: number;
};

/** What a command, whichever branches its transactions take, puts below one prefix. */
type Share = { readonly prefix: CountedPrefix; readonly puts: ReadonlyMap<string, Put> };
/** What its puts add at most. */
type Growth = Usage & { readonly prefix: CountedPrefix; readonly puts: number };

type PendingUsage = { keys: number; bytes: number; puts: number; refused: number };

export class QuotaGuard {
  /** What is on its way, and what was refused. */
  readonly #pendingUsages = new WeakMap<CountedPrefix, PendingUsage>();

  status({ prefixes }: PrefixUsage): PrefixStatus[] {
    return prefixes.map((prefix) => {
      const { limit, usage, puts } = prefix;
      return { limit, usage, puts, refused: this.#pendingUsageOf(prefix).refused };
    });
  }

  /**
   * Submits a command that stays within all limits.
   *
   * @param timeMs the leader time of this moment
   * @throws RequestError `limit_reached`, `rate_limited`
   */
  submit(command: Command, store: GuardedStore, timeMs: number, submit: () => Promise<Result>): Promise<Result> {
    const shares = sharesOf(command, store.usage);
    if (shares.length === 0) return submit();
    const most = shares.map(({ prefix, puts }) => growthOf(prefix, [...puts.values()], null));
    for (const { prefix } of most) {
      if (prefix.putsLeft(timeMs) - this.#pendingUsageOf(prefix).puts <= 0)
        throw this.#refused(prefix, tooFast(prefix.limit));
    }
    if (most.every((growth) => this.#excess(growth) === null)) return this.#pass(most, submit);
    return this.#submitExactly(shares, store, submit);
  }

  /** Looks at what the puts would replace: at its limit, a prefix still takes what makes it no larger. */
  async #submitExactly(shares: readonly Share[], store: GuardedStore, submit: () => Promise<Result>): Promise<Result> {
    const exact: Growth[] = [];
    for (const { prefix, puts } of shares) {
      const all = [...puts.values()];
      exact.push(growthOf(prefix, all, await store.newestVersions(all.map(({ key }) => key))));
    }
    for (const growth of exact) {
      const excess = this.#excess(growth);
      if (excess !== null) throw this.#refused(growth.prefix, excess);
    }
    return this.#pass(exact, submit);
  }

  async #pass(growths: readonly Growth[], submit: () => Promise<Result>): Promise<Result> {
    const count = (sign: 1 | -1): void => {
      for (const { prefix, keys, bytes, puts } of growths) {
        const pendingUsage = this.#pendingUsageOf(prefix);
        pendingUsage.keys += sign * keys;
        pendingUsage.bytes += sign * bytes;
        pendingUsage.puts += sign * puts;
      }
    };
    count(1);
    try {
      return await submit();
    } finally {
      count(-1);
    }
  }

  /** Why this would go beyond a limit; null where it does not, or where nobody knows yet what there is. */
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

function sharesOf(command: Command, usage: PrefixUsage): Share[] {
  const shares = new Map<CountedPrefix, Map<string, Put>>();
  for (const put of putsOf(command)) {
    const keyText = put.key.toString('latin1');
    const prefix = usage.prefixOf(keyText);
    if (prefix === null) continue;
    const puts = shares.get(prefix) ?? new Map<string, Put>();
    shares.set(prefix, puts);
    // Only one branch is carried out, and both may put the same key.
    const other = puts.get(keyText);
    if (other === undefined || valueBytes(other) < valueBytes(put)) puts.set(keyText, put);
  }
  return [...shares].map(([prefix, puts]) => ({ prefix, puts }));
}

/** A command whose puts are missing here passes all limits. So each kind that names keys has to be here. */
function putsOf(command: Command): readonly Put[] {
  if (!namesKeys(command)) return [];
  switch (command.kind) {
    case 'Put':
      return [command];
    case 'Txn':
      return [...command.success, ...command.failure].flatMap(putsOf);
    // What the followed cluster has taken must not be refused.
    case 'Replay':
    case 'DeleteRange':
    case 'Range':
      return [];
  }
}

/** @param replaced the versions that there are of these keys; null where that is not known: as if there were none */
function growthOf(prefix: CountedPrefix, puts: readonly Put[], replaced: readonly (Version | null)[] | null): Growth {
  let [keys, bytes] = [0, 0];
  for (const [n, put] of puts.entries()) {
    const version = replaced?.[n] ?? null;
    if (version === null) {
      keys += 1;
      bytes += put.key.length + valueBytes(put);
    } else if (put.value !== 'Keep') bytes += Math.max(0, put.value.length - version.valueBytes);
  }
  return { prefix, keys, bytes, puts: puts.length };
}

function valueBytes({ value }: Put): number {
  return value === 'Keep' ? 0 : value.length;
}

function full({ prefix }: PrefixLimit, used: string): RequestError {
  return new RequestError(
    'limit_reached',
    `'${textOfPrefix(prefix)}' has ${used}: delete keys, or raise the quota (in the RaftUser, or with quorate ` +
      'limit set)',
  );
}

function tooFast({ prefix, writesPerSecond }: PrefixLimit): RequestError {
  return new RequestError(
    'rate_limited',
    `'${textOfPrefix(prefix)}' is limited to ${writesPerSecond} writes per second: retry shortly, or raise the ` +
      'quota (in the RaftUser, or with quorate limit set)',
  );
}
