/**
 * Decodes header blocks (RFC 7541, section 6). They must be decoded in order, because each may refer to earlier ones.
 */
import { HeaderField } from './header-field.ts';
import { HpackError } from './hpack-error.ts';
import { decodeHuffman } from './huffman.ts';
import { staticTable } from './static-table.ts';

const EMPTY = Buffer.alloc(0);

/** The largest accepted integer. It exceeds all of our limits and is safe for bit shifts. */
const MAX_INTEGER = 0x7fffffff;

export class HpackDecoder {
  readonly #maxTableBytes: number;
  readonly #maxListBytes: number;
  readonly #table: DynamicTable;
  #bytes: Buffer = EMPTY;
  #at = 0;
  #end = 0;
  #hasChanged = false;

  /**
   * @param maxTableBytes the table size that SETTINGS_HEADER_TABLE_SIZE allows the sender
   * @param maxListBytes the maximum size of one block's fields, as counted for SETTINGS_MAX_HEADER_LIST_SIZE
   */
  constructor(maxTableBytes: number, maxListBytes: number) {
    this.#maxTableBytes = maxTableBytes;
    this.#maxListBytes = maxListBytes;
    this.#table = new DynamicTable(maxTableBytes);
  }

  /** Whether the last block changed the dynamic table, after which the same bytes may decode differently. */
  get hasChanged(): boolean {
    return this.#hasChanged;
  }

  /**
   * Decodes a complete block. Returns null if its fields exceed the list size limit, but still updates the dynamic
   * table.
   * @throws HpackError
   */
  decode(bytes: Buffer, start: number, end: number): HeaderField[] | null {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
    this.#hasChanged = false;
    const fields: HeaderField[] = [];
    let listBytes = 0;
    let mayResize = true;
    while (this.#at < end) {
      const first = bytes[this.#at]!;
      if ((first & 0xe0) === 0x20) {
        if (!mayResize) throw new HpackError('a table size update after the first field of a block');
        this.#resize();
        continue;
      }
      mayResize = false;
      const field = this.#readField(first);
      listBytes += field.sizeBytes;
      if (listBytes <= this.#maxListBytes) fields.push(field);
    }
    // The block is part of a socket read of up to 64 KiB, which each connection would keep alive.
    this.#bytes = EMPTY;
    return listBytes <= this.#maxListBytes ? fields : null;
  }

  #readField(first: number): HeaderField {
    if (first >= 0x80) return this.#indexed(this.#integer(0x7f));
    const isKept = first >= 0x40;
    const nameIndex = this.#integer(isKept ? 0x3f : 0x0f);
    const name = nameIndex === 0 ? this.#string() : this.#indexed(nameIndex).name;
    const field = new HeaderField(name, this.#string());
    if (isKept) {
      this.#hasChanged = true;
      this.#table.add(field);
    }
    return field;
  }

  #resize(): void {
    const maxBytes = this.#integer(0x1f);
    if (maxBytes > this.#maxTableBytes) throw new HpackError(`dynamic table size ${maxBytes} exceeds the limit`);
    this.#hasChanged = true;
    this.#table.resize(maxBytes);
  }

  #indexed(index: number): HeaderField {
    const field = index <= staticTable.length ? staticTable[index - 1] : this.#table.at(index - staticTable.length - 1);
    if (field === undefined) throw new HpackError(`no field has index ${index}`);
    return field;
  }

  /**
   * Reads an integer (section 5.1).
   * @param mask the bit mask of the integer's prefix
   */
  #integer(mask: number): number {
    let value = this.#byte() & mask;
    if (value < mask) return value;
    for (let shift = 0; ; shift += 7) {
      const byte = this.#byte();
      // A fifth continuation byte would exceed any meaningful value.
      if (shift > 21) throw new HpackError('an integer of a header block is too large');
      value += (byte & 0x7f) << shift;
      if (value > MAX_INTEGER) throw new HpackError('an integer of a header block is too large');
      if (byte < 0x80) return value;
    }
  }

  /** Reads a string (section 5.2). */
  #string(): string {
    const isHuffman = (this.#bytes[this.#at] ?? 0) >= 0x80;
    const length = this.#integer(0x7f);
    const start = this.#at;
    const end = start + length;
    if (end > this.#end) throw new HpackError('a string goes beyond its header block');
    this.#at = end;
    return isHuffman ? decodeHuffman(this.#bytes, start, end) : this.#bytes.toString('latin1', start, end);
  }

  #byte(): number {
    if (this.#at >= this.#end) throw new HpackError('a header block ends within a field');
    const byte = this.#bytes[this.#at]!;
    this.#at += 1;
    return byte;
  }
}

/** The HPACK dynamic table for one direction of a connection (RFC 7541, sections 2.3.2 and 4). */
class DynamicTable {
  /** The fields, oldest first. */
  readonly #fields: HeaderField[] = [];
  #sizeBytes = 0;
  #maxBytes: number;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** @param index the field's position, where 0 is the newest */
  at(index: number): HeaderField | undefined {
    return this.#fields[this.#fields.length - 1 - index];
  }

  /** Adds a field. A field larger than the table empties it, which is not an error (section 4.4). */
  add(field: HeaderField): void {
    this.#evictDownTo(this.#maxBytes - field.sizeBytes);
    if (field.sizeBytes > this.#maxBytes) return;
    this.#fields.push(field);
    this.#sizeBytes += field.sizeBytes;
  }

  resize(maxBytes: number): void {
    this.#maxBytes = maxBytes;
    this.#evictDownTo(maxBytes);
  }

  #evictDownTo(bytes: number): void {
    while (this.#sizeBytes > bytes) {
      const oldest = this.#fields.shift();
      if (oldest === undefined) return;
      this.#sizeBytes -= oldest.sizeBytes;
    }
  }
}
