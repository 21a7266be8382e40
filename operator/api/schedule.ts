/** When something is due by a schedule as in cron, in a time zone, with its summer time. */
import { Cron } from 'croner';

export type Schedule = { readonly schedule: string; readonly timeZone: string };

/**
 * `Never`: the CRD lets a schedule pass that names no time, as the 31st of February, and a zone that this Node does not
 * know. It is no error that is thrown, since that would end the pass over a cluster, and nobody would look after it.
 */
export type NextTime =
  | { readonly kind: 'At'; readonly timeMs: number }
  | { readonly kind: 'Never'; readonly problem: string };

/** The first time after another one. */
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
