/** Reads keys and ranges. */
import type { ApiRangeResponse } from '../api/keys.ts';
import { setParameter } from '../bytes.ts';
import type { Caller } from '../calls/caller.ts';
import { read } from '../calls/requests.ts';
import { type RangeOptions, rangeOptions } from '../options.ts';
import { type RangePage, rangePage } from './transaction.ts';

export async function* readPages(caller: Caller, options: RangeOptions): AsyncGenerator<RangePage, void, void> {
  const query = rangeQuery(options);
  for (let pageOptions = options; ; ) {
    const reply = await read<ApiRangeResponse>(caller, '/v1/kv', query, pageOptions, rangeOptions);
    yield rangePage(reply);
    if (!reply.more || reply.cursor === undefined) return;
    query.set('cursor', reply.cursor);
    // The cursor carries the revision of the first page, so the parameter is not sent again.
    query.delete('revision');
    pageOptions = { ...options, revision: undefined };
  }
}

export function rangeQuery(options: RangeOptions): URLSearchParams {
  const query = new URLSearchParams();
  if (options.prefix !== undefined) setParameter(query, 'prefix', options.prefix);
  if (options.from !== undefined) setParameter(query, 'from', options.from);
  if (options.to !== undefined) setParameter(query, 'to', options.to);
  if (options.limit !== undefined) query.set('limit', String(options.limit));
  if (options.keysOnly === true) query.set('keys_only', 'true');
  return query;
}
