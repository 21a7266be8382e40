/** Undoes a delete from the revision before it. It never overwrites a key, so an interrupted undo can be repeated. */

import { codeOf } from '../api/call.js';
import { readKey, readRange, transact, writeKey } from '../api/keys-api.js';
import { keyBytes, nameOf, startAfterKey } from '../text/key-text.js';
import { isLockKey } from './locks.js';

/** @typedef {import('../api/keys-api.js').KeyValue} KeyValue */
/** @typedef {{ prefix: string } | import('../text/key-text.js').KeyName} Target */
/** @typedef {{ target: Target, revision: number, deleted: number }} Deletion */
/** @typedef {'existing' | 'lock' | 'expired'} SkipCause */

/** An undo ends with its tab, so larger ones are left to `quorate rewind`. */
export const maxUndoKeys = 1000;
/** The default of `--max-txn-operations`. */
const batchKeys = 128;
/** Keeps a transaction below the default of `--max-request-size`. */
const batchCharacters = 500_000;
const throttledPauseMs = 1000;
/** A transaction with one of these errors had no effect, and a part of it may succeed. */
const splittableCodes = ['lease_not_found', 'too_large', 'invalid_request', 'limit_reached', 'rate_limited'];

export class Undo {
  restoredCount = 0;
  /** @type {Record<SkipCause, import('../text/key-text.js').KeyName[]>} */
  skipped = { existing: [], lock: [], expired: [] };
  /** A transaction can overshoot a write rate quota, and so block other writers. Single puts cannot. */
  #isThrottled = false;
  #onUnknown;

  /** @param {import('../api/call.js').OnUnknown} onUnknown */
  constructor(onUnknown) {
    this.#onUnknown = onUnknown;
  }

  async run(/** @type {Deletion} */ { target, revision }) {
    const range =
      'prefix' in target ? target : { from_base64: keyBytes(target).toBase64(), to_base64: startAfterKey(target) };
    const limit = String(batchKeys);
    let page = await readRange({ ...range, limit, revision: String(revision - 1) });
    for (;;) {
      // The owner of a lock has lost it, so its restored key would only block the next one.
      const { locks = [], items = [] } = Object.groupBy(page.items, (item) =>
        isLockKey(item, item.lease) ? 'locks' : 'items',
      );
      this.skipped.lock.push(...locks.map(nameOf));
      await this.#restore(items);
      if (page.cursor === undefined) return;
      page = await readRange({ limit, cursor: page.cursor });
    }
  }

  /** Restores the keys in one transaction if possible, and otherwise in halves. @returns {Promise<void>} */
  async #restore(/** @type {KeyValue[]} */ items) {
    const [first] = items;
    if (first === undefined) return;
    if (items.length === 1) {
      const outcome = await restoreAlone(first, this.#onUnknown);
      if (outcome === 'restored') this.restoredCount++;
      else this.skipped[outcome].push(nameOf(first));
    } else if (await this.#restoreTogether(items)) this.restoredCount += items.length;
    else {
      const half = Math.ceil(items.length / 2);
      await this.#restore(items.slice(0, half));
      await this.#restore(items.slice(half));
    }
  }

  async #restoreTogether(/** @type {KeyValue[]} */ items) {
    const txn = {
      if: items.map((item) => ({ ...nameOf(item), exists: false })),
      then: items.map(({ create_revision, mod_revision, version, ...put }) => ({ put })),
    };
    if (this.#isThrottled || JSON.stringify(txn).length > batchCharacters) return false;
    try {
      return (await transact(txn, { onUnknown: this.#onUnknown })).succeeded;
    } catch (error) {
      if (!splittableCodes.includes(codeOf(error) ?? '')) throw error;
      this.#isThrottled = codeOf(error) === 'rate_limited';
      return false;
    }
  }
}

/**
 * Uses a plain put, because a value of the maximum size does not fit into a transaction.
 * @param {KeyValue} item @param {import('../api/call.js').OnUnknown} onUnknown @returns {Promise<'restored' | SkipCause>}
 */
async function restoreAlone(item, onUnknown) {
  const bytes =
    item.value === undefined ? Uint8Array.fromBase64(item.value_base64 ?? '') : new TextEncoder().encode(item.value);
  const lease = item.lease ?? null;
  for (;;) {
    try {
      await writeKey(item, bytes, null, lease, onUnknown);
      return 'restored';
    } catch (error) {
      const code = codeOf(error);
      if (code === 'precondition_failed') return (await isStored(item, bytes, lease)) ? 'restored' : 'existing';
      if (code === 'lease_not_found') return 'expired';
      if (code !== 'rate_limited') throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, throttledPauseMs));
  }
}

/**
 * Whether the key is as it was before the delete, as after an earlier attempt of this undo.
 * @param {KeyValue} item @param {Uint8Array} bytes @param {string | null} lease
 */
async function isStored(item, bytes, lease) {
  const stored = await readKey(item);
  if (stored?.lease !== lease || stored.bytes.length !== bytes.length) return false;
  return stored.bytes.every((byte, at) => byte === bytes[at]);
}
