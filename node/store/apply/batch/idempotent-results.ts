/**
 * The results stored under idempotency keys, including those of the batch in progress. Each result is one row (RocksDB
 * key-value pair).
 */

import { decodeResult, encodeResult, hasList } from '../../codec/result-codec.ts';
import { failed } from '../../commands/errors.ts';
import type { Failed, Proposal, Result } from '../../commands/types.ts';
import type { EngineOperation } from '../../engine/engine.ts';
import { storedResultKey, storedResultsBefore } from '../../engine/layout/row-keys.ts';
import {
  advanceWindow,
  isDecidedByState,
  isFull,
  liveGenerations,
  type ResultLimits,
  type ResultWindow,
  withStoredResult,
} from './idempotency.ts';

type Idempotency = NonNullable<Proposal['idempotency']>;

export const FINGERPRINT_BYTES = 32;
/** A larger result is decoded after its batch, and only for a waiting client. */
const MAX_DECODED_BYTES = 4096;
export const NOT_STORED: Failed = failed(
  'outcome_unknown',
  'the write was applied, but its result is not stored: read the keys',
);

/** `chunks` is null if the encoding is too large to store. */
export type EncodedPlan = { readonly chunks: readonly Buffer[] | null; readonly sizeBytes: number };

export type StoredResult = { readonly kind: 'StoredResult'; readonly rowKey: Buffer; readonly sizeBytes: number };

export class IdempotentResults {
  readonly operations: EngineOperation[] = [];
  /** The result rows added by this batch, indexed by row key as a string. */
  readonly added: Map<string, Buffer> = new Map();
  readonly #limits: ResultLimits;
  /** Row values by idempotency key, loaded from the engine or added by this batch. */
  readonly #known = new Map<string, { readonly generation: number; readonly row: Buffer }>();
  #window: ResultWindow;
  #heldBytes = 0;

  constructor(window: ResultWindow, limits: ResultLimits) {
    this.#window = { generation: window.generation, storedResults: window.storedResults };
    this.#limits = limits;
  }

  get window(): ResultWindow {
    return this.#window;
  }

  /** The size of the rows that this batch has loaded or added. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  advance(timeMs: number): void {
    const before = this.#window;
    this.#window = advanceWindow(before, timeMs);
    if (this.#window === before) return;
    const oldest = this.#window.generation - 1;
    for (const [key, { generation }] of this.#known) {
      if (generation < oldest) this.#known.delete(key);
    }
    if (before.storedResults[0].keys + before.storedResults[1].keys === 0) return;
    this.operations.push({ kind: 'DeleteRange', ...storedResultsBefore(oldest) });
  }

  /** The keys of the rows that may hold the result. The caller passes each row that it finds to `remember`. */
  rowKeys(key: string): { readonly generation: number; readonly rowKey: Buffer }[] {
    return liveGenerations(this.#window).map((generation) => ({
      generation,
      rowKey: storedResultKey(generation, key),
    }));
  }

  remember(key: string, generation: number, row: Buffer): void {
    this.#heldBytes += row.length;
    this.#known.set(key, { generation, row });
  }

  /**
   * Returns the stored result for the key, or a failure if the key cannot be used. Null means that the command should
   * run.
   */
  find({ key, fingerprint }: Idempotency): Result | StoredResult | null {
    const known = this.#known.get(key);
    if (known === undefined) return isFull(this.#window, this.#limits) ? full(this.#limits) : null;
    if (known.row.subarray(0, FINGERPRINT_BYTES).equals(fingerprint)) {
      const sizeBytes = known.row.length;
      const encoded = known.row.subarray(FINGERPRINT_BYTES);
      if (sizeBytes <= MAX_DECODED_BYTES || !hasList(encoded)) return decodeResult(encoded);
      return { kind: 'StoredResult', rowKey: storedResultKey(known.generation, key), sizeBytes };
    }
    return failed('idempotency_key_reused', `the idempotency key ${key} was already used for a different request`);
  }

  add(idempotency: Idempotency, result: Result): void {
    if (result.kind === 'Failed' && !isDecidedByState(result)) return;
    const encoded = encodeResult(result);
    this.addEncoded(idempotency, { chunks: [encoded], sizeBytes: encoded.length });
  }

  /** A result that is too large to store still counts in full, so that stored logs replay the same way. */
  addEncoded({ key, fingerprint }: Idempotency, { chunks, sizeBytes }: EncodedPlan): void {
    const { generation } = this.#window;
    const row = Buffer.concat([fingerprint, ...(chunks ?? [encodeResult(NOT_STORED)])]);
    const rowKey = storedResultKey(generation, key);
    this.#window = withStoredResult(this.#window, rowKey.length + fingerprint.length + sizeBytes);
    this.remember(key, generation, row);
    this.added.set(rowKey.toString('latin1'), row);
    this.operations.push({ kind: 'Put', key: rowKey, value: row });
  }
}

function full(limits: ResultLimits): Failed {
  return failed(
    'too_many_idempotency_keys',
    `the store has reached its limit of ${limits.keys} idempotency keys or ${limits.sizeBytes} bytes of stored ` +
      'results: retry in a few minutes, or without a key',
  );
}
