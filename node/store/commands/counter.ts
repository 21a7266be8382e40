/** The arithmetic of an increment. A counter is a value that holds a safe integer in decimal. */
import type { Increment } from './types.ts';

export const MAX_COUNTER_BYTES: number = String(Number.MIN_SAFE_INTEGER).length;

/** Null unless the value is a counter in its one canonical form, without a plus sign, leading zeros or white space. */
export function parseCounter(value: Buffer): number | null {
  if (value.length > MAX_COUNTER_BYTES) return null;
  const text = value.toString('latin1');
  const count = Number(text);
  return Number.isSafeInteger(count) && String(count) === text ? count : null;
}

/** The counter after an increment. It may be beyond the safe integers. */
export function countAfter(
  count: number,
  { by, max }: Increment,
): { readonly value: number; readonly isLimited: boolean } {
  const isLimited = by >= 0 && max !== null && count + by > max;
  return { value: isLimited ? count : count + by, isLimited };
}
