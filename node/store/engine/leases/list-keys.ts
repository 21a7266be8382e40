/** Lists the keys attached to leases, for clients. Entries use attached-keys.ts. */

import type { EncodeKeys, Sized } from '../../commands/types.ts';
import type { LeaseId } from '../../keys/types.ts';
import type { KeyRange } from '../engine.ts';
import { attachmentRange, keyOfAttachment } from '../layout/row-keys.ts';
import type { StoreView } from '../store-view.ts';

const PAGE = { pageRows: 1000, pageBytes: 256 << 10, keysOnly: true };
const FEW_KEYS = 16;

/** All keys of a lease in order, or only its first and last key. */
export type KnownKeys = { readonly keys: readonly Buffer[]; readonly isComplete: boolean };

/** Encodes the keys in this part of the lease-to-key index, page by page. */
export async function attachedKeyPages<Page extends Sized>(
  { reader, tombstones }: StoreView,
  rows: KeyRange,
  encode: EncodeKeys<Page>,
): Promise<Page[]> {
  const pages: Page[] = [];
  for await (const found of reader.pages(rows, PAGE)) {
    const page = encode(found.map(({ key }) => keyOfAttachment(key)).filter((key) => !tombstones.keys.includes(key)));
    reader.retain?.(page.length);
    pages.push(page);
  }
  return pages;
}

/** The keys of one lease, unless it has more than a few. */
export async function fewAttachedKeys({ reader, tombstones }: StoreView, id: LeaseId): Promise<KnownKeys> {
  const rows = attachmentRange(id);
  const found = await reader.scan(rows, { limit: FEW_KEYS + 1, keysOnly: true });
  if (found.length > FEW_KEYS) {
    const [last] = await reader.scan(rows, { limit: 1, keysOnly: true, reverse: true });
    return { keys: [found[0]!, last!].map(({ key }) => keyOfAttachment(key)), isComplete: false };
  }
  const keys = found.map(({ key }) => keyOfAttachment(key)).filter((key) => !tombstones.keys.includes(key));
  return { keys, isComplete: true };
}
