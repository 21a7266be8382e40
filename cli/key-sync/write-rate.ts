/** Finds the quota on the write rate that an import, a rewind or a revert has to respect. */
import type { Bytes } from '../../client/bytes.ts';
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';

/** Returns the lowest `writes_per_second` among the quotas that cover any of the keys, or null if none applies. */
export type WriteRateOf = (keys: readonly Bytes[], isPrefix?: boolean) => number | null;

/** No quota applies if the quotas cannot be listed, for example because the user is not an administrator. */
export async function readWriteRates(client: Client): Promise<WriteRateOf> {
  const quotas = await client.limits().catch((error: unknown) => {
    if (error instanceof QuorateError && error.code !== 'unreachable') return [];
    throw error;
  });
  return (keys, isPrefix = false) => {
    const wanted = keys.map((key) => Buffer.from(key).toString('latin1'));
    const rates = quotas.flatMap(({ prefix, prefix_base64 = '', writes_per_second }) => {
      if (writes_per_second === undefined) return [];
      const limited = Buffer.from(prefix ?? prefix_base64, prefix === undefined ? 'base64' : 'utf8').toString('latin1');
      const overlaps = wanted.some((key) => key.startsWith(limited) || (isPrefix && limited.startsWith(key)));
      return overlaps ? [writes_per_second] : [];
    });
    return rates.length === 0 ? null : Math.min(...rates);
  };
}
