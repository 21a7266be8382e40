/**
 * Clears away history that no read at the compacted revision or later needs. Every event tells where the version is
 * that it replaced, so one pass over the events between two compactions finds all of it, without looking anything up.
 *
 * What stays: the version that is current at the compacted revision of every key, everything later, and all events
 * of the compacted revision itself, deletes too, for watches that start there (etcd issues 18089, 19179). Deletes
 * at that revision go with the next compaction, which is why a pass begins where the last one ended.
 */
import { ByteReader } from '../codec/byte-reader.ts';
import { ByteWriter } from '../codec/byte-writer.ts';
import type { Engine, EngineOperation, EngineReader, Row } from '../engine.ts';
import type { Mutex } from '../mutex.ts';
import { forgetTimes } from './revision-times.ts';
import { historyKey, indexKey, metaKey, positionOfHistory } from './row-keys.ts';
import { decodeEvent, type Position } from './row-values.ts';

/**
 * How far this member has come with compaction, in a row of its own. The target stays the same through a pass, restarts
 * included.
 */
export type CompactionProgress = { readonly target: number; readonly next: Position; readonly isDone: boolean };

const ROW = metaKey('compaction');
const PAGE_BYTES = 4 << 20;
const NOTHING_YET: CompactionProgress = { target: 0, next: { revision: 0, sub: 0 }, isDone: true };

export class Compaction {
  readonly #engine: Engine;
  readonly #reader: EngineReader;
  readonly #writes: Mutex;
  #progress: CompactionProgress;
  #erasedEvents = 0;
  /**
   * How many events are likely to fill a page. The engine fetches dozens of rows at once, and drops those for which the page
   * has no room: asked for more, it would read each large value many times.
   */
  #pageRows = Number.POSITIVE_INFINITY;

  /** @param reader sees everything that is applied, also what the engine does not have yet */
  constructor(engine: Engine, reader: EngineReader, writes: Mutex, progress: CompactionProgress) {
    this.#engine = engine;
    this.#reader = reader;
    this.#writes = writes;
    this.#progress = progress;
  }

  /** How many events were erased by this object. */
  get erasedEvents(): number {
    return this.#erasedEvents;
  }

  /**
   * Looks at up to `maxRows` events. True when there is more to do. Called one at a time.
   *
   * @param largeValueRevision no event after this revision has a value of more than some KiB
   */
  async step(compactedRevision: number, maxRows: number, largeValueRevision: number): Promise<boolean> {
    let progress = this.#progress;
    if (progress.isDone) {
      if (compactedRevision <= progress.target) return false;
      progress = { target: compactedRevision, next: progress.next, isDone: false };
    }
    const { target, next } = progress;
    const range = { from: historyKey(next.revision, next.sub), to: historyKey(target + 1, 0) };
    const hasSmallValues = next.revision > largeValueRevision;
    const limit = Math.min(maxRows, this.#pageRows);
    const rows = await this.#reader.scan(range, { limit, maxBytes: PAGE_BYTES, hasSmallValues });
    this.#pageRows = rowsInPage(rows);
    const last = rows.at(-1);
    if (last === undefined) progress = { target, next: { revision: target, sub: 0 }, isDone: true };
    else progress = { target, next: after(positionOfHistory(last.key)), isDone: false };
    const erased = erasedBy(rows, target);
    const operations = erased.flatMap(removals);
    if (progress.isDone) operations.push(...(await forgetTimes(this.#reader, target)));
    operations.push({ kind: 'Put', key: ROW, value: encodeProgress(progress) });
    await this.#writes.run(() => this.#engine.write(operations));
    this.#progress = progress;
    this.#erasedEvents += erased.length;
    return !progress.isDone || compactedRevision > target;
  }
}

export async function readCompactionProgress(reader: EngineReader): Promise<CompactionProgress> {
  const row = await reader.get(ROW);
  if (row === null) return NOTHING_YET;
  const fields = new ByteReader(row);
  const isDone = fields.u8() === 1;
  return { target: fields.varint(), next: { revision: fields.varint(), sub: fields.varint() }, isDone };
}

function encodeProgress({ target, next, isDone }: CompactionProgress): Buffer {
  const writer = new ByteWriter(32);
  writer.u8(isDone ? 1 : 0);
  writer.varint(target);
  writer.varint(next.revision);
  writer.varint(next.sub);
  return writer.finish();
}

/** How many rows of the size of these fill a page. */
function rowsInPage(rows: readonly Row[]): number {
  let bytes = 0;
  for (const { key, value } of rows) bytes += key.length + value.length;
  return bytes === 0 ? Number.POSITIVE_INFINITY : Math.ceil((rows.length * PAGE_BYTES) / bytes);
}

type Erased = { readonly key: Buffer; readonly at: Position };

/** The events that are needed no more, as those in `rows` tell. */
function erasedBy(rows: readonly Row[], target: number): Erased[] {
  const erased: Erased[] = [];
  for (const row of rows) {
    const position = positionOfHistory(row.key);
    const { kind, item, previous } = decodeEvent(position, row.value);
    if (previous !== null) erased.push({ key: item.key, at: previous });
    if (kind === 'Delete' && position.revision < target) erased.push({ key: item.key, at: position });
  }
  return erased;
}

function removals({ key, at: { revision, sub } }: Erased): EngineOperation[] {
  return [
    { kind: 'Delete', key: historyKey(revision, sub) },
    { kind: 'Delete', key: indexKey(key, revision) },
  ];
}

function after({ revision, sub }: Position): Position {
  return { revision, sub: sub + 1 };
}
