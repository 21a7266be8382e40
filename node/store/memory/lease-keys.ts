/**
 * Caches the keys attached to leases. With authentication enabled, every keep-alive checks the user's permission
 * for these keys. They rarely change, and reading them from the engine would cost more than the renewal itself.
 */
import type { KnownKeys } from '../engine/leases/list-keys.ts';
import type { LeaseId } from '../keys/types.ts';

const MAX_REMEMBERED_BYTES = 16 << 20;
/** Above this size, only a lease's first and last key are cached. */
const MAX_LEASE_BYTES = 4096;
/** The approximate memory overhead of each lease and of each key. */
const OVERHEAD_BYTES = 256;

type Remembered = { readonly keys: Promise<KnownKeys>; bytes: number };

export class LeaseKeys {
  readonly #read: (id: LeaseId) => Promise<KnownKeys>;
  /** The cached leases, oldest first. */
  readonly #remembered = new Map<LeaseId, Remembered>();
  #bytes = 0;

  /** @param read a function that reads the keys attached to a lease, as of the call or slightly later */
  constructor(read: (id: LeaseId) => Promise<KnownKeys>) {
    this.#read = read;
  }

  of(id: LeaseId): Promise<KnownKeys> {
    const known = this.#remembered.get(id);
    if (known !== undefined) return known.keys;
    // Cache the promise before it resolves, so that a concurrent change finds and invalidates it.
    const remembered: Remembered = { keys: this.#read(id).then(cacheable), bytes: OVERHEAD_BYTES };
    this.#remembered.set(id, remembered);
    this.#bytes += remembered.bytes;
    remembered.keys.then(
      ({ keys }) => this.#weigh(id, remembered, keys),
      () => this.#forget(id, remembered),
    );
    return remembered.keys;
  }

  /** Invalidates leases whose keys changed. Call when the change becomes visible to readers. */
  changed(ids: Iterable<LeaseId>): void {
    for (const id of ids) {
      const remembered = this.#remembered.get(id);
      if (remembered !== undefined) this.#forget(id, remembered);
    }
  }

  #weigh(id: LeaseId, remembered: Remembered, keys: readonly Buffer[]): void {
    if (this.#remembered.get(id) !== remembered) return;
    const keyBytes = bytesOf(keys);
    remembered.bytes += keyBytes;
    this.#bytes += keyBytes;
    for (const [oldest, one] of this.#remembered) {
      if (this.#bytes <= MAX_REMEMBERED_BYTES) return;
      this.#forget(oldest, one);
    }
  }

  #forget(id: LeaseId, remembered: Remembered): void {
    if (this.#remembered.get(id) !== remembered) return;
    this.#remembered.delete(id);
    this.#bytes -= remembered.bytes;
  }
}

function cacheable(known: KnownKeys): KnownKeys {
  const { keys } = known;
  return bytesOf(keys) <= MAX_LEASE_BYTES ? known : { keys: [keys[0]!, keys.at(-1)!], isComplete: false };
}

function bytesOf(keys: readonly Buffer[]): number {
  return keys.reduce((bytes, key) => bytes + key.length + OVERHEAD_BYTES, 0);
}
