/** Encodes numbers as etcd does outside protobuf: big-endian u64, so that byte order matches numeric order. */

export function encodeNumber(number: number | bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(number));
  return bytes;
}

/** Decodes the first eight bytes. */
export function decodeNumber(bytes: Buffer): number {
  return bytes.readUInt32BE(0) * 2 ** 32 + bytes.readUInt32BE(4);
}
