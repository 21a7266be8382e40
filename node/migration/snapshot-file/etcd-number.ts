/** Encodes numbers as etcd does outside protobuf: big-endian u64, so that byte order matches numeric order. */
import { MalformedMessage } from '../../etcd/proto/reader.ts';

export function encodeNumber(number: number | bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(number));
  return bytes;
}

/** Decodes the first eight bytes. @throws MalformedMessage */
export function decodeNumber(bytes: Buffer): number {
  if (bytes.length < 8) throw new MalformedMessage(`a number has only ${bytes.length} bytes`);
  return validNumber(bytes.readUInt32BE(0) * 2 ** 32 + bytes.readUInt32BE(4));
}

/** The store treats any other revision, version or TTL as a bug. @throws MalformedMessage */
export function validNumber(number: number): number {
  if (Number.isSafeInteger(number) && number >= 0) return number;
  throw new MalformedMessage(`the number ${number} is out of range`);
}
