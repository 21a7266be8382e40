/**
 * Distinguishes a holder that deletes its own lock key, which is a release, from a loss. A deletion that still found
 * the key proves that the lock was held until then, unless a put may have recreated the key.
 */

import type { ApiKeys, ApiTxn, ApiTxnResponse } from '../api/keys.ts';
import { fromJsonField, toText } from '../bytes.ts';

type Write = 'Put' | 'Delete';

const deletionsByClient = new WeakMap<object, OwnDeletions>();

export function getOwnDeletions(client: object): OwnDeletions {
  if (!deletionsByClient.has(client)) deletionsByClient.set(client, new OwnDeletions());
  return deletionsByClient.get(client)!;
}

class OwnDeletions {
  /** Once a key was put, it stays at `Put`. */
  readonly #writesByKey = new Map<string, Write | null>();

  track(key: string): void {
    this.#writesByKey.set(key, null);
  }

  forget(key: string): void {
    this.#writesByKey.delete(key);
  }

  has(key: string): boolean {
    return this.#writesByKey.get(key) === 'Delete';
  }

  note(key: string, write: Write): void {
    const previous = this.#writesByKey.get(key);
    if (previous !== undefined && previous !== 'Put') this.#writesByKey.set(key, write);
  }

  noteTxn(txn: ApiTxn, { succeeded, results }: ApiTxnResponse): void {
    if (this.#writesByKey.size === 0) return;
    for (const [at, step] of ((succeeded ? txn.then : txn.else) ?? []).entries()) {
      const result = results[at];
      if (result === undefined) return;
      if ('txn' in step && 'txn' in result) this.noteTxn(step.txn, result.txn);
      if ('put' in step && 'put' in result) this.note(keyOf(step.put), 'Put');
      if ('delete' in step && 'delete' in result && result.delete.deleted > 0 && !isRange(step.delete))
        this.note(keyOf(step.delete), 'Delete');
    }
  }
}

function keyOf({ key, key_base64 }: ApiKeys): string {
  return toText(fromJsonField(key, key_base64));
}

/** The count of a range does not show which keys existed. */
function isRange({ prefix, range_end, range_end_base64 }: ApiKeys): boolean {
  return prefix === true || (range_end ?? range_end_base64) !== undefined;
}
