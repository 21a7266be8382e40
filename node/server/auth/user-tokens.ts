/**
 * User tokens. The `simple` type is a JWT (RFC 7519, HS256) signed with a replicated key, so every member accepts the
 * tokens of every other. A password change invalidates the user's tokens. By default, tokens do not expire, because
 * programs log in once and run for years, and a member cannot know whether a token is still in use on another member.
 */
import { createHash, createSecretKey, type KeyObject } from 'node:crypto';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import type { AuthState, User } from '../../store/commands/index.ts';
import { IdleTokens } from './idle-tokens.ts';
import { jwtMethods } from './jwt-method.ts';
import { shortLivedClaims } from './short-lived-tokens.ts';
import { VerifiedTokens } from './verified-tokens.ts';

/** A token type, as selected by `--auth-token`. */
export type Tokens = {
  /** False when this member only verifies tokens that an external issuer signs. */
  readonly canIssue: boolean;
  /** Resolves once the signing key is usable. */
  prepare?(): Promise<void>;
  /**
   * Returns a new token for the user, or null if this member has no signing key.
   *
   * @param isShortLived see short-lived-tokens.ts
   */
  issue(state: AuthState, user: User, nowMs: number, isShortLived?: boolean): string | null;
  /**
   * Returns the user that the token belongs to.
   *
   * @param concernsKeys whether the call reads or writes keys
   * @throws RequestError `unauthenticated`; for the `jwt` type, also `auth_outdated` and `permission_denied`
   */
  userOf(state: AuthState, token: string, nowMs: number, concernsKeys: boolean): User;
};

export type Claims = { readonly username: string; readonly revision: number; readonly exp?: number };

/** `password` is a fingerprint of the password for which the token was issued. Tokens from release 0.1.0 have none. */
type SimpleClaims = Claims & { readonly password?: string | undefined; readonly iat?: number };

const METHOD = 'HS256';
const HEADER = encodeJson({ alg: METHOD, typ: 'JWT' });

export class SimpleTokens implements Tokens {
  readonly canIssue = true;
  readonly #known: VerifiedTokens<SimpleClaims> = new VerifiedTokens();
  /** The key with which the cached tokens were verified. */
  #tokenKey = '';
  /**
   * Caches password fingerprints, because clients send a token with every call. Any change replaces the `User` object,
   * which invalidates its entry.
   */
  readonly #passwordMarks = new WeakMap<User, string>();
  readonly #idle: IdleTokens | null;

  /** @param ttlMs how long a token may stay unused, or null for no limit */
  constructor(ttlMs: number | null = null, clockLeadMs: () => number = () => 0) {
    this.#idle = ttlMs === null ? null : new IdleTokens(ttlMs, clockLeadMs);
  }

  issue(state: AuthState, user: User, nowMs: number, isShortLived = false): string {
    const password = user.passwordHash === null ? undefined : this.#passwordMark(user);
    const iat = nowMs / 1000;
    const expiry = isShortLived ? shortLivedClaims(nowMs) : {};
    const claims: SimpleClaims = { username: user.name, revision: user.changedAt, password, iat, ...expiry };
    const content = `${HEADER}.${encodeJson(claims)}`;
    return `${content}.${jwtMethods[METHOD].sign(content, keyOf(state)).toString('base64url')}`;
  }

  userOf(state: AuthState, token: string, nowMs: number): User {
    const claims = this.#verified(state, token);
    if (claims.exp !== undefined && nowMs / 1000 >= claims.exp) throw invalidToken();
    const user = state.users.find(({ name }) => name === claims.username);
    if (user === undefined) throw invalidToken();
    // Granting or revoking a role must not log a client out. Its permissions are looked up on every call anyway.
    const isGood =
      claims.password === undefined ? user.changedAt === claims.revision : this.#passwordMark(user) === claims.password;
    if (!isGood) throw invalidToken();
    if (this.#idle?.renew(user.name, (claims.iat ?? 0) * 1000, nowMs) === false) throw invalidToken();
    return user;
  }

  /**
   * A fingerprint that changes with the password. It does not help an attacker to guess the password, because the
   * password hash has a random salt.
   */
  #passwordMark(user: User): string {
    const known = this.#passwordMarks.get(user);
    if (known !== undefined) return known;
    const mark = createHash('sha256').update(String(user.passwordHash)).digest('base64url');
    this.#passwordMarks.set(user, mark);
    return mark;
  }

  #verified(state: AuthState, token: string): SimpleClaims {
    if (state.tokenKey !== this.#tokenKey) {
      this.#known.forgetAll();
      this.#tokenKey = state.tokenKey;
    }
    const known = this.#known.claimsOf(token);
    if (known !== undefined) return known;
    const claims = verifiedClaims(state, token);
    if (claims === null) throw invalidToken();
    this.#known.add(token, claims);
    return claims;
  }
}

export function invalidToken(): RequestError {
  return new RequestError('unauthenticated', 'the token is not valid');
}

export function encodeJson(value: object): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url');
}

function verifiedClaims(state: AuthState, token: string): SimpleClaims | null {
  const end = token.lastIndexOf('.');
  const content = token.slice(0, Math.max(end, 0));
  // Accept only this exact header, so that a token cannot choose the algorithm that verifies it.
  if (state.tokenKey === '' || !content.startsWith(`${HEADER}.`)) return null;
  const signature = Buffer.from(token.slice(end + 1), 'base64url');
  if (!jwtMethods[METHOD].verify(content, signature, keyOf(state))) return null;
  return JSON.parse(Buffer.from(content.slice(HEADER.length + 1), 'base64url').toString()) as SimpleClaims;
}

function keyOf({ tokenKey }: AuthState): KeyObject {
  return createSecretKey(tokenKey, 'base64');
}
