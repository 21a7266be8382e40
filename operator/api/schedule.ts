/** Evaluates a cron schedule in a time zone, including daylight saving time. */
import { Cron } from 'croner';

export type Schedule = { readonly schedule: string; readonly timeZone: string };

/**
 * The next scheduled time. It is `Never` for a schedule that never fires, such as February 31, and for a time zone that
 * this Node version does not know. The CRD accepts both. Throwing an error instead would abort every reconciliation and
 * leave the cluster unmanaged.
 */
export type NextTime =
  { readonly kind: 'At'; readonly timeMs: number } | { readonly kind: 'Never'; readonly problem: string };

/** The first scheduled time after `afterMs`. */
export function nextTime({ schedule, timeZone }: Schedule, afterMs: number): NextTime {
  const subject = `${schedule} (${timeZone})`;
  try {
    const next = new Cron(schedule, { paused: true, timezone: timeZone }).nextRun(new Date(afterMs));
    return next === null
      ? { kind: 'Never', problem: `${subject} never matches a date` }
      : { kind: 'At', timeMs: next.getTime() };
  } catch (error) {
    const [problem] = (error as Error).message.replace(/^Cron\w+: /, '').split(/\. /);
    return { kind: 'Never', problem: `${subject}: ${problem}` };
  }
}
