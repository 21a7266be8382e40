/** Logs failed logins, rejected tokens and certificates without a user. A line never contains a password or a token. */
import { PLACEHOLDER_TOKEN } from '../../../client/api/placeholder-token.ts';
import type { Log } from '../../../platform/runtime/log.ts';
import { RateLimitedLog } from '../../../platform/runtime/rate-limited-log.ts';
import type { Admission } from '../../admission/admission.ts';

const LINES_PER_HOST = 5;
const MAX_NAME_CHARACTERS = 128;

export function logAuthFailures(admission: Admission, log: Log): void {
  const limited = (event: string) =>
    new RateLimitedLog((line) => log('warn', event, line), admission.clock, LINES_PER_HOST);
  const logs = { Login: limited('login_failed'), Token: limited('token_rejected') };
  // Every probe of `etcdctl endpoint health` with such a certificate causes a refusal, so it is no warning.
  const certificates = new RateLimitedLog((line) => log('info', 'certificate_user_unknown', line), admission.clock, 1);
  admission.onRequestEnd(({ authFailure: failure, client, method }) => {
    if (failure === null || (failure.kind === 'Token' && failure.token === PLACEHOLDER_TOKEN)) return;
    if (failure.kind === 'Certificate') {
      const user = failure.user.slice(0, MAX_NAME_CHARACTERS);
      return certificates.log(`${client.host.address} ${user}`, () => ({ client: client.address, user, method }));
    }
    logs[failure.kind].log(client.host.address, () => ({
      client: client.address,
      user: (failure.kind === 'Login' ? failure.user : claimedUserOf(failure.token))?.slice(0, MAX_NAME_CHARACTERS),
      method,
      reason: failure.reason,
    }));
  });
}

/** The user that a token names, without verifying it. */
function claimedUserOf(token: string): string | undefined {
  try {
    const { username } = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString());
    return typeof username === 'string' ? username : undefined;
  } catch {
    return undefined;
  }
}
