/** The refusals of a member whose settings restrict its clients while authentication is disabled. */
import { RequestError } from '../../../platform/runtime/request-error.ts';

/** No login helps, because there are no logins without authentication. So the message names the setting. */
export class Restricted extends RequestError {
  constructor(message: string) {
    super('unauthenticated', message);
  }
}

export class AuthenticationRequired extends Restricted {
  constructor() {
    super(
      'this member serves no clients until authentication is enabled: run quorate auth enable --grant-root with ' +
        "an administrator's certificate. To give every accepted client full access instead, as with certificates " +
        "alone, remove require-auth from each member's settings, and restart the members",
    );
  }
}

export class CertificateRequired extends Restricted {
  constructor(problem: string) {
    super(
      `this member requires a client certificate while authentication is disabled, but ${problem}. Use a ` +
        'certificate from --client-tls-ca. To admit clients without one, enable authentication, or start the ' +
        'members with --client-tls-require-client-cert=false',
    );
  }
}
