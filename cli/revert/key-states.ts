/**
 * Reads the states of sorted keys. A range is several times cheaper per key than single reads, but it also returns the
 * keys in between, which can be many or large. Single reads serve every key that a range does not.
 */
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import type { KeyValue } from '../../client/keys/key-value.ts';
import { rangeOfKey } from '../../client/keys/reads.ts';
import { type Read, readEach } from '../key-sync/look-up.ts';

/** Fewer keys are not worth the request that counts their range. */
const MIN_RANGE_KEYS = 64;
/** The bounds of a range are part of its URL. */
const MAX_BOUND_BYTES = 1024;
/** Receiving an item costs about as much as this many bytes of its value. */
const ITEM_BYTES = 1024;
/** A range is dense if it has at most this many keys for each wanted one. */
const MAX_KEYS_PER_READ = 2;

export class KeyStates {
  readonly #client: Client;
  /** The cost of the other keys that ranges have returned, in bytes. Each single read pays off one item. */
  #wastedBytes = 0;
  #hasRangeFailed = false;

  constructor(client: Client) {
    this.#client = client;
  }

  /** Yields the result of each read, or null where the key does not exist. The keys must be distinct and sorted. */
  async *read(reads: readonly Read[]): AsyncGenerator<KeyValue | null, void, void> {
    let doneCount = 0;
    try {
      if (await this.#isDense(reads)) {
        for await (const states of this.#readRange(reads)) {
          doneCount += states.length;
          yield* states;
        }
      }
    } catch (error) {
      // The user may lack a permission for the keys in between, or the range may have too much history to read in time.
      // Any other cause also fails the single reads.
      if (!(error instanceof QuorateError)) throw error;
      this.#hasRangeFailed = true;
    }
    this.#wastedBytes = Math.max(0, this.#wastedBytes - (reads.length - doneCount) * ITEM_BYTES);
    yield* readEach(this.#client, reads.slice(doneCount));
  }

  async #isDense(reads: readonly Read[]): Promise<boolean> {
    if (reads.length < MIN_RANGE_KEYS || this.#hasRangeFailed || this.#wastedBytes > 0) return false;
    const [first, last] = [reads[0]!, reads.at(-1)!];
    if (Math.max(first.key.length, last.key.length) > MAX_BOUND_BYTES) return false;
    if (reads.some(({ revision }) => revision !== first.revision)) return false;
    // Only the present is cheap to count. A read of the past must also pass the keys that were created since.
    return (await this.#client.count(spanOf(reads))) <= MAX_KEYS_PER_READ * reads.length;
  }

  /** Yields the results of the first reads, page by page. It stops once the other keys have cost more than the wanted. */
  async *#readRange(reads: readonly Read[]): AsyncGenerator<(KeyValue | null)[]> {
    const options = { ...spanOf(reads), revision: reads[0]!.revision, count: false } as const;
    let next = 0;
    let balanceBytes = 0;
    for await (const { items, more } of this.#client.pages(options)) {
      const states: (KeyValue | null)[] = [];
      for (const item of items) {
        const key = item.keyBytes;
        for (; Buffer.compare(reads[next]!.key, key) < 0; next++) states.push(null);
        if (Buffer.compare(reads[next]!.key, key) === 0) {
          states.push(item);
          next++;
        } else {
          balanceBytes -= ITEM_BYTES + key.length + item.value.length;
        }
      }
      if (!more) for (; next < reads.length; next++) states.push(null);
      balanceBytes += states.length * MAX_KEYS_PER_READ * ITEM_BYTES;
      if (balanceBytes < 0) this.#wastedBytes -= balanceBytes;
      yield states;
      if (balanceBytes < 0) return;
    }
  }
}

function spanOf(reads: readonly Read[]): ReturnType<typeof rangeOfKey> {
  return { from: reads[0]!.key, to: rangeOfKey(reads.at(-1)!.key).to };
}
