/** Predicts for a dry run where a quota or a full store would stop the import. */

import { isTransientError } from '../../client/calls/retry.ts';
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { printable } from '../terminal/printable.ts';
import { EntryFailure } from './batches.ts';
import type { Warn } from './entry.ts';
import type { Prediction } from './outcome.ts';

/** @returns a function that counts one write, and returns a failure if there is no space for it */
export async function forecastSpace(client: Client, warn: Warn): Promise<(write: Prediction) => EntryFailure | null> {
  const skip = (subject: string) => (error: unknown) => {
    if (!(error instanceof QuorateError) || isTransientError(error)) throw error;
    warn(`the dry run cannot check ${subject}: ${error.message}`);
    return null;
  };
  const status = await client.status().catch(skip('free space'));
  const quotas = ((await client.limits().catch(skip('quotas'))) ?? []).map((limit) => ({
    limit,
    prefix: limit.prefix === undefined ? Buffer.from(limit.prefix_base64!, 'base64') : Buffer.from(limit.prefix),
    used: { keys: 0, bytes: 0, ...limit.usage },
  }));
  return ({ entry, outcome, addedBytes }) => {
    const failure = (why: string) => new EntryFailure(entry, new UserError(why));
    if (status?.no_space) return failure('the cluster is out of space and rejects writes: see quorate status');
    const quota = quotas.find(({ prefix }) => entry.key.subarray(0, prefix.length).equals(prefix));
    if (quota === undefined) return null;
    const added = { keys: outcome === 'created' ? 1 : 0, bytes: addedBytes };
    for (const unit of ['keys', 'bytes'] as const) {
      const most = quota.limit[unit];
      quota.used[unit] += added[unit];
      if (most !== undefined && added[unit] > 0 && quota.used[unit] > most)
        return failure(
          `'${printable(quota.prefix)}' would exceed its quota of ${most} ${unit}: delete keys, or raise the quota`,
        );
    }
    return null;
  };
}
