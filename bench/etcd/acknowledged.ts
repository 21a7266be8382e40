/**
 * Verifies after each benchmark round that every member has every acknowledged write, even a member that was killed.
 */
import { until } from '../../test/harness/until.ts';
import type { Load } from './loads.ts';
import { type MemberProcess, type RunningCluster, withClient } from './member-process.ts';

const PAGE_KEYS = 10_000;

export class Acknowledged {
  readonly #keys = new Set<string>();
  #sequential = 0;

  /** @param failures the number of requests with an unknown outcome; etcd's `benchmark` tool does not say which ones */
  add(load: Load, failures: number): void {
    if (!load.fillsKeys) return;
    assertComparable(load, failures);
    this.#sequential = Math.max(this.#sequential, load.total);
  }

  addKeys(keys: readonly string[]): void {
    for (const key of keys) this.#keys.add(Buffer.from(key).toString('latin1'));
  }

  /** @throws Error if a key is missing */
  async check(cluster: RunningCluster): Promise<number> {
    const expected = new Set(this.#keys);
    for (let n = 0; n < this.#sequential; n++) expected.add(sequentialKey(n));
    for (const member of cluster.members) {
      const missing = new Set(expected);
      await until(`${member.endpoint} to catch up`, () => hasCaughtUp(member));
      await withClient(member, async ({ kv }) => {
        let key = Buffer.from([0]);
        for (let more = true; more;) {
          const page = await kv.range({ key, range_end: Buffer.from([0]), limit: PAGE_KEYS, keys_only: true });
          for (const { key: found } of page.kvs) missing.delete(found.toString('latin1'));
          more = page.more;
          if (more) key = Buffer.concat([page.kvs.at(-1)!.key, Buffer.from([0])]);
        }
      });
      if (missing.size > 0) {
        throw new Error(`${missing.size} of ${expected.size} acknowledged keys are missing at ${member.endpoint}`);
      }
    }
    return expected.size;
  }
}

export function assertComparable({ name, total }: Load, failures: number): void {
  if (failures > 0)
    throw new Error(`${failures} of ${total} requests failed in ${name}: the results are not comparable`);
}

/**
 * Checks whether the member has caught up. A linearizable read returns only after the member has applied all earlier
 * commits.
 */
async function hasCaughtUp(member: MemberProcess): Promise<true | null> {
  return withClient(member, ({ kv }) => kv.range({ key: Buffer.from([0]) })).then(
    () => true,
    () => null,
  );
}

/** The n-th key that `benchmark` writes: a zigzag varint in 8 bytes, as a latin1 string. */
export function sequentialKey(n: number): string {
  const key = Buffer.alloc(8);
  let rest = n * 2;
  for (let i = 0; ; i++) {
    key[i] = rest % 128;
    rest = Math.floor(rest / 128);
    if (rest === 0) return key.toString('latin1');
    key[i]! |= 128;
  }
}
