/**
 * The IDs of the leases that the option `ttlSeconds` grants. The client recognizes a key's own lease by its ID, and
 * members keep these leases out of the reserve for locks. In hexadecimal, an ID is `7e5 HHHHHHHH NNNNN`: a tag, a hash of
 * the TTL and the key, and a nonce. The IDs that members choose are below 2^53, and so never have the tag.
 */

const TAG = 0x7e5n;
const HASH_BITS = 32n;
const NONCE_BITS = 20n;

const encoder = new TextEncoder();

/** @param seed determines the nonce */
export function markedLeaseId(key: Uint8Array, ttlSeconds: number, seed: string): bigint {
  const nonce = hash(encoder.encode(seed)) >> (HASH_BITS - NONCE_BITS);
  return (markOf(key, ttlSeconds) << NONCE_BITS) | nonce;
}

/** For an increment's lease, which no client renews. All bits after the tag are random, so that the ID is unused. */
export function randomMarkedLeaseId(): bigint {
  const bits = HASH_BITS + NONCE_BITS;
  return (TAG << bits) | BigInt(Math.floor(Math.random() * 2 ** Number(bits)));
}

export function isMarkedLease(id: bigint): boolean {
  return id >> (HASH_BITS + NONCE_BITS) === TAG;
}

/** Whether the lease was granted for this key and this TTL. */
export function isMarkedFor(id: bigint, key: Uint8Array, ttlSeconds: number): boolean {
  return id >> NONCE_BITS === markOf(key, ttlSeconds);
}

function markOf(key: Uint8Array, ttlSeconds: number): bigint {
  return (TAG << HASH_BITS) | hash(encoder.encode(`${ttlSeconds}:`), key);
}

/** 32-bit FNV-1a. Web Crypto is asynchronous, and browsers offer it only on secure pages. */
function hash(...parts: readonly Uint8Array[]): bigint {
  let state = 0x811c9dc5;
  for (const part of parts) for (const byte of part) state = Math.imul(state ^ byte, 0x01000193);
  return BigInt(state >>> 0);
}
