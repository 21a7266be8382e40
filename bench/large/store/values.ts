/** Deterministic values that, unlike a repeated letter, are not trivially compressible. */

const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_';
const pool = Buffer.allocUnsafe(2 ** 21);
let seed = 1;
for (let at = 0; at < pool.length; at++) {
  // The generator from Numerical Recipes. Its low bits have a short period, so use the high bits.
  seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0;
  pool[at] = LETTERS.charCodeAt(seed >>> 26);
}

/** @param n the index of the value; adjacent indexes give different values */
export function makeValue(n: number, bytes: number): Buffer {
  const start = (n * 4099) % (pool.length - bytes);
  return pool.subarray(start, start + bytes);
}
