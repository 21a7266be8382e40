/** Converts a watch create request to the store's watch options, or returns why it is invalid. */
import type { WatchAccount } from '../../../admission/watch-account.ts';
import { isEmpty } from '../../../store/keys/index.ts';
import type { WatchOptions } from '../../../store/types.ts';
import { NODELETE, NOPUT, type WatchCreateRequest } from '../../proto/watch-codec.ts';

const FIRST_KEY = Buffer.from([0]);

export type Refused = { readonly refused: 'EmptyRange' | 'Compacted' };

export function toWatchOptions(request: WatchCreateRequest, account: WatchAccount): WatchOptions | Refused {
  const key = request.key.length === 0 ? FIRST_KEY : copyOf(request.key);
  const rangeEnd = request.rangeEnd.length === 0 ? null : copyOf(request.rangeEnd);
  const keys = { key, rangeEnd };
  if (request.startRevision < 0) return { refused: 'Compacted' };
  if (isEmpty(keys)) return { refused: 'EmptyRange' };
  return {
    key,
    rangeEnd,
    account,
    mergesRevisions: true,
    startRevision: Math.min(request.startRevision, Number.MAX_SAFE_INTEGER),
    returnPrevious: request.prevKv,
    skipPuts: request.filters.includes(NOPUT),
    skipDeletes: request.filters.includes(NODELETE),
  };
}

/** A view would pin the whole network buffer for as long as the watch lasts. */
function copyOf(key: Buffer): Buffer {
  return Buffer.alloc(key.length, key);
}
