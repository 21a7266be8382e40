/**
 * Computes a digest of all keys at a revision. Members with the same data get the same digest, however far each has
 * compacted.
 *
 * The digest is the sum of the per-key digests, so keys can be added in any order. Unchanged keys come from the table
 * of current versions, which also serves reads. Keys that changed since are found through the events that replaced
 * them. Each table is scanned once, in small steps.
 */
import { hash } from 'node:crypto';
import { ByteWriter } from '../codec/byte-writer.ts';
import { invariant } from '../commands/errors.ts';
import type { EngineReader } from '../engine/engine.ts';
import type { Position, Version } from '../engine/layout/row-values.ts';
import { CurrentSource, loadValues } from '../engine/sources/row-source.ts';
import type { Keys, KeyValue } from '../keys/types.ts';
import { historySlices, versionsAt } from './history.ts';

const ALL_KEYS: Keys = { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) };
/** Limited because hashing a page blocks the event loop. */
const PAGE_ROWS = 256;
/** The size of the values fetched at once. The last value may exceed it. */
const STEP_BYTES = 1 << 20;
/**
 * Limits the values fetched from history at once. Their sizes are not known in advance, and each can have the maximum
 * size.
 */
const HISTORY_READS = 16;

/**
 * The sum of the keys' SHA-256 digests, in hexadecimal.
 *
 * @param reader a point-in-time view
 * @param revision the revision to hash, at most `newest`
 * @param newest the store's revision in this view
 */
export async function hashKeys(
  reader: EngineReader,
  revision: number,
  newest: number,
  pause?: () => Promise<void>,
): Promise<string> {
  const digest = new KeysDigest();
  const current = new CurrentSource(reader, 0, []);
  for await (const page of current.pages(ALL_KEYS, { descending: false, pageRows: PAGE_ROWS })) {
    for (const step of stepsOf(page.filter(({ modRevision }) => modRevision <= revision))) {
      const values = await loadValues(reader, step);
      for (const [n, version] of step.entries()) digest.add(version, values[n]!);
      await pause?.();
    }
  }
  for await (const positions of replacedBetween(reader, revision, newest)) {
    for (let start = 0; start < positions.length; start += HISTORY_READS) {
      for (const item of await versionsAt(reader, positions.slice(start, start + HISTORY_READS))) {
        invariant(item !== null, `a version that was there at revision ${revision} is not in history`);
        digest.add(item, item.value);
      }
    }
  }
  return digest.sum;
}

/** The positions of the versions that were current at `revision` and had been replaced by revision `newest`. */
async function* replacedBetween(reader: EngineReader, revision: number, newest: number): AsyncGenerator<Position[]> {
  for await (const events of historySlices(reader, { revision: revision + 1, sub: 0 }, newest)) {
    // When a key has several events since then, only the first replaces the version that was current.
    yield events.flatMap(({ previous }) => (previous !== null && previous.revision <= revision ? [previous] : []));
  }
}

function* stepsOf(versions: readonly Version[]): Iterable<Version[]> {
  let step: Version[] = [];
  let bytes = 0;
  for (const version of versions) {
    if (step.length > 0 && bytes + version.valueBytes > STEP_BYTES) {
      yield step;
      step = [];
      bytes = 0;
    }
    step.push(version);
    bytes += version.valueBytes;
  }
  if (step.length > 0) yield step;
}

/** Sums the digests of keys, which can be added in any order. */
export class KeysDigest {
  readonly #sum = new Uint32Array(8);

  /** The sum in hexadecimal. */
  get sum(): string {
    return [...this.#sum].map((part) => part.toString(16).padStart(8, '0')).join('');
  }

  add(item: Omit<KeyValue, 'value'>, value: Buffer): void {
    const writer = new ByteWriter(48 + item.key.length + value.length);
    writer.bytes(item.key);
    writer.bytes(value);
    writer.varint(item.createRevision);
    writer.varint(item.modRevision);
    writer.varint(item.version);
    writer.u64(item.lease);
    const digest = hash('sha256', writer.finish(), 'buffer');
    for (let part = 0; part < this.#sum.length; part += 1) this.#sum[part]! += digest.readUInt32BE(4 * part);
  }
}
