/** CRC-32C (Castagnoli), the checksum of etcd's write-ahead log. Node's `zlib.crc32` uses another polynomial. */

const REVERSED_POLYNOMIAL = 0x82f6_3b78;

/** The checksum of each byte value when it is followed by zeros, for the slicing-by-4 algorithm. */
function tableOf(zeroBytes: number): Int32Array {
  return Int32Array.from({ length: 256 }, (_, byte) => {
    let crc = byte;
    for (let bit = 0; bit < 8 * (1 + zeroBytes); bit += 1)
      crc = crc & 1 ? (crc >>> 1) ^ REVERSED_POLYNOMIAL : crc >>> 1;
    return crc;
  });
}

const [FIRST, SECOND, THIRD, LAST] = [tableOf(3), tableOf(2), tableOf(1), tableOf(0)];

/** @param previous the checksum of the preceding bytes */
export function crc32c(bytes: Uint8Array, previous: number): number {
  const { length } = bytes;
  let crc = ~previous;
  let at = 0;
  for (; at + 4 <= length; at += 4) {
    crc ^= bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    crc = FIRST[crc & 0xff]! ^ SECOND[(crc >>> 8) & 0xff]! ^ THIRD[(crc >>> 16) & 0xff]! ^ LAST[crc >>> 24]!;
  }
  for (; at < length; at += 1) crc = LAST[(crc ^ bytes[at]!) & 0xff]! ^ (crc >>> 8);
  return ~crc >>> 0;
}
