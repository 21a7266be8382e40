/** The warnings of `quorate status` about the members' certificates. */
import type { ApiStatus } from '../client/api/status.ts';

const DAY_MS = 24 * 60 * 60_000;
const WARNING_MS = 30 * DAY_MS;

export function certificateWarnings(
  statuses: readonly Pick<ApiStatus, 'name' | 'certificates'>[],
  nowMs: number,
): string[] {
  return statuses.flatMap(({ name, certificates = [] }) =>
    certificates.flatMap(({ use, not_after_ms: endMs, problem, warning }) => {
      const tense = endMs < nowMs ? 'expired' : 'expires';
      const expiry = `the ${use} certificate of ${name} ${tense} at ${new Date(endMs).toISOString()}: renew it`;
      return [
        ...(endMs - nowMs <= WARNING_MS ? [expiry] : []),
        ...(problem === undefined ? [] : [`${name} has not loaded its ${use} TLS files: ${problem}`]),
        ...(warning === undefined ? [] : [`on ${name}, ${warning}`]),
      ];
    }),
  );
}
