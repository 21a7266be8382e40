/** Reports a client's own deletions of chosen keys, so that a lock can tell a release from a loss. */

import type { ApiDeleteResponse, ApiKeys, ApiTxn, ApiTxnResponse } from '../api/keys.ts';
import { type Bytes, fromJsonField, toBytes } from '../bytes.ts';

/** A write that deleted the key, or a range that covers it. In a range, the key itself may have been absent. */
export type Deletion = { readonly revision: number; readonly isRange: boolean };

/** Called when a write that may delete the key is sent. The promise yields null if it fails or deletes nothing. */
type Listener = (outcome: Promise<Deletion | null>) => void;

const deletionsByClient = new WeakMap<object, OwnDeletions>();

export function getOwnDeletions(client: object): OwnDeletions {
  if (!deletionsByClient.has(client)) deletionsByClient.set(client, new OwnDeletions());
  return deletionsByClient.get(client)!;
}

export class OwnDeletions {
  readonly #listenersByKey = new Map<string, Listener>();

  subscribe(key: string, listener: Listener, until: AbortSignal): void {
    this.#listenersByKey.set(toByteString(key), listener);
    until.addEventListener('abort', () => this.#listenersByKey.delete(toByteString(key)), { once: true });
  }

  noteDelete(keys: ApiKeys, response: Promise<ApiDeleteResponse>): void {
    this.#notify(keys, response, ({ deleted }) => deleted > 0);
  }

  noteTxn(txn: ApiTxn, response: Promise<ApiTxnResponse>): void {
    if (this.#listenersByKey.size === 0) return;
    try {
      for (const keys of listDeletes(txn)) this.#notify(keys, response, (result) => hasDeleted(txn, result, keys));
    } catch {
      // The member rejects a malformed transaction, with a better message.
    }
  }

  #notify<T extends { revision: number }>(
    keys: ApiKeys,
    response: Promise<T>,
    hasEffect: (result: T) => boolean,
  ): void {
    const describe = (result: T) => (hasEffect(result) ? { revision: result.revision, isRange: isRange(keys) } : null);
    for (const listener of this.#findListeners(keys)) listener(response.then(describe).catch(() => null));
  }

  #findListeners(keys: ApiKeys): Listener[] {
    if (this.#listenersByKey.size === 0) return [];
    const start = toByteString(fromJsonField(keys.key, keys.key_base64));
    const end = toByteString(fromJsonField(keys.range_end, keys.range_end_base64));
    if (!isRange(keys)) {
      const listener = this.#listenersByKey.get(start);
      return listener === undefined ? [] : [listener];
    }
    const listeners: Listener[] = [];
    for (const [key, listener] of this.#listenersByKey) {
      // As in etcd, a range that ends at a zero byte has no end.
      const isCovered = keys.prefix === true ? key.startsWith(start) : key >= start && (end === '\0' || key < end);
      if (isCovered) listeners.push(listener);
    }
    return listeners;
  }
}

export function isRange({ prefix, range_end, range_end_base64 }: ApiKeys): boolean {
  return prefix === true || (range_end ?? range_end_base64 ?? '') !== '';
}

function listDeletes(txn: ApiTxn): ApiKeys[] {
  return [...(txn.then ?? []), ...(txn.else ?? [])].flatMap((step) => {
    const { delete: keys, txn: nested = {} } = step as { delete?: ApiKeys; txn?: ApiTxn };
    return keys ?? listDeletes(nested);
  });
}

/** Whether this operation of `listDeletes` ran, and deleted any key. */
function hasDeleted(txn: ApiTxn, { succeeded, results }: ApiTxnResponse, keys: ApiKeys): boolean {
  return ((succeeded ? txn.then : txn.else) ?? []).some((step, at) => {
    const result = results[at]!;
    if ('txn' in step && 'txn' in result) return hasDeleted(step.txn, result.txn, keys);
    return 'delete' in step && step.delete === keys && 'delete' in result && result.delete.deleted > 0;
  });
}

/** Returns one character per byte, so that the strings compare as the store compares keys. */
function toByteString(bytes: Bytes): string {
  return Array.from(toBytes(bytes), (byte) => String.fromCharCode(byte)).join('');
}
