/** A member closes the connection of an expired certificate without giving a reason, so the CLI checks its own. */

const LONGEST_NOTICE_MS = 30 * 24 * 3_600_000;

type Dates = { readonly validFromDate: Date; readonly validToDate: Date };

/** @returns a warning, or null if the certificate is valid and not about to expire */
export function describeExpiry(file: string, { validFromDate, validToDate }: Dates, nowMs: number): string | null {
  const format = (date: Date): string => date.toISOString().replace('.000', '');
  const leftMs = validToDate.getTime() - nowMs;
  if (leftMs < 0) return `the certificate ${file} expired on ${format(validToDate)}, and members reject it: renew it`;
  if (nowMs < validFromDate.getTime())
    return `the certificate ${file} is not valid before ${format(validFromDate)}: check this machine's clock`;
  // Short-lived certificates are renewed automatically, well before the last tenth of their lifetime.
  const noticeMs = Math.min(LONGEST_NOTICE_MS, (validToDate.getTime() - validFromDate.getTime()) / 10);
  return leftMs < noticeMs ? `the certificate ${file} expires on ${format(validToDate)}: renew it` : null;
}
