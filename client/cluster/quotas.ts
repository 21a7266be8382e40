/** The requests for per-prefix quotas. */

import type { ApiLimitedPrefix, ApiLimitedPrefixes, ApiLimitResponse, ApiPrefixLimits } from '../api/quotas.ts';
import { type Bytes, setParameter } from '../bytes.ts';
import type { Caller, CallOptions } from '../calls/caller.ts';
import { read, write } from '../calls/requests.ts';
import type { WriteOptions } from '../options.ts';

export async function list(caller: Caller, options: CallOptions): Promise<ApiLimitedPrefix[]> {
  const more = { expects: 'limits', needsPrimary: false } as const;
  return (await read<ApiLimitedPrefixes>(caller, '/v1/limits', new URLSearchParams(), options, more)).limits;
}

export async function set(
  caller: Caller,
  prefix: Bytes,
  limits: ApiPrefixLimits,
  options: WriteOptions,
): Promise<void> {
  const query = new URLSearchParams();
  setParameter(query, 'prefix', prefix);
  await write(caller, { method: 'PUT', path: '/v1/limits', query, body: limits, expects: 'had_limit' }, options);
}

export async function remove(caller: Caller, prefix: Bytes, options: WriteOptions): Promise<boolean> {
  const query = new URLSearchParams();
  setParameter(query, 'prefix', prefix);
  const request = { method: 'DELETE', path: '/v1/limits', query, expects: 'had_limit' } as const;
  return (await write<ApiLimitResponse>(caller, request, options)).had_limit;
}
