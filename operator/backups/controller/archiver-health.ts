/**
 * Asks the log archiver pod for its timeline, and why it is not ready. The archiver retries instead of exiting, so it
 * leaves no termination message.
 */
import { isIPv6 } from 'node:net';
import * as z from 'zod';
import { podFetch } from '../../members/pod-fetch.ts';

/** The health response of `quorate backup follow`, in the same format as a member's readiness response. */
const readiness = z.object({
  checks: z.array(z.object({ ok: z.boolean(), message: z.string().optional() })),
  timeline: z.object({ number: z.int().min(1), every_revision_since: z.string().nullable() }).optional(),
});

export type ArchiverHealth = Pick<z.output<typeof readiness>, 'timeline'> & { readonly problem: string | null };

const DEADLINE_MS = 2000;

/** Null if the archiver does not respond. */
export async function archiverHealth(
  ip: string,
  port: number,
  fetch: (url: string, init: RequestInit) => Promise<Response>,
): Promise<ArchiverHealth | null> {
  try {
    const url = `http://${isIPv6(ip) ? `[${ip}]` : ip}:${port}/readyz`;
    const response = await podFetch(fetch)(url, { signal: AbortSignal.timeout(DEADLINE_MS) });
    const { checks, timeline } = readiness.parse(await response.json());
    return { problem: checks.find(({ ok, message }) => !ok && message)?.message ?? null, timeline };
  } catch {
    return null;
  }
}
