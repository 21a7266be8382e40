/** Parses `/readyz?verbose`, which `quorate node` serves as JSON and `quorate etcd` in etcd's text format. */

import type { ApiReadiness } from '../api/status.ts';
import { errorFromResponse } from '../errors.ts';

const CHECK_LINE = /^\[([+-])\](\S+) (?:ok|failed: (.*))$/gm;

/** @throws {QuorateError} `invalid_answer` if the body has neither format */
export async function readReadiness(response: Response, endpoint: string): Promise<ApiReadiness> {
  const body = await response.text();
  const checks = [...body.matchAll(CHECK_LINE)].map(([, sign, name, message]) => ({
    name: name!,
    ok: sign === '+',
    ...(message === undefined ? {} : { message }),
  }));
  if (checks.length > 0) return { ready: response.ok, checks };
  try {
    const readiness = JSON.parse(body) as ApiReadiness;
    if (typeof readiness.ready === 'boolean') return readiness;
  } catch {
    // Reported below.
  }
  throw errorFromResponse(response.status, null, endpoint);
}
