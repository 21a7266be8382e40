/** Finds the quota on the write rate that a rewind or an import has to respect. */
import type { Bytes } from '../../client/bytes.ts';
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';

/**
 * The lowest `writes_per_second` among the quotas that cover the keys. Null if no quota applies, or if the quotas
 * cannot be listed, for example because the user is not an administrator.
 */
export async function writeRateOf(client: Client, key: Bytes, isPrefix: boolean): Promise<number | null> {
  const quotas = await client.limits().catch((error: unknown) => {
    if (error instanceof QuorateError && error.code !== 'unreachable') return [];
    throw error;
  });
  const wanted = Buffer.from(key).toString('latin1');
  const rates = quotas.flatMap(({ prefix, prefix_base64 = '', writes_per_second }) => {
    const limited = (prefix === undefined ? Buffer.from(prefix_base64, 'base64') : Buffer.from(prefix)).toString(
      'latin1',
    );
    const overlaps = wanted.startsWith(limited) || (isPrefix && limited.startsWith(wanted));
    return overlaps && writes_per_second !== undefined ? [writes_per_second] : [];
  });
  return rates.length === 0 ? null : Math.min(...rates);
}
