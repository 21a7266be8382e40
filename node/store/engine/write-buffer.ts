/**
 * Buffers changes that are applied but not yet written to the engine. They are durable in the log on a quorum, so
 * responses and watchers need not wait for the engine. Their rows (RocksDB key-value pairs) are written together a few
 * times per second, or when a read needs them. A row that is overwritten or deleted in the meantime is never written.
 *
 * 1. `applied` adds each batch of entries to the *pending* changes.
 * 2. `write` waits for the previous write, and then commits all pending changes in one transaction. They are *in flight*
 *    until it ends, while later batches collect as new pending changes.
 * 3. A lookup of one key (`find`) checks the pending changes, and then those in flight. A scan cannot, so `readView`
 *    first writes the buffer, and then reads a *view*: a snapshot of the engine with the matching metadata.
 *
 * A batch whose events do not fit in memory *prewrites* them: it opens its transaction early, and writes them to the
 * engine while it executes. The next `write` commits that transaction (docs/internals/large-deletes.md).
 *
 * At most one write is in flight, and it contains only whole batches. A view thus shows the state at one log index.
 */

import type { AppliedBatch } from './applied-batch.ts';
import type { BlockCounts } from './block-counts.ts';
import type { EngineOperation } from './engine.ts';
import { holdUncommitted, type IsolatedEngine, type Transaction } from './isolated-engine.ts';
import type { RangeTombstone } from './large-deletes/pending-tombstones.ts';
import type { PrewriteKind } from './large-deletes/prewritten-rows.ts';
import { type Applied, type Meta, putApplied, putAppliedWhileRemoving } from './layout/meta.ts';
import { currentKeyOf } from './layout/row-keys.ts';
import { encodeCurrent, type Version } from './layout/row-values.ts';
import { type HeldView, type ReadView, readAndRelease, StoreView } from './store-view.ts';

/** At this size, `waitForCapacity` starts a write. The last batch can exceed it, and as much may be in flight. */
const MAX_PENDING_BYTES = 1 << 20;
/** The memory overhead of an operation, in addition to its key and value. */
const OPERATION_OVERHEAD_BYTES = 64;

/**
 * Returns the rows that no entry writes, such as the stored key counts, and those counts. Each write includes them, so
 * that they match its applied index.
 */
type LocalRows = (applied: Applied) => {
  readonly operations: readonly EngineOperation[];
  readonly counts: BlockCounts;
};

type Changes = {
  readonly operations: EngineOperation[];
  /** The newest version of each changed key, or null if it is deleted. Keys are latin1 strings. */
  readonly versions: Map<string, Version | null>;
  /** The keys of `versions` that did not exist before these changes. Deleting one again needs no write. */
  readonly created: Set<string>;
  /** The results of idempotent writes, by row key. `operations` has the same rows. */
  readonly storedResults: Map<string, Buffer>;
  readonly tombstones: RangeTombstone[];
  bytes: number;
  /** The store's metadata after the last batch, or null if there are no changes. */
  meta: Meta | null;
};

