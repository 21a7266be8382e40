/** Decides when members are warm enough to be measured. */

export type Round = { readonly operations: number; readonly cpuUsPerOperation: number };

/** A round that is cheaper than all earlier ones by this share shows that code or caches still improve. */
const IMPROVEMENT = 0.1;

/** @param rounds the warm-up rounds so far */
export function isWarm(rounds: readonly Round[], minOperations: number): boolean {
  if (rounds.reduce((sum, { operations }) => sum + operations, 0) < minOperations) return false;
  const costs = rounds.map(({ cpuUsPerOperation }) => cpuUsPerOperation);
  return costs.at(-1)! >= (1 - IMPROVEMENT) * Math.min(...costs.slice(0, -1));
}
