/** Parses the arguments of `npm run sim`. */
import { parseArgs } from 'node:util';
import type { Subject } from './batch.ts';

export const usage = `npm run sim -- --seeds 10000 [--from 1]    runs many seeds, and prints a replay command for each failure
npm run sim -- --seed 17 [--trace]         runs one seed; --trace prints every event
Add --liveness to keep a minority of the members faulty, while the others must serve clients.
Add --operator to simulate the Kubernetes operator instead of the members.
Add --standby to simulate standby clusters and quorate follow.
Add --backups to simulate backups and log archiving.`;

export type SimArguments =
  | { readonly kind: 'Many'; readonly subject: Subject; readonly from: number; readonly count: number }
  | { readonly kind: 'Single'; readonly subject: Subject; readonly seed: string; readonly withTrace: boolean };

/** @throws Error naming the invalid argument; ignoring it would look like a successful run */
export function readSimArguments(args: readonly string[]): SimArguments {
  const { values } = parseArgs({
    args: [...args],
    options: {
      liveness: { type: 'boolean' },
      operator: { type: 'boolean' },
      standby: { type: 'boolean' },
      backups: { type: 'boolean' },
      seeds: { type: 'string' },
      from: { type: 'string' },
      seed: { type: 'string' },
      trace: { type: 'boolean' },
    },
  });
  const { liveness, operator, standby, backups, seeds, from, seed, trace } = values;
  if (operator && standby) throw new Error('--operator cannot be combined with --standby');
  if (backups && (operator || standby)) throw new Error('--backups cannot be combined with --operator or --standby');
  if (liveness && (operator || standby || backups))
    throw new Error('--liveness cannot be combined with --operator, --standby or --backups');
  const mode = liveness ? 'Liveness' : 'Members';
  const subject = operator ? 'Operator' : standby ? 'Standby' : backups ? 'Backups' : mode;
  if (seed !== undefined) {
    if (seed === '') throw new Error('--seed is empty; it must be the name of a seed');
    if (seeds !== undefined || from !== undefined) throw new Error('--seed cannot be combined with --seeds or --from');
    if (subject === 'Operator') positive('--seed', seed);
    return { kind: 'Single', subject, seed, withTrace: trace === true };
  }
  if (trace === true) throw new Error('--trace requires --seed');
  return { kind: 'Many', subject, from: positive('--from', from ?? '1'), count: positive('--seeds', seeds ?? '200') };
}

function positive(flag: string, text: string): number {
  const value = Number(text);
  if (Number.isSafeInteger(value) && value > 0) return value;
  throw new Error(`${flag} is '${text}'; it must be a whole number above 0`);
}
