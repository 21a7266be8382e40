/**
 * User tokens compatible with etcd's `jwt` type. They are signed with the administrator's key, by a member or by any
 * other holder of the private key. Each token carries the auth revision at which it was issued.
 */
import type { KeyObject } from 'node:crypto';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import type { AuthState, User } from '../../store/commands/index.ts';
import { type JwtMethodName, jwtMethods } from './jwt-method.ts';
import { shortLivedClaims } from './short-lived-tokens.ts';
import { type Claims, encodeJson, invalidToken, type Tokens } from './user-tokens.ts';
import { VerifiedTokens } from './verified-tokens.ts';

export type JwtOptions = {
  readonly method: JwtMethodName;
  /** The key with which this member signs tokens, or null if it only verifies them. */
  readonly signingKey: KeyObject | null;
  readonly verifyingKey: KeyObject;
  readonly ttlMs: number;
};

type Verified = Claims & { readonly nbf?: number };

const SHAPE = /^([\w-]+)\.([\w-]+)\.([\w-]+)$/;

export class JwtTokens implements Tokens {
  readonly #options: JwtOptions;
  readonly #header: string;
  readonly #known: VerifiedTokens<Verified> = new VerifiedTokens();

  constructor(options: JwtOptions) {
    this.#options = options;
    this.#header = encodeJson({ alg: options.method, typ: 'JWT' });
  }

  get canIssue(): boolean {
    return this.#options.signingKey !== null;
  }

  issue({ revision }: AuthState, { name }: User, nowMs: number, isShortLived = false): string | null {
    const { method, signingKey, ttlMs } = this.#options;
    if (signingKey === null) return null;
    const expiry = isShortLived ? shortLivedClaims(nowMs, ttlMs) : { exp: Math.floor((nowMs + ttlMs) / 1000) };
    const claims: Claims = { username: name, revision, ...expiry };
    const content = `${this.#header}.${encodeJson(claims)}`;
    return `${content}.${jwtMethods[method].sign(content, signingKey).toString('base64url')}`;
  }

  userOf(state: AuthState, token: string, nowMs: number, concernsKeys: boolean): User {
    const { username, revision, exp, nbf } = this.#verified(token);
    const seconds = nowMs / 1000;
    if ((exp !== undefined && seconds >= exp) || (nbf !== undefined && seconds < nbf)) throw invalidToken();
    // As in etcd, a change to the token's user invalidates the token. Calls that access keys are stricter: they reject
    // the token after any change to users or roles. A token with a future revision is rejected, because it could never
    // be revoked.
    const user = state.users.find(({ name }) => name === username);
    // Enabling authentication raises the auth revision here, but not in etcd. For compatibility, a token from the
    // revision just before that change still counts as current.
    const current = state.enabledAt === state.revision ? state.revision - 1 : state.revision;
    const oldest = concernsKeys ? current : (user?.changedAt ?? 0);
    if (revision < oldest || revision > state.revision) throw outdated();
    if (user === undefined)
      throw new RequestError('permission_denied', `the token's user '${username}' does not exist`);
    return user;
  }

  #verified(token: string): Verified {
    const known = this.#known.claimsOf(token);
    if (known !== undefined) return known;
    const [, header = '', body = '', signature = ''] = SHAPE.exec(token) ?? [];
    const { method, verifyingKey } = this.#options;
    // Always use the configured method, not the one in the token. This prevents `alg: none` and the use of a public
    // key as an HMAC secret.
    if (!isOfMethod(decodeJson(header), method)) throw invalidToken();
    const bytes = Buffer.from(signature, 'base64url');
    if (!jwtMethods[method].verify(`${header}.${body}`, bytes, verifyingKey)) throw invalidToken();
    const claims = decodeJson(body);
    if (!isClaims(claims)) throw invalidToken();
    this.#known.add(token, claims);
    return claims;
  }
}

/**
 * Whether the header names the configured method. A header with critical extensions (RFC 7515 section 4.1.11) is
 * rejected, because none is supported.
 */
function isOfMethod(header: Readonly<Record<string, unknown>> | null, method: JwtMethodName): boolean {
  return header?.['alg'] === method && header['crit'] === undefined;
}

function isClaims(claims: Readonly<Record<string, unknown>> | null): claims is Verified {
  if (claims === null) return false;
  const isTime = (value: unknown): boolean => value === undefined || typeof value === 'number';
  const { username, revision, exp, nbf } = claims;
  return typeof username === 'string' && typeof revision === 'number' && isTime(exp) && isTime(nbf);
}

function decodeJson(text: string): Readonly<Record<string, unknown>> | null {
  try {
    const value: unknown = JSON.parse(Buffer.from(text, 'base64url').toString());
    return typeof value === 'object' && value !== null ? (value as Readonly<Record<string, unknown>>) : null;
  } catch {
    return null;
  }
}

function outdated(): RequestError {
  return new RequestError(
    'auth_outdated',
    'the token was issued for a different revision of users and roles: authenticate again',
  );
}
