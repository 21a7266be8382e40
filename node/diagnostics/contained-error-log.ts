/** Logs the errors that `Client.contain` keeps from ending the member. Any client could repeat them at any rate. */

import type { Log } from '../../platform/runtime/log.ts';
import { RateLimitedLog } from '../../platform/runtime/rate-limited-log.ts';
import type { Admission } from '../admission/admission.ts';

const LINES_PER_HOST_AND_MINUTE = 3;

export function logContainedErrors({ clients, clock }: Admission, log: Log): void {
  const lines = new RateLimitedLog(
    (fields) => log('error', 'client_connection_failed', fields),
    clock,
    LINES_PER_HOST_AND_MINUTE,
  );
  clients.onContainedError = (error, { address, host }) =>
    lines.log(host.address, () => ({ client: address, err: error }));
}
