/**
 * Users' tokens. Those of the simple kind are JWTs (RFC 7519, HS256), signed with a key that is replicated, so that
 * every member takes what any of them has given. A token is void once its user has another password, and does not end by
 * time: programs log in once and go on for years, and no member could know that another one is still shown their token.
 */
import { createHash, createSecretKey, type KeyObject } from 'node:crypto';
import type { AuthState, User } from '../../store/auth/state.ts';
import { RequestError } from '../request-error.ts';
import { jwtMethods } from './jwt-method.ts';
import { VerifiedTokens } from './verified-tokens.ts';

/** One kind of tokens, as `--auth-token` chooses it. */
export type Tokens = {
  /** False when this member only verifies tokens that an external issuer signs. */
  readonly canIssue: boolean;
  /** A new token for the user; null when this member has no key to sign with. */
  issue(state: AuthState, user: User, nowMs: number): string | null;
  /**
   * The user whose token this is.
   *
   * @param concernsKeys whether the call reads or writes keys
   * @throws RequestError unauthenticated, and for JWTs with the administrator's keys auth_outdated, permission_denied
   */
  userOf(state: AuthState, token: string, nowMs: number, concernsKeys: boolean): User;
};

export type Claims = { readonly username: string; readonly revision: number; readonly exp?: number };

/** `password` is the mark of the password that the token was given for. Tokens of release 0.1.0 have none. */
type SimpleClaims = Claims & { readonly password?: string | undefined };

const METHOD = 'HS256';
const HEADER = encodeJson({ alg: METHOD, typ: 'JWT' });

export class SimpleTokens implements Tokens {
  readonly canIssue = true;
  readonly #known: VerifiedTokens<SimpleClaims> = new VerifiedTokens();
  /** The key that the remembered tokens were verified with. */
  #tokenKey = '';
  /** The marks of passwords, since clients show a token with each call. A user that is changed is another object. */
  readonly #passwordMarks = new WeakMap<User, string>();

  issue(state: AuthState, user: User): string {
    const password = user.passwordHash === null ? undefined : this.#passwordMark(user);
    const claims: SimpleClaims = { username: user.name, revision: user.changedAt, password };
    const content = `${HEADER}.${encodeJson(claims)}`;
    return `${content}.${jwtMethods[METHOD].sign(content, keyOf(state)).toString('base64url')}`;
  }

  userOf(state: AuthState, token: string, nowMs: number): User {
    const claims = this.#verified(state, token);
    // Members of release 0.1.0 gave tokens for five minutes. One that has ended must not come back to life.
    if (claims.exp !== undefined && nowMs / 1000 >= claims.exp) throw invalidToken();
    const user = state.users.find(({ name }) => name === claims.username);
    if (user === undefined) throw invalidToken();
    // A role that is granted or taken away must not stop a program that has logged in: its rights are looked up with each call.
    const isGood =
      claims.password === undefined ? user.changedAt === claims.revision : this.#passwordMark(user) === claims.password;
    if (!isGood) throw invalidToken();
    return user;
  }

  /** Tells a password from the next one. Nobody who reads a token can guess passwords by it: they are hashed with a random salt. */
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
  // Only our own header is accepted, byte for byte: a token cannot choose the algorithm that it is checked by.
  if (state.tokenKey === '' || !content.startsWith(`${HEADER}.`)) return null;
  const signature = Buffer.from(token.slice(end + 1), 'base64url');
  if (!jwtMethods[METHOD].verify(content, signature, keyOf(state))) return null;
  return JSON.parse(Buffer.from(content.slice(HEADER.length + 1), 'base64url').toString()) as SimpleClaims;
}

function keyOf({ tokenKey }: AuthState): KeyObject {
  return createSecretKey(tokenKey, 'base64');
}
