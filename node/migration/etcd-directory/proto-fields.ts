/** Reads the top-level fields of etcd's internal protobuf messages, for which this project has no .proto files. */
import { ProtoReader } from '../../etcd/proto/reader.ts';

const EMPTY = Buffer.alloc(0);

/** Fields are addressed by number. An absent field has its default value. */
export class ProtoFields {
  readonly #integers = new Map<number, bigint>();
  /** The length-delimited fields: bytes, strings and nested messages. */
  readonly delimited: Map<number, Buffer> = new Map();

  /** @throws MalformedMessage */
  constructor(message: Buffer) {
    const reader = new ProtoReader(message);
    for (let tag = reader.tag(); tag !== 0; tag = reader.tag()) {
      if ((tag & 7) === 0) this.#integers.set(tag >>> 3, reader.bigint());
      else if ((tag & 7) === 2) this.delimited.set(tag >>> 3, reader.bytes());
      else reader.skip(tag);
    }
  }

  int64(field: number): bigint {
    return this.#integers.get(field) ?? 0n;
  }

  number(field: number): number {
    return Number(this.int64(field));
  }

  /** A member or cluster ID in hexadecimal, as etcd prints it. */
  id(field: number): string {
    return BigInt.asUintN(64, this.int64(field)).toString(16);
  }

  bytes(field: number): Buffer {
    return this.delimited.get(field) ?? EMPTY;
  }

  text(field: number): string {
    return this.bytes(field).toString();
  }
}

/** The member IDs in a repeated field, which etcd does not pack. @throws MalformedMessage */
export function repeatedIds(message: Buffer, field: number): string[] {
  const ids: string[] = [];
  const reader = new ProtoReader(message);
  for (let tag = reader.tag(); tag !== 0; tag = reader.tag()) {
    if (tag === field << 3) ids.push(BigInt.asUintN(64, reader.bigint()).toString(16));
    else reader.skip(tag);
  }
  return ids;
}
