/** Determines the user of one request from its token or certificate, and how long that identity lasts. */

import { RequestError } from '../../../platform/runtime/request-error.ts';
import type { ClientRequest } from '../../admission/client-request.ts';
import type { AuthState, User } from '../../store/commands/index.ts';
import type { Member, RequestOptions } from '../api/types.ts';
import { streamsEndMs } from './short-lived-tokens.ts';
import type { Tokens } from './user-tokens.ts';

/** The caller's credentials. Both the token and the certificate are optional. */
export type Credentials = {
  readonly token: () => string | undefined;
  /** The common name of the client certificate, if the trusted CA issued it. It can be empty. */
  readonly certificateName: () => string | null;
  /** The wall-clock time, which is comparable between members. Token expiry is based on it. */
  readonly nowMs: () => number;
  readonly tokens: Tokens;
  /** `--require-auth`: the caller is rejected while authentication is disabled. */
  readonly areRequired?: boolean;
  /** Why the caller lacks a certificate, if the member requires one while authentication is disabled. */
  readonly certificateProblem?: string | null;
  /** As in etcd, an established watch continues after its user's password has changed. */
  readonly watchesOutlivePassword?: boolean;
};

const CONFIRMATION: RequestOptions = { timeoutMs: 60_000 };
const TOKEN_REQUIRED = 'authentication is enabled: send a token from POST /v3/auth/authenticate';

export class CallerIdentity {
  readonly #credentials: Credentials;
  readonly #request: ClientRequest;
  /** The user at the last verification. It is cached, so that a request outlives its token's TTL. */
  #user: User | null = null;
  /** The signing key at the last verification. */
  #tokenKey = '';
  /**
   * A stream is established once its token has passed in a state that was current during the request. Only then does it
   * outlive its token, because a lagging member accepts tokens that were revoked before the request.
   */
  #stream: 'Unconfirmed' | 'Confirming' | 'Established' = 'Unconfirmed';
  #streamEndMs: number | undefined;

  constructor(credentials: Credentials, request: ClientRequest) {
    this.#credentials = credentials;
    this.#request = request;
  }

  /** Null until the credentials have passed. */
  get userName(): string | null {
    return this.#user?.name ?? null;
  }

  /** @throws RequestError unless the credentials identify a user in this state */
  userIn(state: AuthState, concernsKeys: boolean): User {
    const verified = this.#user;
    if (verified !== null) {
      const known = state.users.find(({ name }) => name === verified.name);
      if (known === undefined) throw unauthenticated('the user was deleted');
      if (this.#request.isStream) this.#checkStreamEnd();
      const isUnchanged = known.changedAt === verified.changedAt && state.tokenKey === this.#tokenKey;
      if (isUnchanged || this.#stream === 'Established') return known;
    }
    const { token: given, certificateName, nowMs, tokens } = this.#credentials;
    const token = given();
    const user =
      token === undefined
        ? state.users.find(({ name }) => name === certificateName())
        : tokens.userOf(state, token, nowMs(), concernsKeys);
    if (!user) {
      const unknown = this.unknownUserIn(state);
      if (unknown === null) throw unauthenticated(TOKEN_REQUIRED);
      this.#request.authFailure = { kind: 'Certificate', user: unknown };
      throw new UnknownCertificateUser();
    }
    this.#user = user;
    this.#tokenKey = state.tokenKey;
    recordUser(this.#request, user.name);
    return user;
  }

  /** The certificate's name, if it is the request's only credential and no user has it. */
  unknownUserIn({ users }: AuthState): string | null {
    const { token, certificateName } = this.#credentials;
    const name = token() === undefined ? certificateName() : null;
    return users.some((user) => user.name === name) ? null : name;
  }

  /**
   * After a leak, users change the password and then the stored secrets, which the old password's watch must not
   * deliver. A call that waits for a lock also watches, but delivers nothing and keeps its place in the queue.
   */
  checkPassword(state: AuthState): void {
    if (this.#stream !== 'Established' || !state.isEnabled) return;
    if (!this.#request.isStream || this.#credentials.watchesOutlivePassword) return;
    if (this.userIn(state, false).passwordHash !== this.#user!.passwordHash)
      throw unauthenticated("the user's password has changed: log in again");
  }

  /** The stream does not wait for this, because it must work without a quorum. After a failure, its next check retries. */
  establishStream(member: Pick<Member, 'readBarrier' | 'servingAuth'>): void {
    if (this.#stream !== 'Unconfirmed' || this.#user === null || this.#credentials.token() === undefined) return;
    this.#stream = 'Confirming';
    member
      .readBarrier(CONFIRMATION)
      .then(() => {
        this.userIn(member.servingAuth(), false);
        this.#stream = 'Established';
      })
      .catch(() => {
        this.#stream = 'Unconfirmed';
      });
  }

  #checkStreamEnd(): void {
    const { token: given, nowMs } = this.#credentials;
    if (this.#streamEndMs === undefined) {
      const token = given();
      this.#streamEndMs = token === undefined ? Number.POSITIVE_INFINITY : streamsEndMs(token);
    }
    if (nowMs() >= this.#streamEndMs) throw unauthenticated('the short-lived token has expired: log in again');
  }
}

/** To the client, this looks like missing credentials, so that a client with a password logs in. */
export class UnknownCertificateUser extends RequestError {
  constructor() {
    super('unauthenticated', TOKEN_REQUIRED);
  }
}

/** Names the caller in diagnostics. */
export function recordUser(request: ClientRequest, name: string | null): void {
  request.user = name;
  request.client.user = name;
}

function unauthenticated(message: string): RequestError {
  return new RequestError('unauthenticated', message);
}
