/** What all services are given: the member that they are a door to, the limits, and the checks that they share. */
import type { ApiReadiness } from '../../client/types.ts';
import { AuthorizedMember } from '../server/auth/authorized-member.ts';
import type { Tokens } from '../server/auth/user-tokens.ts';
import { RequestError } from '../server/request-error.ts';
import type { Member, MemberPosition } from '../server/types.ts';
import { etcdError } from './errors.ts';
import type { Call } from './grpc/call.ts';
import { Code, GrpcError } from './grpc/status.ts';
import { type Header, type Identity, identityOf } from './proto/header.ts';

export type EtcdLimits = {
  /** The most bytes in one request, as `--max-request-size` sets it; gRPC's own messages may be a little larger. */
  readonly maxRequestBytes: number;
  /** The most compares in a transaction, and the most operations in each branch with what they nest. */
  readonly maxTxnOperations: number;
  readonly requestTimeoutMs: number;
  readonly electionTimeoutMs: number;
  readonly maxCalls: number;
  readonly maxBufferedBytes: number;
  /** How often a quiet watch is told how far it is, if its caller wants that. */
  readonly watchProgressIntervalMs: number;
  /** How long the reader of a snapshot may take nothing. */
  readonly maxStallMs: number;
};

const mebibyte = 1024 * 1024;

/** Limits that are no settings. */
export const fixedLimits = {
  maxCalls: 20_000,
  maxBufferedBytes: 128 * mebibyte,
  maxStallMs: 5 * 60_000,
} as const satisfies Partial<EtcdLimits>;

/** The parts of a request that may show the right to administer. */
export type AdminRequest = {
  readonly headers: { readonly authorization?: string | undefined };
  readonly socket: unknown;
};

export type EtcdOptions = {
  readonly member: Member;
  /** The member's readiness, and that of a process which is about to end, as `/readyz` tells it. */
  readonly readiness: () => ApiReadiness;
  readonly limits: EtcdLimits;
  /** The version of etcd that this API presents itself as. */
  readonly version: string;
  /** The scheme of the addresses at which members reach each other: etcd's API gives them as URLs. */
  readonly peerScheme: 'http' | 'https';
  /**
   * Refuses a caller that does not show the right to administer, where one is configured. It is the HTTP API's own
   * check.
   */
  readonly assertAdmin: (request: AdminRequest) => Promise<void>;
  /** Whether a header `authorization` has the token for administrative calls. */
  readonly hasAdminToken: (authorization: string | undefined) => Promise<boolean>;
  readonly tokens: Tokens;
  readonly log: { error(fields: object, event: string): void };
  /** Told of each call, by gRPC or the gateway, when it is over: how it ended, and how long it took in seconds. */
  readonly observe?: (path: string, code: string, seconds: number) => void;
};

export class EtcdContext {
  /** The member with all rights. Whatever a caller asks for goes by way of `memberOf`. */
  readonly member: Member;
  readonly limits: EtcdLimits;
  readonly version: string;
  readonly peerScheme: 'http' | 'https';
  readonly tokens: Tokens;
  readonly #readiness: EtcdOptions['readiness'];
  readonly #assertAdmin: EtcdOptions['assertAdmin'];
  readonly #hasAdminToken: EtcdOptions['hasAdminToken'];
  #identity: { readonly clusterId: string; readonly memberId: number; readonly wire: Identity } | null = null;

  constructor({ member, readiness, limits, version, peerScheme, assertAdmin, hasAdminToken, tokens }: EtcdOptions) {
    this.#readiness = readiness;
    this.#assertAdmin = assertAdmin;
    this.#hasAdminToken = hasAdminToken;
    this.member = member;
    this.limits = limits;
    this.version = version;
    this.peerScheme = peerScheme;
    this.tokens = tokens;
  }

  /** The member with the rights of the caller. */
  memberOf(call: Call): AuthorizedMember {
    // One such member serves the whole call: the caller's identity does not change while a stream lasts.
    call.kept ??= new AuthorizedMember(this.member, {
      token: () => call.token,
      certificateName: () => call.certificateName,
      nowMs: Date.now,
      tokens: this.tokens,
    });
    return call.kept as AuthorizedMember;
  }

  /**
   * Refuses a caller that may not administer. Where users are known, the role root decides, and `memberOf` asks for it;
   * whoever shows the member's own token is root, so that a lost password of root locks nobody out for good. Until then
   * it takes that token or a client certificate, where one is configured: gRPC is no way around what guards `/v1`.
   *
   * @throws GrpcError, RequestError
   */
  async assertAdministrator(call: Call): Promise<void> {
    const authorization = call.metadata('authorization');
    if (this.member.auth().isEnabled) {
      if (await this.#hasAdminToken(authorization)) this.memberOf(call).becomeRoot();
      return;
    }
    try {
      await this.#assertAdmin({ headers: { authorization }, socket: call.socket });
    } catch (error) {
      // The error is not worded as etcd words a missing user name, because there are no users. Nor is it worded as an
      // invalid token: clients take that for one that is too old, and etcdctl would ask for a snapshot again without
      // end.
      if (error instanceof RequestError && error.code === 'unauthenticated') {
        throw new GrpcError(Code.Unauthenticated, `etcdserver: ${error.message}`);
      }
      throw error;
    }
  }

  /** Refuses a call that a learner cannot answer: it answers only with what it has. @throws GrpcError, RequestError */
  assertNotLearner(): void {
    if (this.member.position().isLearner) throw etcdError('notForLearner');
  }

  /**
   * The member's health: its readiness as in `/readyz`, and not good while members hold different keys, although such a
   * member still answers reads.
   *
   * @param ignored names of checks that do not count
   */
  health(ignored: readonly string[] = []): ApiReadiness {
    const { checks: ofMember } = this.#readiness();
    const hasCorrupt = this.member.corruptMembers().length > 0;
    const corrupt = { name: 'data_corruption', ok: false, message: 'ALARM CORRUPT' };
    const checks = (hasCorrupt ? [...ofMember, corrupt] : ofMember).filter(({ name }) => !ignored.includes(name));
    return { ready: checks.every(({ ok }) => ok), checks };
  }

  /**
   * The header of an answer.
   *
   * @param revision the one that the answer tells of; without it, the store's present one
   * @throws RequestError while this member does not serve
   */
  header(revision?: number): Header {
    const position = this.member.position();
    return { identity: this.#wireIdentity(position), revision: revision ?? position.revision, raftTerm: position.term };
  }

  #wireIdentity({ clusterId, memberId }: MemberPosition): Identity {
    const known = this.#identity;
    if (known !== null && known.clusterId === clusterId && known.memberId === memberId) return known.wire;
    const wire = identityOf(BigInt(`0x${clusterId}`), BigInt(memberId));
    this.#identity = { clusterId, memberId, wire };
    return wire;
  }
}
