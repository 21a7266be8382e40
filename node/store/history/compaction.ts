/**
 * Deletes the history that no read at or after the compacted revision needs. Every event points to the version that it
 * replaced, so one scan of the events between two compactions finds all obsolete rows (RocksDB key-value pairs) without
 * further lookups.
 *
 * Compaction keeps each key's current version at the compacted revision, all later events, and all events of the
 * compacted revision itself. The delete events of that revision are kept for watches that start there (etcd issues
 * 18089, 19179), and so is a put that one of them deletes. The next compaction removes them, so each scan starts at
 * the previous compacted revision, not after it.
 */
import { crc32 } from 'node:zlib';
import { ByteReader } from '../codec/byte-reader.ts';
import { ByteWriter } from '../codec/byte-writer.ts';
import type { EngineOperation, EngineReader, Row } from '../engine/engine.ts';
import type { IsolatedEngine } from '../engine/isolated-engine.ts';
import { forgetTimes } from '../engine/layout/revision-times.ts';
import { historyKey, indexKey, metaKey, positionOfHistory } from '../engine/layout/row-keys.ts';
import { decodeEvent, type Position, type StoredEvent } from '../engine/layout/row-values.ts';
import type { ReadView } from '../engine/store-view.ts';
import { HistoryPages } from './history-pages.ts';
import type { RetainedSize } from './retained-size.ts';

/**
 * This member's compaction progress, stored in its own row. `target` is the compacted revision that the current scan
 * works toward. It does not change during the scan, even across restarts.
 */
export type CompactionProgress = { readonly target: number; readonly next: Position; readonly isDone: boolean };

/** The CRC-32 of the events that one scan has read: those after `afterRevision`, through the scan's target. */
export type CompactionChecksum = { readonly afterRevision: number; readonly crc: number };

const ROW = metaKey('compaction');
const NOTHING_YET: CompactionProgress = { target: 0, next: { revision: 0, sub: 0 }, isDone: true };

export class Compaction {
  readonly #engine: IsolatedEngine;
  readonly #readView: ReadView;
  readonly #pages = new HistoryPages();
  readonly #size: RetainedSize | null;
  #progress: CompactionProgress;
  #erasedEvents = 0;
  #erasedRevision = 0;
  /** Null for a scan that started before the store was opened. */
  #checksum: CompactionChecksum | null = null;

  constructor(engine: IsolatedEngine, readView: ReadView, progress: CompactionProgress, size: RetainedSize | null) {
    this.#size = size;
    this.#engine = engine;
    this.#readView = readView;
    this.#progress = progress;
  }

  /** The number of events that this instance has erased. The engine reclaims their disk space only on request. */
  get erasedEvents(): number {
    return this.#erasedEvents;
  }

  /** The target of the last scan that this instance has completed, or 0. */
  get erasedRevision(): number {
    return this.#erasedRevision;
  }

  /** The checksum of the scan up to this revision, or null unless that scan is the latest one and is complete. */
  checksumAt(revision: number): CompactionChecksum | null {
    return this.#progress.isDone && this.#progress.target === revision ? this.#checksum : null;
  }

  /**
   * Processes up to `maxRows` events, and returns true if more remain. Calls must not overlap.
   *
   * @param largeValueRevision the last revision that may have a value larger than a few KiB
   */
  async step(compactedRevision: number, maxRows: number, largeValueRevision: number): Promise<boolean> {
    const size = this.#size;
    if (size?.isCounting && (await this.#readView(({ reader }) => size.countStep(reader, maxRows)))) return true;
    let progress = this.#progress;
    let checksum = this.#checksum;
    if (progress.isDone) {
      if (compactedRevision <= progress.target) return false;
      checksum = { afterRevision: progress.target, crc: 0 };
      progress = { target: compactedRevision, next: progress.next, isDone: false };
    }
    const { target, next } = progress;
    const { page, erased, times } = await this.#readView(async ({ reader }) => {
      const page = await this.#pages.read(reader, next, target, maxRows, next.revision > largeValueRevision);
      const events = page.rows.map(({ key, value }) => decodeEvent(positionOfHistory(key), value));
      await size?.erasing(
        reader,
        events.filter((event) => erasesPrevious(event, target)),
      );
      const erased = erasedBy(events, target);
      return { page, erased, times: page.next === null ? await forgetTimes(reader, target) : [] };
    });
    progress = { target, next: page.next ?? { revision: target, sub: 0 }, isDone: page.next === null };
    const row: EngineOperation = { kind: 'Put', key: ROW, value: encodeProgress(progress) };
    await this.#engine.write(() => [listRemovals(erased).concat(times, row)]);
    this.#progress = progress;
    this.#checksum = checksum && extendChecksum(checksum, page.rows);
    this.#erasedEvents += erased.length;
    if (progress.isDone) this.#erasedRevision = target;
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

function extendChecksum({ afterRevision, crc }: CompactionChecksum, rows: readonly Row[]): CompactionChecksum {
  // The scan rereads the previous target's events, which the previous checksum has covered.
  const unseen = rows.filter(({ key }) => positionOfHistory(key).revision > afterRevision);
  return { afterRevision, crc: unseen.reduce((sum, { key, value }) => crc32(value, crc32(key, sum)), crc) };
}

type Erased = { readonly key: Buffer; readonly at: Position };

function erasesPrevious({ previous }: StoredEvent, target: number): boolean {
  return previous !== null && previous.revision < target;
}

/** The events that become obsolete because of these events. */
function erasedBy(events: readonly StoredEvent[], target: number): Erased[] {
  const erased: Erased[] = [];
  for (const event of events) {
    const { kind, item, sub, previous } = event;
    const position = { revision: item.modRevision, sub };
    if (erasesPrevious(event, target)) erased.push({ key: item.key, at: previous! });
    if (kind === 'Delete' && position.revision < target) erased.push({ key: item.key, at: position });
  }
  return erased;
}

/** Groups the rows by table, because RocksDB inserts a key faster if it is near the previous one. */
function listRemovals(erased: readonly Erased[]): EngineOperation[] {
  const removals: EngineOperation[] = [];
  for (const { at } of erased) removals.push({ kind: 'Delete', key: historyKey(at.revision, at.sub) });
  for (const { key, at } of erased) removals.push({ kind: 'Delete', key: indexKey(key, at.revision) });
  return removals;
}