export class WriteBuffer {
  readonly #engine: IsolatedEngine;
  readonly #localRows: LocalRows;
  /** The transaction that `prewrite` has opened, until `write` commits it. */
  #openTransaction: Transaction | null = null;
  #pending: Changes = emptyChanges();
  #inFlight: Changes = NO_CHANGES;
  /**
   * The most recently started write, settled if none is in progress. A failure is permanent, because nothing may be
   * written after it.
   */
  #lastWrite: Promise<void> = Promise.resolve();
  /** The write that starts once `#lastWrite` completes. */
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
    return this.#openTransaction === null ? this.holdView() : holdUncommitted(this.#openTransaction);
  }

  get isEmpty(): boolean {
    return this.#pending.meta === null && this.#inFlight.meta === null;
  }

  /** Adds the changes of a batch that has just been applied. */
  applied({ operations, versions, storedResults, meta }: AppliedBatch): void {
    const pending = this.#pending;
    for (const operation of operations) {
      pending.operations.push(operation);
      pending.bytes += operationBytes(operation);
    }
    for (const { keyText, version, wasStored } of versions) {
      if (!wasStored && !pending.versions.has(keyText)) pending.created.add(keyText);
      pending.versions.set(keyText, version);
      pending.bytes += OPERATION_OVERHEAD_BYTES + (version?.value?.length ?? 0);
    }
    for (const [rowKeyText, row] of storedResults) pending.storedResults.set(rowKeyText, row);
    pending.meta = meta;
  }

  /** Adds the range tombstones of the last batch, and their rows. */
  addTombstones(tombstones: readonly RangeTombstone[], operations: readonly EngineOperation[]): void {
    for (const tombstone of tombstones) this.#pending.tombstones.push(tombstone);
    for (const operation of operations) this.#pending.operations.push(operation);
  }

  /**
   * The buffered version of a key: null if it is deleted, undefined if the buffer has none. This ignores range
   * tombstones, which the caller must check first.
   */
  find(keyText: string): Version | null | undefined {
    const version = this.#pending.versions.get(keyText);
    return version === undefined ? this.#inFlight.versions.get(keyText) : version;
  }

  /** The buffered row of an idempotent result, or undefined if the engine must be read. */
  findStoredResult(rowKeyText: string): Buffer | undefined {
    return this.#pending.storedResults.get(rowKeyText) ?? this.#inFlight.storedResults.get(rowKeyText);
  }

  /**
   * Applies backpressure: resolves immediately unless the engine has fallen behind the log. Rejects if an engine write
   * fails.
   */
  async waitForCapacity(): Promise<void> {
    if (this.#pending.bytes < MAX_PENDING_BYTES) return;
    const previousWrite = this.#lastWrite;
    this.write()?.catch(() => {}); // the next caller gets the error
    await previousWrite;
  }

  /**
   * Writes rows of the batch in progress, invisibly to readers. Other transactions wait until the batch is committed.
   *
   * @returns a view that includes all rows that the batch prewrites, also in later calls
   */
  async prewrite(kind: PrewriteKind, operations: readonly EngineOperation[]): Promise<StoreView> {
    await this.write();
    this.#openTransaction ??= await this.#engine.begin();
    const { engine, write, before } = this.#openTransaction;
    const { applied } = before.meta;
    // The row's version tells a rollback what to restore, and a release that cannot do so refuses to open the store.
    await write([...operations, kind === 'Deletes' ? putAppliedWhileRemoving(applied) : putApplied(applied, true)]);
    return new StoreView(engine, before);
  }

  /** Call if a batch fails. Its prewritten rows, if it has any, are rolled back at the next start. */
  abandonBatch(error: unknown): void {
    this.#openTransaction?.fail(error);
  }

  /**
   * Resolves when everything added before the call is in the engine, and rejects if the engine write fails. Returns
   * null if there is nothing to wait for.
   */
  write(): Promise<void> | null {
    if (this.isEmpty) return null;
    if (this.#pending.meta === null) return this.#lastWrite;
    this.#nextWrite ??= this.#lastWrite.then(() => this.#startWrite());
    return this.#nextWrite;
  }

  #startWrite(): Promise<void> {
    const changes = this.#pending;
    this.#inFlight = changes;
    this.#pending = emptyChanges();
    this.#nextWrite = null;
    this.#lastWrite = this.#commit(changes, changes.meta!).then(() => {
      this.#inFlight = NO_CHANGES;
    });
    return this.#lastWrite;
  }

  async #commit(changes: Changes, meta: Meta): Promise<void> {
    const { operations, counts } = this.#localRows(meta.applied);
    for (const operation of operations) changes.operations.push(operation);
    const { before, commit } = this.#openTransaction ?? (await this.#engine.begin());
    await commit(operationsOf(changes), { meta, counts, tombstones: before.tombstones.with(changes.tombstones) });
    this.#openTransaction = null;
  }
}

const NO_CHANGES = emptyChanges();

function emptyChanges(): Changes {
  return {
    operations: [],
    versions: new Map(),
    created: new Set(),
    storedResults: new Map(),
    tombstones: [],
    bytes: 0,
    meta: null,
  };
}

function operationsOf({ operations, versions, created }: Changes): EngineOperation[] {
  versions.forEach((version, keyText) => {
    if (version !== null) operations.push({ kind: 'Put', key: currentKeyOf(keyText), value: encodeCurrent(version) });
    else if (!created.has(keyText)) operations.push({ kind: 'Delete', key: currentKeyOf(keyText) });
  });
  return operations;
}

export function operationBytes(operation: EngineOperation): number {
  const bytes = operation.kind === 'Put' ? operation.key.length + operation.value.length : 0;
  return OPERATION_OVERHEAD_BYTES + bytes;
}
