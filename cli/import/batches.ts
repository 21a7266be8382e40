/** Groups entries into batches, and queries the cluster about a batch. */

import type { ApiTxn } from '../../client/api/keys.ts';
import type { Client } from '../../client/client.ts';
import type { KeyValue } from '../../client/keys/key-value.ts';
import type { TxnResult } from '../../client/keys/transaction.ts';
import { getOf, queryInParts, stateOf } from '../key-sync/look-up.ts';
import { MAX_BYTES, MAX_OPERATIONS } from '../key-sync/steps.ts';
import type { Entry } from './entry.ts';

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
  const build = (part: readonly Entry[]) => ({ then: part.map(({ key }) => getOf({ key, revision })) });
  return (await queryBatch(client, batch, build)).map(stateOf);
}

/** Runs a transaction that changes nothing. @throws {EntryFailure} */
export function queryBatch(
  client: Client,
  batch: readonly Entry[],
  build: (part: readonly Entry[]) => ApiTxn,
): Promise<readonly TxnResult[]> {
  const failure = (entry: Entry, error: Error) => new EntryFailure(entry, error);
  return Array.fromAsync(queryInParts(client, batch, { build, failure }));
}
