/**
 * Buffers changes that are applied but not yet written to the engine. They are durable in the log on a quorum, so
 * responses and watchers need not wait for the engine. Their rows (RocksDB key-value pairs) are written together a few
 * times per second, or when a read needs them. A row that is overwritten in the meantime is never written.
 */

import type { AppliedBatch } from './applied-batch.ts';
import type { BlockCounts } from './counts/block-counts.ts';
import type { EngineOperation } from './engine.ts';
import { holdUncommitted, type IsolatedEngine, type Transaction } from './isolated-engine.ts';
import type { RangeTombstone } from './large-deletes/pending-tombstones.ts';
import { removeDeletedKeys } from './large-deletes/prewritten-rows.ts';
import { type Applied, type Meta, putApplied } from './layout/meta.ts';
import { currentKeyOf } from './layout/row-keys.ts';
import { encodeCurrent, type Version } from './layout/row-values.ts';
import { type HeldView, type ReadView, readAndRelease, StoreView } from './store-view.ts';

/** The maximum size of the buffered operations. A write of about the same size may also be in flight. */
const MAX_GATHERED_BYTES = 1 << 20;
/** The memory overhead of an operation, in addition to its key and value. */
const OPERATION_OVERHEAD_BYTES = 64;
/** Removing a row takes about as long as writing this many bytes. The buffer's size decides when a write is stalled. */
const REMOVED_ROW_BYTES = 512;

/** Returns the member's own rows and its key counts, as of the changes that a write has just taken from the buffer. */
type LocalRows = (applied: Applied) => {
  readonly operations: readonly EngineOperation[];
  readonly counts: BlockCounts;
};

type Gathered = {
  readonly operations: EngineOperation[];
  readonly versions: Map<string, Version | null>;
  readonly storedResults: Map<string, Buffer>;
  readonly tombstones: RangeTombstone[];
  /** Whether the rows of the last revision's deleted keys must be removed before the write. */
  needsRemoval: boolean;
  bytes: number;
  meta: Meta | null;
};

export class WriteBuffer {
  readonly #engine: IsolatedEngine;
  readonly #localRows: LocalRows;
  /** The transaction that has prewritten rows of the next batch. See prewritten-rows.ts. */
  #ahead: Transaction | null = null;
  #gathered: Gathered = nothing();
  #inFlight: Gathered = NOTHING;
  /**
   * The most recently started write, settled if none is in progress. A failure is permanent, because nothing may be
   * written after it.
   */
  #write: Promise<void> = Promise.resolve();
  /** The write that starts once `#write` completes. */
  #nextWrite: Promise<void> | null = null;

  constructor(engine: IsolatedEngine, localRows: LocalRows) {
    this.#engine = engine;
    this.#localRows = localRows;
  }

  /** Reads a view that includes every change applied before the call. */
  readonly readView: ReadView = async (read) => readAndRelease(await this.holdView(), read);

  /** Like `readView`, for a reader that outlives one call. */
  async holdView(): Promise<HeldView> {
    await this.write();
    return this.#engine.hold();
  }

  /** Like `holdView`, but includes the rows that the batch in progress has prewritten. */
  async holdViewForBatch(): Promise<HeldView> {
    return this.#ahead === null ? this.holdView() : holdUncommitted(this.#ahead);
  }

  get isEmpty(): boolean {
    return this.#gathered.meta === null && this.#inFlight.meta === null;
  }

  get bytes(): number {
    return this.#gathered.bytes + this.#inFlight.bytes;
  }

  applied({ operations, versions, storedResults, meta, unlisted }: AppliedBatch): void {
    const gathered = this.#gathered;
    for (const operation of operations) {
      gathered.operations.push(operation);
      gathered.bytes += sizeOf(operation);
    }
    for (const { keyText, version } of versions) {
      gathered.versions.set(keyText, version);
      gathered.bytes += OPERATION_OVERHEAD_BYTES + (version?.value?.length ?? 0);
    }
    for (const [rowKeyText, row] of storedResults) gathered.storedResults.set(rowKeyText, row);
    gathered.meta = meta;
    const omittedKeys = unlisted?.prewrittenDeletes?.omittedKeys ?? 0;
    gathered.needsRemoval ||= omittedKeys > 0;
    gathered.bytes += REMOVED_ROW_BYTES * omittedKeys;
  }

