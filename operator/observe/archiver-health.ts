/**
 * Asks the log archiver pod why it is not ready. The archiver retries instead of exiting, so it leaves no termination
 * message.
 */
import { isIPv6 } from 'node:net';
import * as z from 'zod';

/** The health response of `quorate backup follow`, in the same format as a member's readiness response. */
const readiness = z.object({ checks: z.array(z.object({ ok: z.boolean(), message: z.string().optional() })) });

const DEADLINE_MS = 2000;

/** Null if the archiver is healthy, does not respond, or runs an earlier release that reports no reason. */
export async function archiverProblem(
  ip: string,
  port: number,
  fetch: (url: string, init: RequestInit) => Promise<Response>,
): Promise<string | null> {
  try {
    const url = `http://${isIPv6(ip) ? `[${ip}]` : ip}:${port}/readyz`;
    const response = await fetch(url, { signal: AbortSignal.timeout(DEADLINE_MS) });
    const { checks } = readiness.parse(await response.json());
    return checks.find(({ ok, message }) => !ok && message)?.message ?? null;
  } catch {
    return null;
  }
}
