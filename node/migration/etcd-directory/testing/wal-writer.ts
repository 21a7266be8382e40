/** Builds etcd's WAL segments and messages, including those that a real etcd produces only by accident. */
import { ProtoWriter } from '../../../etcd/proto/writer.ts';
import { crc32c } from '../crc32c.ts';
import { RecordType } from '../wal-records.ts';

/** Encodes a protobuf message from its fields by number. */
export function message(fields: Readonly<Record<number, number | bigint | string | Buffer>>): Buffer {
  const writer = new ProtoWriter();
  // The writer prepends.
  for (const [field, value] of Object.entries(fields).reverse()) {
    if (typeof value === 'number') writer.integerItem(Number(field), value);
    else if (typeof value === 'bigint') writer.bigint(Number(field), value);
    else writer.bytesItem(Number(field), Buffer.from(value));
  }
  return Buffer.from(writer.finish());
}

export class WalWriter {
  #frames: Buffer[] = [];
  #crc = 0;

  constructor() {
    this.#begin();
  }

  /** The size of the current segment. */
  get sizeBytes(): number {
    return this.#frames.reduce((sum, { length }) => sum + length, 0);
  }

  entry(index: number, data: string | Buffer, type = 0): this {
    return this.#record(RecordType.Entry, message({ 1: type, 2: 1, 3: index, 4: data }));
  }

  commit(index: number): this {
    return this.#record(RecordType.HardState, message({ 1: 2, 3: index }));
  }

  snapshot(index: number): this {
    return this.#record(RecordType.Snapshot, message({ 1: index }));
  }

  /** Returns the current segment, and begins the next. */
  cut(): Buffer {
    const segment = Buffer.concat(this.#frames);
    this.#begin();
    return segment;
  }

  #begin(): void {
    this.#frames = [];
    this.#record(RecordType.Checksum, Buffer.alloc(0));
    this.#record(RecordType.Metadata, message({ 1: 0xa, 2: 0xc }));
  }

  #record(type: number, data: Buffer): this {
    this.#crc = crc32c(data, this.#crc);
    const record = message({ 1: type, 2: this.#crc, ...(data.length > 0 && { 3: data }) });
    const padding = -record.length & 7;
    const length = Buffer.alloc(8);
    length.writeUInt32LE(record.length);
    if (padding > 0) length[7] = 0x80 | padding;
    this.#frames.push(length, record, Buffer.alloc(padding));
    return this;
  }
}