  /** Adds the range tombstones of the last batch, and their rows. */
  addTombstones(tombstones: readonly RangeTombstone[], operations: readonly EngineOperation[]): void {
    for (const tombstone of tombstones) this.#gathered.tombstones.push(tombstone);
    for (const operation of operations) this.#gathered.operations.push(operation);
  }

  /** The buffered version of a key: null if it is deleted, undefined if the engine has the newest version. */
  find(keyText: string): Version | null | undefined {
    const version = this.#gathered.versions.get(keyText);
    return version === undefined ? this.#inFlight.versions.get(keyText) : version;
  }

  /** The buffered row of an idempotent result, or undefined if the engine must be read. */
  findStoredResult(rowKeyText: string): Buffer | undefined {
    return this.#gathered.storedResults.get(rowKeyText) ?? this.#inFlight.storedResults.get(rowKeyText);
  }

  /**
   * Applies backpressure: resolves immediately unless the engine has fallen behind the log. Rejects if an engine write
   * fails.
   */
  async waitForCapacity(): Promise<void> {
    if (this.#gathered.bytes < MAX_GATHERED_BYTES) return;
    const before = this.#write;
    this.write()?.catch(() => {}); // the next caller gets the error
    await before;
  }

  /**
   * Writes rows of the next batch before that batch is applied. Other writes then wait until the batch is written.
   *
   * @returns a view that includes these rows and the later ones of the batch
   */
  async prewrite(operations: readonly EngineOperation[]): Promise<StoreView> {
    await this.write();
    this.#ahead ??= await this.#engine.begin();
    const { engine, before } = this.#ahead;
    await engine.write([...operations, putApplied(before.meta.applied, true)]);
    return new StoreView(engine, before);
  }

  /** Call if a batch fails. Its prewritten rows, if it has any, are rolled back at the next start. */
  abandonBatch(error: unknown): void {
    this.#ahead?.fail(error);
  }

  /**
   * Resolves when everything added before the call is in the engine, and rejects if the engine write fails. Returns
   * null if there is nothing to wait for.
   */
  write(): Promise<void> | null {
    if (this.isEmpty) return null;
    if (this.#gathered.meta === null) return this.#write;
    this.#nextWrite ??= this.#write.then(() => this.#begin());
    return this.#nextWrite;
  }

  #begin(): Promise<void> {
    const batch = this.#gathered;
    this.#inFlight = batch;
    this.#gathered = nothing();
    this.#nextWrite = null;
    this.#write = this.#commit(batch, batch.meta!).then(() => {
      this.#inFlight = NOTHING;
    });
    return this.#write;
  }

  async #commit(batch: Gathered, meta: Meta): Promise<void> {
    const { operations, counts } = this.#localRows(meta.applied);
    for (const operation of operations) batch.operations.push(operation);
    const { engine, before, commit } = this.#ahead ?? (await this.#engine.begin());
    if (batch.needsRemoval) await removeDeletedKeys(engine, meta.applied.revision, before.meta.applied);
    await commit(operationsOf(batch), { meta, counts, tombstones: before.tombstones.with(batch.tombstones) });
    this.#ahead = null;
  }
}

const NOTHING = nothing();

function nothing(): Gathered {
  return {
    operations: [],
    versions: new Map(),
    storedResults: new Map(),
    tombstones: [],
    needsRemoval: false,
    bytes: 0,
    meta: null,
  };
}

function operationsOf({ operations, versions }: Gathered): EngineOperation[] {
  versions.forEach((version, keyText) => {
    const key = currentKeyOf(keyText);
    if (version === null) operations.push({ kind: 'Delete', key });
    else operations.push({ kind: 'Put', key, value: encodeCurrent(version) });
  });
  return operations;
}

function sizeOf(operation: EngineOperation): number {
  const bytes = operation.kind === 'Put' ? operation.key.length + operation.value.length : 0;
  return OPERATION_OVERHEAD_BYTES + bytes;
}
