/** Reads many single keys with few requests. */
import type { ApiTxn } from '../../client/api/keys.ts';
import { jsonField } from '../../client/bytes.ts';
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import type { KeyValue } from '../../client/keys/key-value.ts';
import type { TxnResult } from '../../client/keys/transaction.ts';
import { MAX_OPERATIONS } from './steps.ts';

/** Revision 0 is the newest. */
export type Read = { readonly key: Uint8Array; readonly revision: number };

export type Query<T> = {
  /** Builds a transaction that changes nothing. */
  readonly build: (part: readonly T[]) => ApiTxn;
  /** Converts the error at which the query stops. */
  readonly failure?: (item: T, error: QuorateError) => Error;
};

/** Yields each item with the results of its reads, in order. A result is null where the key does not exist. */
export async function* lookUp<T>(
  client: Client,
  items: AsyncIterable<T> | Iterable<T>,
  readsOf: (item: T) => readonly Read[],
): AsyncGenerator<readonly [T, readonly (KeyValue | null)[]]> {
  const flush = async function* (batch: readonly T[]) {
    const results = readEach(client, batch.flatMap(readsOf));
    for (const item of batch) {
      const states = [];
      for (const _ of readsOf(item)) states.push((await results.next()).value ?? null);
      yield [item, states] as const;
    }
  };
  const batch: T[] = [];
  let readCount = 0;
  for await (const item of items) {
    const count = Math.max(1, readsOf(item).length);
    if (readCount + count > MAX_OPERATIONS) {
      yield* flush(batch.splice(0));
      readCount = 0;
    }
    batch.push(item);
    readCount += count;
  }
  yield* flush(batch);
}

/** Yields the result of each read, in order. */
export async function* readEach(client: Client, reads: readonly Read[]): AsyncGenerator<KeyValue | null, void, void> {
  for (let start = 0; start < reads.length; start += MAX_OPERATIONS) {
    const some = reads.slice(start, start + MAX_OPERATIONS);
    for await (const result of queryInParts(client, some, { build: (part) => ({ then: part.map(getOf) }) }))
      yield stateOf(result);
  }
}

export function getOf({ key, revision }: Read) {
  return { get: { ...jsonField('key', key), ...(revision > 0 && { revision }) } };
}

export function stateOf(result: TxnResult): KeyValue | null {
  return result.kind === 'get' ? (result.get.items[0] ?? null) : null;
}

/** If the members reject the transaction, runs it in halves, which either fit their limits or lead to the item at fault. */
export async function* queryInParts<T>(
  client: Client,
  items: readonly T[],
  query: Query<T>,
): AsyncGenerator<TxnResult, void, void> {
  if (items.length === 0) return;
  try {
    yield* (await client.txn(query.build(items))).results;
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    const mayHalfPass =
      error.code === 'invalid_request' || error.code === 'too_large' || error.code === 'permission_denied';
    if (items.length === 1 || !mayHalfPass) throw query.failure?.(items[0]!, error) ?? error;
    const half = Math.ceil(items.length / 2);
    yield* queryInParts(client, items.slice(0, half), query);
    yield* queryInParts(client, items.slice(half), query);
  }
}
