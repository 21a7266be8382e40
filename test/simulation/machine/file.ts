/**
 * The content of one simulated file: the visible data, the durable data, and the unsynced writes between them. A crash
 * keeps an arbitrary part of those writes.
 */
import type { Random } from '../random.ts';

export const SECTOR_BYTES = 512;

type Change =
  | { readonly kind: 'Write'; readonly position: number; readonly data: Buffer }
  | { readonly kind: 'Truncate'; readonly size: number };

/** How much unsynced data survives a crash. */
export type Survival = 'None' | 'All' | 'Prefix' | 'Sectors';

export class SimulatedFile {
  #visible = new Bytes();
  #durable = new Bytes();
  #unsynced: Change[] = [];
  #syncedThrough = 0;
  /** The start position of the latest synced write. The file's tail begins here. */
  #lastSyncedPosition = 0;

  get size(): number {
    return this.#visible.size;
  }

  get unsyncedCount(): number {
    return this.#unsynced.length;
  }

  get tailPosition(): number {
    return this.#lastSyncedPosition;
  }

  read(position: number, length: number): Buffer {
    return this.#visible.read(position, length);
  }

  readDurable(): Buffer {
    return this.#durable.read(0, this.#durable.size);
  }

  write(position: number, data: Buffer): void {
    this.#change({ kind: 'Write', position, data });
  }

  truncate(size: number): void {
    this.#change({ kind: 'Truncate', size });
  }

  /** A sync covers only earlier writes: call `mark` when it starts, and `sync` with that mark when it ends. */
  mark(): number {
    return this.#syncedThrough + this.#unsynced.length;
  }

  sync(mark: number): void {
    const count = Math.max(0, mark - this.#syncedThrough);
    for (const change of this.#unsynced.splice(0, count)) {
      apply(this.#durable, change);
      if (change.kind === 'Write' && change.data.some((byte) => byte !== 0)) this.#lastSyncedPosition = change.position;
    }
    this.#syncedThrough += count;
  }

  /**
   * A failed sync may leave its data in the page cache, marked clean. No later sync writes that data, and it stays
   * visible until power loss (as on Linux: "fsyncgate", 2018).
   */
  failSync(mark: number): void {
    const count = Math.max(0, mark - this.#syncedThrough);
    this.#unsynced.splice(0, count);
    this.#syncedThrough += count;
  }

  /**
   * Simulates power loss. Each sector reverts to some version between the synced one and the newest. With `Prefix`, the
   * first lost write may also have ended at any byte.
   */
  crash(survival: Survival, random: Random): void {
    const changes = this.#unsynced;
    const kept = keptCounts(survival, changes.length, random);
    // The file size survives like a sector does. Data beyond it is lost, and holes read as zeros.
    const sizeKept = kept();
    const cutoffs = new Map<number, number>();
    const cutoff = (sector: number): number => {
      const known = cutoffs.get(sector);
      if (known !== undefined) return known;
      const fresh = kept();
      cutoffs.set(sector, fresh);
      return fresh;
    };
    let size = this.#durable.size;
    const result = this.#durable;
    for (const [at, change] of changes.entries()) {
      if (change.kind === 'Truncate') {
        if (at < sizeKept) {
          size = change.size;
          result.resize(size);
        }
        continue;
      }
      for (const piece of sectors(change)) {
        if (at < cutoff(piece.sector)) result.write(piece.position, piece.data);
      }
      if (survival === 'Prefix' && at === sizeKept) tear(result, change, random);
      if (at < sizeKept) size = Math.max(size, change.position + change.data.length);
    }
    result.resize(size);
    this.#durable = result;
    this.#visible = result.copy();
    this.#unsynced = [];
  }

  /** A file whose durable content is this file's visible content. */
  copy(): SimulatedFile {
    const copy = new SimulatedFile();
    copy.#visible = this.#visible.copy();
    copy.#durable = this.#visible.copy();
    return copy;
  }

  /** Silently corrupts data at rest. Only a checksum can detect it. */
  flipBit(position: number, bit: number): void {
    this.#durable.flip(position, bit);
    this.#visible.flip(position, bit);
  }

  #change(change: Change): void {
    apply(this.#visible, change);
    this.#unsynced.push(change);
  }
}

/**
 * How many of a sector's `total` changes survive. They survive in order, because each write includes the earlier ones.
 */
function keptCounts(survival: Survival, total: number, random: Random): () => number {
  if (survival === 'None') return () => 0;
  if (survival === 'All') return () => total;
  if (survival === 'Sectors') return () => random.integer(0, total);
  const prefix = random.integer(0, total);
  return () => prefix;
}

type Piece = { readonly sector: number; readonly position: number; readonly data: Buffer };

function* sectors(change: { readonly position: number; readonly data: Buffer }): Iterable<Piece> {
  for (let at = 0; at < change.data.length;) {
    const position = change.position + at;
    const sector = Math.floor(position / SECTOR_BYTES);
    const length = Math.min(change.data.length - at, (sector + 1) * SECTOR_BYTES - position);
    yield { sector, position, data: change.data.subarray(at, at + length) };
    at += length;
  }
}

/** Usually keeps the start of a write, as a process does that is killed during it. */
function tear(bytes: Bytes, { position, data }: Omit<Piece, 'sector'>, random: Random): void {
  if (random.chance(0.75)) bytes.write(position, data.subarray(0, random.below(data.length)));
}

function apply(bytes: Bytes, change: Change): void {
  if (change.kind === 'Write') bytes.write(change.position, change.data);
  else bytes.resize(change.size);
}

/** A growable buffer. Bytes beyond its size are zero. */
class Bytes {
  size = 0;
  #buffer = Buffer.alloc(0);

  read(position: number, length: number): Buffer {
    return Buffer.from(this.#buffer.subarray(position, Math.min(this.size, position + length)));
  }

  write(position: number, data: Uint8Array): void {
    const end = position + data.length;
    if (end > this.#buffer.length) {
      const larger = Buffer.alloc(Math.max(end, this.#buffer.length * 2, 4 * SECTOR_BYTES));
      this.#buffer.copy(larger, 0, 0, this.size);
      this.#buffer = larger;
    }
    this.#buffer.set(data, position);
    this.size = Math.max(this.size, end);
  }

  resize(size: number): void {
    if (size > this.size) this.write(this.size, Buffer.alloc(size - this.size));
    this.#buffer.fill(0, size, this.size);
    this.size = size;
  }

  flip(position: number, bit: number): void {
    if (position < this.size) this.#buffer[position]! ^= 1 << bit;
  }

  copy(): Bytes {
    const result = new Bytes();
    result.write(0, this.#buffer.subarray(0, this.size));
    return result;
  }
}
