/** Logs the first refusal of each limit in every minute. */

import type { Log } from '../../platform/runtime/log.ts';
import { RateLimitedLog } from '../../platform/runtime/rate-limited-log.ts';
import type { Admission } from '../admission/admission.ts';
import { LIMITS } from '../admission/limit-table.ts';
import { displayUser } from './display-text.ts';

export function logRefusals({ limits, clock }: Admission, log: Log): void {
  const lines = new RateLimitedLog((fields) => log('warn', 'limit_exceeded', fields), clock);
  limits.onRefusal = (limit, { address, user }, reason) =>
    lines.log(limit, () => ({ limit, client: address, user: displayUser(user), reason, remedy: LIMITS[limit].remedy }));
}
