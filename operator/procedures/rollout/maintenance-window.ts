/**
 * Determines when the operator may do discretionary work: in the `spec.maintenance` windows, or always if there are
 * none.
 */
import { nextTime } from '../../api/schedule.ts';
import type { RaftClusterSpec } from '../../api/types.ts';

export type MaintenanceWindow =
  | { readonly kind: 'Open' }
  | { readonly kind: 'OpensLater'; readonly atMs: number }
  /** None of the window schedules ever fires. `problem` gives the reason for the first window. */
  | { readonly kind: 'NeverOpens'; readonly problem: string };

export function maintenanceWindow(
  { maintenance }: Pick<RaftClusterSpec, 'maintenance'>,
  nowMs: number,
): MaintenanceWindow {
  if (maintenance === undefined) return { kind: 'Open' };
  const { windows, timeZone } = maintenance;
  const starts: number[] = [];
  const problems: string[] = [];
  for (const { start, durationMinutes } of windows) {
    // Search for the first start after (now - duration). Every window that started earlier has ended, so the result is
    // the start of the open window or of the next window.
    const next = nextTime({ schedule: start, timeZone }, nowMs - durationMinutes * 60_000);
    if (next.kind === 'At') starts.push(next.timeMs);
    else problems.push(next.problem);
  }
  if (starts.length === 0) return { kind: 'NeverOpens', problem: problems[0]! };
  const atMs = Math.min(...starts);
  return atMs <= nowMs ? { kind: 'Open' } : { kind: 'OpensLater', atMs };
}
