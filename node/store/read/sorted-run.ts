/** A sequence of versions, packed outside the heap. As an object, a version with a short key is 30 times as large. */
import { ByteReader } from '../codec/byte-reader.ts';
import { ByteWriter } from '../codec/byte-writer.ts';
import type { Version } from '../engine/layout/row-values.ts';

const PAGE_VERSIONS = 1000;
/** Includes the values that a page omits, because its reader may load them. */
const PAGE_BYTES = 1 << 20;

export class SortedRun {
  readonly #keepsValue: (version: Version) => boolean;
  readonly #pages: Buffer[] = [];
  #unpacked: Version[] = [];
  #unpackedBytes = 0;
  #sizeBytes = 0;

  constructor(keepsValue: (version: Version) => boolean) {
    this.#keepsValue = keepsValue;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  add(version: Version): void {
    this.#unpacked.push(version);
    this.#unpackedBytes += version.key.length + version.valueBytes;
    if (this.#unpacked.length >= PAGE_VERSIONS || this.#unpackedBytes >= PAGE_BYTES) this.endPage();
  }

  /** Call after the last `add`. */
  endPage(): void {
    if (this.#unpacked.length === 0) return;
    const page = pack(this.#unpacked, this.#keepsValue);
    this.#pages.push(page);
    this.#sizeBytes += page.length;
    this.#unpacked = [];
    this.#unpackedBytes = 0;
  }

  /** Removes and returns the first page, which is empty only at the end. */
  takePage(): Version[] {
    const page = this.#pages.shift();
    if (page === undefined) return [];
    this.#sizeBytes -= page.length;
    return unpack(page);
  }
}

export function pack(versions: readonly Version[], keepsValue: (version: Version) => boolean): Buffer {
  const writer = new ByteWriter(64 * PAGE_VERSIONS);
  writer.varint(versions.length);
  for (const version of versions) write(writer, version, keepsValue(version) ? version.value : null);
  // The copy drops the writer's spare capacity.
  return Buffer.from(writer.finish());
}

export function unpack(page: Buffer): Version[] {
  const reader = new ByteReader(page);
  return Array.from({ length: reader.varint() }, () => read(reader));
}

const HAS_LEASE = 1;
const HAS_VALUE = 2;

function write(writer: ByteWriter, version: Version, value: Buffer | null): void {
  writer.u8((version.lease === 0n ? 0 : HAS_LEASE) | (value === null ? 0 : HAS_VALUE));
  writer.varint(version.valueBytes);
  writer.bytes(version.key);
  if (value !== null) writer.raw(value);
  writer.varint(version.createRevision);
  writer.varint(version.modRevision);
  writer.varint(version.sub);
  writer.varint(version.version);
  if (version.lease !== 0n) writer.u64(version.lease);
}

function read(reader: ByteReader): Version {
  const flags = reader.u8();
  const valueBytes = reader.varint();
  return {
    key: reader.bytes(),
    value: (flags & HAS_VALUE) === 0 ? null : reader.raw(valueBytes),
    valueBytes,
    createRevision: reader.varint(),
    modRevision: reader.varint(),
    sub: reader.varint(),
    version: reader.varint(),
    lease: (flags & HAS_LEASE) === 0 ? 0n : reader.u64(),
  };
}
