/** Leases and their attached keys, including the changes of the batch in progress. */

import { invariant } from '../../commands/errors.ts';
import type { Lease } from '../../commands/types.ts';
import type { KeyRanges } from '../../keys/key-ranges.ts';
import type { LeaseId } from '../../keys/types.ts';
import type { EngineOperation, RowScanner } from '../engine.ts';
import { attachmentKey, leaseKey } from '../layout/row-keys.ts';
import { encodeLease } from '../layout/row-values.ts';
import { attachedKeyGroups, type FirstKeys } from './attached-keys.ts';

const EMPTY = Buffer.alloc(0);

type Attachment = { readonly key: Buffer; isAttached: boolean };

export class LeaseChanges {
  readonly #base: ReadonlyMap<LeaseId, Lease>;
  readonly #changed = new Map<LeaseId, Lease | null>();
  readonly #attachments = new Map<LeaseId, Map<string, Attachment>>();
  /** The leases that this batch has granted. They had no keys at that point, even if their ID is reused. */
  readonly #granted = new Set<LeaseId>();
  count: number;

  constructor(base: ReadonlyMap<LeaseId, Lease>) {
    this.#base = base;
    this.count = base.size;
  }

  get(id: LeaseId): Lease | null {
    const changed = this.#changed.get(id);
    return changed === undefined ? (this.#base.get(id) ?? null) : changed;
  }

  set(lease: Lease): void {
    if (this.get(lease.id) === null) {
      this.count += 1;
      this.#granted.add(lease.id);
    }
    this.#changed.set(lease.id, lease);
  }

  /** Removes a lease. Its keys must already be deleted. */
  remove(id: LeaseId): void {
    invariant(this.get(id) !== null, 'only an existing lease can be removed');
    this.#changed.set(id, null);
    this.count -= 1;
  }

  /** Resets every lease to its full TTL. */
  renewAll(): void {
    for (const id of new Set([...this.#base.keys(), ...this.#changed.keys()])) {
      const lease = this.get(id);
      if (lease !== null && lease.remainingSeconds < lease.ttlSeconds) {
        this.set({ ...lease, remainingSeconds: lease.ttlSeconds });
      }
    }
  }

  attach(id: LeaseId, keyText: string, key: Buffer): void {
    this.#setAttachment(id, keyText, key, true);
  }

  detach(id: LeaseId, keyText: string, key: Buffer): void {
    this.#setAttachment(id, keyText, key, false);
  }

  /** The keys of these leases and `added`, as latin1 strings, in order and in groups. The caller may delete each group. */
  keyGroupsOf(
    scanner: RowScanner,
    firstKeys: FirstKeys,
    added: readonly string[],
    groupKeys: number,
    tombstoned: KeyRanges,
  ): AsyncIterable<string[]> {
    const keyTexts = [...added];
    for (const id of firstKeys.keys()) {
      for (const [keyText, { isAttached }] of this.#attachments.get(id) ?? []) if (isAttached) keyTexts.push(keyText);
    }
    const isChanged = (id: LeaseId, keyText: string): boolean => this.#attachments.get(id)?.has(keyText) ?? false;
    return attachedKeyGroups(scanner, firstKeys, keyTexts.sort(), isChanged, groupKeys, tombstoned);
  }

  /**
   * The sorted keys of a lease as latin1 strings, or null if they are unknown. Ignores unlisted changes.
   *
   * @param before the lease's keys before the batch, or null if they are unknown
   */
  keysOf(id: LeaseId, before: readonly string[] | null): readonly string[] | null {
    const known = this.#granted.has(id) ? [] : before;
    const attachments = this.#attachments.get(id);
    if (known === null || attachments === undefined) return known;
    const keyTexts = known.filter((keyText) => !attachments.has(keyText));
    for (const [keyText, { isAttached }] of attachments) if (isAttached) keyTexts.push(keyText);
    // Unlike the array that has grown, the copy has no spare capacity for a cache to retain.
    return keyTexts.toSorted();
  }

  /** The leases that this batch has granted, changed or removed, or whose set of keys it has changed. */
  get changedIds(): ReadonlySet<LeaseId> {
    return new Set([...this.#changed.keys(), ...this.#attachments.keys()]);
  }

  hasChangedKeys(id: LeaseId): boolean {
    return this.#attachments.has(id);
  }

  /** The leases whose set of keys changed in this batch. */
  get withChangedKeys(): Iterable<LeaseId> {
    return this.#attachments.keys();
  }

  addOperations(operations: EngineOperation[]): void {
    for (const [id, attachments] of this.#attachments) {
      for (const { key, isAttached } of attachments.values()) {
        const row = attachmentKey(id, key);
        operations.push(isAttached ? { kind: 'Put', key: row, value: EMPTY } : { kind: 'Delete', key: row });
      }
    }
    for (const [id, lease] of this.#changed) {
      if (lease === null) operations.push({ kind: 'Delete', key: leaseKey(id) });
      else operations.push({ kind: 'Put', key: leaseKey(id), value: encodeLease(lease) });
    }
  }

  /** Applies the changes to the lease table once they are written. */
  commitTo(table: Map<LeaseId, Lease>): void {
    for (const [id, lease] of this.#changed) {
      if (lease === null) table.delete(id);
      else table.set(id, lease);
    }
  }

  #setAttachment(id: LeaseId, keyText: string, key: Buffer, isAttached: boolean): void {
    let attachments = this.#attachments.get(id);
    if (attachments === undefined) {
      attachments = new Map();
      this.#attachments.set(id, attachments);
    }
    const attachment = attachments.get(keyText);
    if (attachment === undefined) attachments.set(keyText, { key, isAttached });
    else attachment.isAttached = isAttached;
  }
}
