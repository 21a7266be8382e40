/**
 * Authorizes administrative calls by a token from the token file or by an administrator's client certificate. If
 * neither is configured, every caller is allowed.
 */

import { createHash, timingSafeEqual } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { Duplex } from 'node:stream';
import { PLACEHOLDER_TOKEN } from '../../../client/api/placeholder-token.ts';
import type { Log } from '../../../platform/runtime/log.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { documentText } from '../../../platform/text/utf8.ts';
import { certificateOf, explainRefusal, type ValidCertificate } from '../../http2/client-certificate.ts';
import type { AdminCredentials } from '../../server/auth/authorized-member.ts';
import { isRoot } from '../../store/cluster/index.ts';
import { type AuthState, REFUSAL_PHRASES } from '../../store/commands/index.ts';

export type AdminAuth = {
  /**
   * A file with one token per line, so that a new token can be rolled out before the old one is removed. Administrative
   * calls are rare, so each call reads the file and changes take effect immediately. Null disables tokens.
   */
  readonly tokenFile: string | null;
  /**
   * Common names or DNS names of the client certificates that may administer. `'Any'` accepts every certificate from
   * the client CA, except those marked as user certificates (see `isOfUser`). Null disables administration by
   * certificate.
   */
  readonly certificateNames: readonly string[] | 'Any' | null;
  /**
   * `--admin-certificates`: whether an accepted certificate must also name a user with the root role while
   * authentication is enabled. `root`, the default: yes. `any`: no.
   */
  readonly certificatePolicy?: 'root' | 'any';
};

/** The parts of an HTTP/1.1 or gRPC request that carry credentials. */
export type AdminRequest = {
  readonly headers: { readonly authorization?: string | undefined };
  readonly socket: Duplex | null;
};

/** Reads the administrator credentials of a request. */
export async function adminCredentialsOf(auth: AdminAuth, request: AdminRequest, log: Log): Promise<AdminCredentials> {
  const hasToken = await hasAdminToken(request.headers.authorization, auth.tokenFile, log);
  return { hasToken, check: (users) => hasToken || checkWithoutToken(auth, users, request) };
}

/**
 * @returns true for an administrator's certificate; false if the caller's user decides, or if neither tokens nor
 * certificates are configured
 * @throws RequestError `unauthenticated` or `permission_denied`
 */
function checkWithoutToken(auth: AdminAuth, users: AuthState, request: AdminRequest): boolean {
  if (auth.tokenFile === null && auth.certificateNames === null) return false;
  const token = bearerToken(request.headers.authorization);
  // A user's token overrides the certificate, as on all other calls.
  if (users.isEnabled && token !== null) return false;
  const shown = certificateOf(request);
  const certificate = shown.kind === 'Valid' ? shown : null;
  const isAccepted = certificate !== null && hasAcceptedName(certificate, auth.certificateNames);
  if (isAccepted && !lacksRequiredRole(certificate, auth, users)) return true;
  if (token !== null && token !== PLACEHOLDER_TOKEN && auth.tokenFile !== null) {
    throw new RequestError('unauthenticated', 'the administrative token is not valid');
  }
  if (certificate !== null && auth.certificateNames !== null) {
    const advice = isAccepted
      ? `: authentication is enabled, so its common name must be a user with the root role (see ${REFUSAL_PHRASES.CertificateLacksRoot})`
      : '';
    throw new RequestError(
      'permission_denied',
      `the client certificate of '${certificate.commonNames.join(', ')}' is not an administrator's${advice}`,
    );
  }
  const credentials = [
    ...(auth.tokenFile === null ? [] : ["an 'Authorization: Bearer TOKEN' header"]),
    ...(auth.certificateNames === null ? [] : ['a client certificate']),
  ];
  const rejection = shown.kind === 'Refused' ? `; ${explainRefusal(shown.code)}` : '';
  throw new RequestError(
    'unauthenticated',
    `this administrative call requires ${credentials.join(' or ')}${rejection}`,
  );
}

/** Whether an `authorization` header carries a token from the token file. */
export async function hasAdminToken(
  authorization: string | undefined,
  tokenFile: string | null,
  log: Log,
): Promise<boolean> {
  const token = bearerToken(authorization);
  return token !== null && tokenFile !== null && (await isToken(token, tokenFile, log));
}

/**
 * The scheme is optional, as in etcd's gateway. Otherwise a token without it, or `Bearer` with an empty token, would let
 * the client certificate make the call.
 */
export function bearerToken(header: string | undefined): string | null {
  return /^(?:Bearer +)?(\S+) *$/i.exec(header ?? '')?.[1] ?? null;
}

const readsInProgress = new Map<string, Promise<Buffer>>();

/** Thousands of concurrent reads would use up the file descriptors and threads that the store needs. */
function readShared(file: string): Promise<Buffer> {
  const read = readsInProgress.get(file) ?? readFile(file).finally(() => readsInProgress.delete(file));
  readsInProgress.set(file, read);
  return read;
}

async function isToken(token: string, tokenFile: string, log: Log): Promise<boolean> {
  let content: string;
  try {
    content = documentText(await readShared(tokenFile), 'it');
  } catch (error) {
    // Fail closed.
    log('error', 'api_admin_token_unreadable', { file: tokenFile, err: error });
    return false;
  }
  const given = digest(token);
  let isValid = false;
  for (const line of content.split('\n')) {
    const valid = line.trim();
    if (valid !== '' && timingSafeEqual(given, digest(valid))) isValid = true;
  }
  return isValid;
}

/**
 * Tokens are compared by hash, because `timingSafeEqual` requires equal lengths and the length of the secret must not
 * leak.
 */
function digest(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}

function hasAcceptedName(
  { commonNames, dnsNames, isOfUser }: ValidCertificate,
  names: AdminAuth['certificateNames'],
): boolean {
  if (names === null || isOfUser) return false;
  return names === 'Any' || [...commonNames, ...dnsNames].some((name) => names.includes(name));
}

/**
 * Whether the certificate needs the root role and lacks it. A certificate that names no existing user counts as lacking
 * the role. Otherwise, deleting a restricted user would give that user's certificate administrative access.
 */
function lacksRequiredRole({ user }: ValidCertificate, { certificatePolicy }: AdminAuth, users: AuthState): boolean {
  return users.isEnabled && certificatePolicy !== 'any' && (user === null || !isRoot(users, user));
}
