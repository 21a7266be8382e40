/** Schemas for a five-field cron schedule and its time zone. */
import * as z from 'zod';
import { rules } from './rules.ts';

/**
 * Matches five cron fields. A schedule that matches but never fires, such as February 31, is reported in a condition.
 */
const pattern: string = (() => {
  const field = (value: string): string => {
    const part = `([*](/[1-9][0-9]*)?|${value}(-${value}(/[1-9][0-9]*)?)?)`;
    return `${part}(,${part})*`;
  };
  const name = '[A-Za-z]{3}';
  const fields = ['[0-5]?[0-9]', '([01]?[0-9]|2[0-3])', '(0?[1-9]|[12][0-9]|3[01])'];
  return `^${[...fields, `(0?[1-9]|1[0-2]|${name})`, `([0-7]|${name})`].map(field).join(' +')}$`;
})();

/**
 * @param name the field name for the error message
 * @param example a suitable schedule for the field
 */
export function scheduleField(name: string, example: string): z.ZodString {
  return z
    .string()
    .max(100)
    .meta(
      rules({
        rule: `self.matches('${pattern}')`,
        message: `${name} must be a five-field cron expression, such as ${example}`,
      }),
    );
}

/** @param name the field name for the error message */
export function timeZoneField(name: string): z.ZodString {
  return z
    .string()
    .min(1)
    .max(64)
    .meta(
      rules({
        rule: "timestamp('2026-01-01T00:00:00Z').getHours(self) >= 0",
        message: `${name} must be an IANA time zone, such as Europe/Berlin`,
      }),
    );
}
