/** Asks the pod that archives the log why it is not ready: it goes on trying, so Kubernetes has no last words of it. */
import { isIPv6 } from 'node:net';
import { z } from 'zod';

/** What `quorate backup follow` answers on its health port, in the form in which a member tells its readiness. */
const readiness = z.object({ checks: z.array(z.object({ ok: z.boolean(), message: z.string().optional() })) });

const DEADLINE_MS = 2000;

/** Null when it is well, does not answer, or is of an earlier release, which says nothing. */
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
