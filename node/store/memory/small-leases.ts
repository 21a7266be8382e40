/**
 * The keys of small leases, so that ending one needs no scan. A scan would first wait for the write buffer.
 *
 * This cache decides which keys an entry deletes, so a missing key would make members diverge silently. It therefore
 * has all keys of a lease, or omits the lease. A lease has no keys at its grant, and enters the cache only then: nothing
 * is filled from a read, which could race with a batch. Every later change reaches the cache through `LeaseChanges`,
 * except for unlisted changes (engine/large-deletes/unlisted-changes.ts), which empty it.
 */
import type { AppliedBatch } from '../engine/applied-batch.ts';
import type { LeaseChanges } from '../engine/leases/lease-changes.ts';
import type { Thresholds } from '../engine/thresholds.ts';
import type { LeaseId } from '../keys/types.ts';

/** The approximate memory overhead of each lease and of each key. */
const LEASE_OVERHEAD_BYTES = 200;
const KEY_OVERHEAD_BYTES = 32;

export class SmallLeases {
  readonly #limits: Thresholds['smallLeases'];
  /** The sorted keys of each lease, as latin1 strings. The oldest lease is first. */
  readonly #keyTexts = new Map<LeaseId, readonly string[]>();
  #sizeBytes = 0;

  constructor(limits: Thresholds['smallLeases']) {
    this.#limits = limits;
  }

  /** The sorted keys of a lease in the applied state, or null if the engine must be read. */
  keysOf(id: LeaseId): readonly string[] | null {
    return this.#keyTexts.get(id) ?? null;
  }

  /** Like `keysOf`, but after the changes of a batch, which must have no unlisted changes. */
  keysAfter(changes: LeaseChanges, id: LeaseId): readonly string[] | null {
    return this.#limits.maxBytes === 0 ? null : changes.keysOf(id, this.keysOf(id));
  }

  applied({ leases, unlisted }: AppliedBatch): void {
    if (unlisted !== null) {
      this.#keyTexts.clear();
      this.#sizeBytes = 0;
      return;
    }
    for (const id of leases.changedIds) {
      const keyTexts = leases.get(id) === null ? null : this.keysAfter(leases, id);
      if (keyTexts !== null && this.#isSmall(keyTexts)) this.#set(id, keyTexts);
      else this.#delete(id);
    }
    if (this.#sizeBytes > this.#limits.maxBytes) this.#evictOldest();
  }

  #isSmall(keyTexts: readonly string[]): boolean {
    const { maxKeys, maxKeyBytes } = this.#limits;
    return keyTexts.length <= maxKeys && keyTexts.every(({ length }) => length <= maxKeyBytes);
  }

  #set(id: LeaseId, keyTexts: readonly string[]): void {
    this.#sizeBytes += sizeOf(keyTexts) - sizeOf(this.keysOf(id));
    this.#keyTexts.set(id, keyTexts);
  }

  #delete(id: LeaseId): void {
    this.#sizeBytes -= sizeOf(this.keysOf(id));
    this.#keyTexts.delete(id);
  }

  #evictOldest(): void {
    for (const id of this.#keyTexts.keys()) {
      this.#delete(id);
      if (this.#sizeBytes <= this.#limits.maxBytes) return;
    }
  }
}

function sizeOf(keyTexts: readonly string[] | null): number {
  return keyTexts?.reduce((bytes, { length }) => bytes + KEY_OVERHEAD_BYTES + length, LEASE_OVERHEAD_BYTES) ?? 0;
}
