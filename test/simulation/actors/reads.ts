/** Reads whose responses are checked against the oracle. */
import type { ReadOptions } from '../../../node/server/api/types.ts';
import { ROOT } from '../../../node/store/commands/auth-state.ts';
import type { Range, RangeResult } from '../../../node/store/types.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../machine/machine.ts';
import type { Random } from '../random.ts';
import { call, MAX_WAIT_MS } from './calls.ts';
import { serve } from './connection.ts';

/** Reads a range from a member. Returns null if there is no response. */
export async function readChecked(
  { world, observers: { oracle } }: Cluster,
  machine: Machine,
  range: Range,
  options: ReadOptions,
): Promise<RangeResult | null> {
  const floor = options.consistency === 'linearizable' ? oracle.floor() : 0;
  const response = await call(world, machine, MAX_WAIT_MS, (member) =>
    serve(member, ROOT, ({ member: checked, call: { request } }) =>
      checked.perform('range', range, { ...options, request }),
    ),
  );
  if (response.kind === 'Answered') {
    oracle.returnedRange(range, response.value, floor);
    return response.value;
  }
  if (response.code === 'compacted')
    world.check(
      range.revision < oracle.model.compactedRevision,
      () => `revision ${range.revision} was wrongly reported as compacted`,
    );
  return null;
}

/** Picks a past revision, possibly from a predecessor cluster. */
export function drawPastRevision({ observers: { oracle } }: Cluster, random: Random): number {
  const oldest = Math.max(1, oracle.history.firstRevision - 3);
  return random.integer(oldest, Math.max(1, oracle.floor()));
}
