/**
 * Holds what is applied and not yet in the engine. The log has it, on a quorum, so neither answers nor watchers wait
 * for the engine: rows gather here and are written together, a few times a second or when a read needs them. A row that
 * is replaced meanwhile is never written.
 */
import type { Engine, EngineOperation, EngineReader, KeyRange, PageOptions, Row, ScanOptions } from '../engine.ts';
import type { Mutex } from '../mutex.ts';
import { type Applied, putApplied } from './meta.ts';
import { currentKeyOf } from './row-keys.ts';
import { encodeCurrent, type Version } from './row-values.ts';

/** The most bytes of operations that gather; about as many again may be on their way to the engine. */
const MAX_GATHERED_BYTES = 1 << 20;
/** How much memory an operation takes beside its key and value. */
const OPERATION_OVERHEAD_BYTES = 64;

/** The newest version of a key, null where it is deleted. The key is latin1 text, by which maps find it. */
export type NewestVersion = { readonly keyText: string; readonly version: Version | null };

/** The changes of one batch. */
export type Changes = {
  /** All writes but those of current rows, which are made from `versions` when they are written. */
  readonly operations: readonly EngineOperation[];
  /** Of each changed key. */
  readonly versions: readonly NewestVersion[];
  /** Those of `operations` that are remembered answers: they may be asked for before they are written. */
  readonly answers: Iterable<readonly [rowKeyText: string, row: Buffer]>;
  readonly applied: Applied;
};

type Gathered = {
  readonly operations: EngineOperation[];
  readonly versions: Map<string, Version | null>;
  readonly answers: Map<string, Buffer>;
  bytes: number;
  applied: Applied | null;
};

export class WriteBuffer {
  /** Reads rows, and sees everything that was applied before the call. */
  readonly reader: EngineReader;
  /** Whether the engine has rows of keys that are gone, or is about to: see range-tombstones.ts. */
  hasRangeTombstones = false;
  /** Whether the engine has rows of the next batch: see prewritten-rows.ts. */
  #isAhead = false;
  readonly #engine: Engine;
  readonly #writes: Mutex;
  readonly #alongWith: (applied: Applied) => readonly EngineOperation[];
  /** What the engine has. */
  #written: Applied;
  #gathered: Gathered = nothing();
  #onItsWay: Gathered = NOTHING;
  /**
   * The last write that has begun; settled while none is under way. A failure stays, because nothing may be written
   * after it.
   */
  #write: Promise<void> = Promise.resolve();
  /** The write that begins once `#write` has ended. */
  #nextWrite: Promise<void> | null = null;

  /**
   * @param written what the engine has
   * @param alongWith makes further operations for each write, at the moment whose changes it has
   */
  constructor(
    engine: Engine,
    writes: Mutex,
    written: Applied,
    alongWith: (applied: Applied) => readonly EngineOperation[] = () => [],
  ) {
    this.#engine = engine;
    this.#writes = writes;
    this.#written = written;
    this.#alongWith = alongWith;
    this.reader = new AppliedReader(engine, this);
  }

  get isEmpty(): boolean {
    return this.#gathered.applied === null && this.#onItsWay.applied === null;
  }

  get bytes(): number {
    return this.#gathered.bytes + this.#onItsWay.bytes;
  }

  add({ operations, versions, answers, applied }: Changes): void {
    const gathered = this.#gathered;
    for (const operation of operations) {
      gathered.operations.push(operation);
      gathered.bytes += sizeOf(operation);
    }
    for (const { keyText, version } of versions) {
      gathered.versions.set(keyText, version);
      gathered.bytes += OPERATION_OVERHEAD_BYTES + (version?.value?.length ?? 0);
    }
    for (const [rowKeyText, row] of answers) gathered.answers.set(rowKeyText, row);
    gathered.applied = applied;
  }

  /** The newest version of a key, null when it is deleted; undefined: the engine has the newest. */
  find(keyText: string): Version | null | undefined {
    const version = this.#gathered.versions.get(keyText);
    return version === undefined ? this.#onItsWay.versions.get(keyText) : version;
  }

  /** The row of a remembered answer; undefined when only the engine can tell. */
  findStoredResult(rowKeyText: string): Buffer | undefined {
    return this.#gathered.answers.get(rowKeyText) ?? this.#onItsWay.answers.get(rowKeyText);
  }

  /** Resolves when there is room for more: at once, unless the engine is slower than the log. Rejects as the engine does. */
  async makeRoom(): Promise<void> {
    if (this.#gathered.bytes < MAX_GATHERED_BYTES) return;
    const before = this.#write;
    this.write()?.catch(() => {}); // a failure is told to whoever asks next
    await before;
  }

  /**
   * Writes rows that belong to no batch.
   *
   * @param make is told, in the moment of the write, what the engine has
   */
  writeBeside(make: (written: Applied) => readonly EngineOperation[]): Promise<void> {
    return this.#writes.run(() => this.#engine.write(make(this.#written)));
  }

  /** Writes rows of the next batch, before which nothing else may be left to write. */
  prewrite(operations: readonly EngineOperation[]): Promise<void> {
    return this.writeBeside((written) => {
      this.#isAhead = true;
      return [...operations, this.putApplied(written)];
    });
  }

  /** The store's own row, which earlier releases refuse while there are rows that they would misread. */
  putApplied(applied: Applied): EngineOperation {
    return putApplied(applied, this.hasRangeTombstones || this.#isAhead);
  }

  /**
   * Resolves when everything that was added before the call is in the engine; null when it already is. Rejects as the
   * engine does.
   */
  write(): Promise<void> | null {
    if (this.isEmpty) return null;
    if (this.#gathered.applied === null) return this.#write;
    this.#nextWrite ??= this.#write.then(() => this.#begin());
    return this.#nextWrite;
  }

  #begin(): Promise<void> {
    const batch = this.#gathered;
    this.#onItsWay = batch;
    this.#gathered = nothing();
    this.#nextWrite = null;
    for (const operation of this.#alongWith(batch.applied!)) batch.operations.push(operation);
    this.#write = this.#writes
      .run(async () => {
        this.#isAhead = false;
        const operations = operationsOf(batch);
        operations.push(this.putApplied(batch.applied!));
        await this.#engine.write(operations);
        this.#written = batch.applied!;
      })
      .then(() => {
        this.#onItsWay = NOTHING;
      });
    return this.#write;
  }
}

const NOTHING = nothing();

class AppliedReader implements EngineReader {
  readonly #engine: Engine;
  readonly #writeBuffer: WriteBuffer;

  constructor(engine: Engine, writeBuffer: WriteBuffer) {
    this.#engine = engine;
    this.#writeBuffer = writeBuffer;
  }

  async get(key: Uint8Array): Promise<Buffer | null> {
    await this.#writeBuffer.write();
    return this.#engine.get(key);
  }

  async getMany(keys: readonly Uint8Array[]): Promise<(Buffer | null)[]> {
    await this.#writeBuffer.write();
    return this.#engine.getMany(keys);
  }

  async scan(range: KeyRange, options: ScanOptions): Promise<Row[]> {
    await this.#writeBuffer.write();
    return this.#engine.scan(range, options);
  }

  async *pages(range: KeyRange, options: PageOptions): AsyncGenerator<Row[], void, undefined> {
    await this.#writeBuffer.write();
    yield* this.#engine.pages(range, options);
  }
}

function nothing(): Gathered {
  return { operations: [], versions: new Map(), answers: new Map(), bytes: 0, applied: null };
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
