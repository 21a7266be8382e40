/** Groups entries into batches, and reads the keys that they would replace. */
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import type { KeyValue } from '../../client/key-value.ts';
import { isTransientError } from '../../client/retry.ts';
import { operation } from '../../client/transaction.ts';
import { MAX_BYTES, MAX_OPERATIONS } from '../rewind/steps.ts';
import type { Entry } from './entries.ts';

const READ_ATTEMPTS = 3;

/** A key that repeats starts a new batch, because a transaction cannot write a key twice. */
export async function* batchesOf(entries: AsyncIterable<Entry>): AsyncGenerator<Entry[]> {
  const batch = new Map<string, Entry>();
  let batchBytes = 0;
  for await (const entry of entries) {
    const name = entry.key.toString('latin1');
    if (batch.size === MAX_OPERATIONS || batchBytes >= MAX_BYTES || batch.has(name)) {
      yield [...batch.values()];
      batch.clear();
      batchBytes = 0;
    }
    batch.set(name, entry);
    batchBytes += entry.key.length + entry.value.length;
  }
  if (batch.size > 0) yield [...batch.values()];
}

/** Reads the keys in one transaction if the members' limits allow it, and otherwise in halves. */
export async function existingOf(client: Client, batch: readonly Entry[], attempt = 1): Promise<(KeyValue | null)[]> {
  try {
    // Without an idempotency key, the read needs no log entry. The client then does not retry a lost response.
    const { results } = await client.txn(
      { then: batch.map(({ key }) => operation.get(key)) },
      { idempotencyKey: null },
    );
    return results.map((result) => (result.kind === 'get' ? (result.get.items[0] ?? null) : null));
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    if (isTransientError(error) && attempt < READ_ATTEMPTS) return existingOf(client, batch, attempt + 1);
    if (batch.length === 1 || (error.code !== 'invalid_request' && error.code !== 'too_large')) throw error;
    const half = Math.ceil(batch.length / 2);
    return [...(await existingOf(client, batch.slice(0, half))), ...(await existingOf(client, batch.slice(half)))];
  }
}
