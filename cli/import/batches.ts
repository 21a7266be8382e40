/** Groups entries into batches, and queries the cluster about a batch. */

import type { ApiTxn } from '../../client/api/keys.ts';
import { jsonField } from '../../client/bytes.ts';
import { isTransientError } from '../../client/calls/retry.ts';
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import type { KeyValue } from '../../client/keys/key-value.ts';
import type { TxnResult } from '../../client/keys/transaction.ts';
import { MAX_BYTES, MAX_OPERATIONS } from '../key-sync/steps.ts';
import type { Entry } from './entry.ts';

const ATTEMPTS = 3;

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

/** A failure, and the entry at which the import stopped. */
export class EntryFailure extends Error {
  readonly entry: Entry;

  constructor(entry: Entry, cause: unknown) {
    super(`cannot import the entry on ${entry.position}`, { cause });
    this.entry = entry;
  }
}

/** @param revision 0 for the newest @throws {EntryFailure} */
export async function readExisting(
  client: Client,
  batch: readonly Entry[],
  revision = 0,
): Promise<(KeyValue | null)[]> {
  const get = ({ key }: Entry) => ({ get: { ...jsonField('key', key), ...(revision > 0 && { revision }) } });
  const results = await queryBatch(client, batch, (part) => ({ then: part.map(get) }));
  return results.map((result) => (result.kind === 'get' ? (result.get.items[0] ?? null) : null));
}

/**
 * Runs a transaction that changes nothing. If the members reject it, runs it in halves, which either fit into their
 * limits or lead to the entry at fault.
 * @throws {EntryFailure}
 */
export async function queryBatch(
  client: Client,
  batch: readonly Entry[],
  build: (part: readonly Entry[]) => ApiTxn,
  attempt = 1,
): Promise<readonly TxnResult[]> {
  try {
    // Without an idempotency key, a read needs no log entry. The client then does not retry a lost response.
    return (await client.txn(build(batch), { idempotencyKey: null })).results;
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    if (isTransientError(error) && attempt < ATTEMPTS) return queryBatch(client, batch, build, attempt + 1);
    const mayHalfPass =
      error.code === 'invalid_request' || error.code === 'too_large' || error.code === 'permission_denied';
    if (batch.length === 1 || !mayHalfPass) throw new EntryFailure(batch[0]!, error);
    const half = Math.ceil(batch.length / 2);
    const first = await queryBatch(client, batch.slice(0, half), build);
    return [...first, ...(await queryBatch(client, batch.slice(half), build))];
  }
}
