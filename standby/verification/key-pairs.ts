/** Reads the keys of the standby and of the source side by side, one page at a time. */
import type { KeyValue as StandbyKey } from '../../client/keys/key-value.ts';
import { keyAfter } from '../../node/store/keys/index.ts';
import type { KeyValue } from '../../node/store/types.ts';
import type { Standby } from '../clusters/cluster.ts';
import type { SourceConnection } from '../clusters/source.ts';

/** The same key on the standby and on the source. */
export type KeyPair = { readonly key: Buffer; readonly standby: StandbyKey | null; readonly source: KeyValue | null };

export type KeyPairOptions = {
  readonly standbyRevision: number;
  readonly sourceRevision: number;
  readonly withValues: boolean;
};

const ZERO = Buffer.from([0]);
/** The target size of a page. The first page is short because the size of the values is unknown. */
const PAGE_BYTES = 4 << 20;
const FIRST_PAGE_KEYS = 16;
const MAX_PAGE_KEYS = 5_000;

/**
 * Yields the keys of both clusters in pairs. It reads a page from the standby, and then only the same key range from
 * the source. Open-ended ranges would take quadratic time, because etcd scans all keys in a range regardless of the
 * limit. etcd also blocks writes during that scan.
 *
 * The standby limits its pages by size. Reading its values too therefore limits the source's response for that range,
 * even where large values follow small ones.
 *
 * @throws SourceCompacted
 */
export async function* keyPairs(
  standby: Pick<Standby, 'pages'>,
  source: Pick<SourceConnection, 'range'>,
  { standbyRevision, sourceRevision: revision, withValues }: KeyPairOptions,
): AsyncGenerator<readonly KeyPair[], void, undefined> {
  let from: Buffer = ZERO;
  let limit = FIRST_PAGE_KEYS;
  for await (const page of standby.pages({ keysOnly: !withValues, revision: standbyRevision, count: false })) {
    if (page.more && page.items.length === 0) continue;
    const to = page.more ? keyAfter(page.items.at(-1)!.keyBytes) : null;
    const unmatched = new Map(page.items.map((item) => [Buffer.from(item.keyBytes).toString('latin1'), item]));
    const pairOf = (item: KeyValue): KeyPair => {
      const keyText = item.key.toString('latin1');
      const match = unmatched.get(keyText) ?? null;
      unmatched.delete(keyText);
      return { key: item.key, standby: match, source: item };
    };
    for (;;) {
      const { items, hasMore } = await source.range({ from, to, revision, limit, keysOnly: !withValues });
      yield items.map(pairOf);
      if (!hasMore) break;
      from = keyAfter(items.at(-1)!.key);
      limit = nextLimit(limit, items);
    }
    yield [...unmatched.values()].map((item) => ({ key: Buffer.from(item.keyBytes), standby: item, source: null }));
    if (to !== null) from = to;
  }
}

function nextLimit(limit: number, items: readonly KeyValue[]): number {
  const bytes = items.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  return Math.max(1, Math.min(MAX_PAGE_KEYS, 4 * limit, Math.floor((PAGE_BYTES / bytes) * items.length)));
}

export function quoted(key: Buffer): string {
  return JSON.stringify(key.toString());
}
