/** The context shared by all etcd services: the member, limits and common checks. */

import type { Log } from '../../platform/runtime/log.ts';
import { RequestError } from '../../platform/runtime/request-error.ts';
import { LIMITS } from '../admission/limit-table.ts';
import { findCertificateProblem } from '../http2/client-certificate.ts';
import type { ClientMover } from '../http2/client-mover.ts';
import type { Member, MemberInfo, MemberPosition } from '../server/api/types.ts';
import { type AdminCredentials, AuthorizedMember } from '../server/auth/authorized-member.ts';
import type { Tokens } from '../server/auth/user-tokens.ts';
import { type FailedCheck, listFailedChecks } from '../server/health/effects.ts';
import type { Fault, HealthEndpoint, Mode } from '../server/health/policy.ts';
import { etcdClusterId, etcdMemberId, etcdTerm } from '../store/cluster/index.ts';
import type { EngineReader } from '../store/engine/index.ts';
import { etcdError } from './errors.ts';
import type { Call } from './grpc/call.ts';
import type { CallMeter } from './grpc/method.ts';
import { Code, GrpcError } from './grpc/status.ts';
import { LockCalls } from './lock-calls.ts';
import { type Header, type Identity, identityOf } from './proto/header.ts';

export type EtcdLimits = {
  /** Maximum request size, set by `--max-request-size`. The gRPC message itself may be slightly larger. */
  readonly maxRequestBytes: number;
  /** Maximum number of compares in a transaction, and of operations in each branch including nested ones. */
  readonly maxTxnOperations: number;
  readonly requestTimeoutMs: number;
  readonly electionTimeoutMs: number;
  readonly maxCalls: number;
  /** Interval between progress notifications on an idle watch that requested them. */
  readonly watchProgressIntervalMs: number;
  /** How long a client may stall while reading a snapshot. */
  readonly maxStallMs: number;
};

/** Settings from the command line. They are documented at `ApiPolicies` in node/config/api-policies.ts. */
export type EtcdPolicies = {
  readonly anonymousStatus: boolean;
  readonly bcryptCost: number;
  readonly grpcGateway: boolean;
};

/** Limits that are not configurable. */
export const fixedLimits = {
  maxCalls: LIMITS.grpc_calls.capacity,
  maxStallMs: 5 * 60_000,
} as const satisfies Partial<EtcdLimits>;

/** The parts of a request that can carry administrator credentials. */
export type AdminRequest = {
  readonly headers: { readonly authorization?: string | undefined };
  readonly socket: Call['socket'];
};

/** etcd's rules for membership changes. */
export type ReconfigurationRules = {
  readonly strictReconfigCheck: boolean;
  readonly maxLearners: number | null;
  /** How long this member has been connected to a peer, or null if it is not. */
  readonly connectedMs: (id: number) => number | null;
};

export type EtcdOptions = {
  readonly member: Member;
  readonly mover: ClientMover;
  /** The member's faults, including `Draining`. */
  readonly faults: () => readonly Fault[];
  readonly limits: EtcdLimits;
  readonly policies: EtcdPolicies;
  /** The etcd version that this API reports. */
  readonly version: string;
  /** The URL scheme for peer addresses, which etcd's API reports as URLs. */
  readonly peerScheme: string;
  /** If set, calls wait for it. */
  readonly started?: Promise<void> | undefined;
  /** Set only if the member was started with etcd's flags. Otherwise, new members join with `quorate node --join`. */
  readonly reconfiguration?: ReconfigurationRules | undefined;
  /** Shared with the HTTP API. */
  readonly adminCredentialsOf: (request: AdminRequest) => Promise<AdminCredentials>;
  readonly tokens: Tokens;
  /** Converts the store's rows to a snapshot file in etcd's format. */
  readonly etcdSnapshotOf: (rows: EngineReader) => AsyncIterable<Buffer>;
  /** `--require-auth`: only administrators are served while authentication is disabled. */
  readonly requiresAuth?: boolean;
  /** Whether callers need a client certificate while authentication is disabled. */
  readonly requiresCertificate?: boolean;
  readonly log: Log;
  /** Called when a gRPC or gateway call ends, with its status code and duration. */
  readonly observe?: (path: string, code: string, seconds: number) => void;
  /** Present if etcd's metrics are on. */
  readonly meter?: CallMeter | undefined;
};

export class EtcdContext {
  /** Use `memberOf` for operations. */
  readonly member: MemberInfo;
  readonly mover: ClientMover;
  readonly lockCalls: LockCalls;
  readonly limits: EtcdLimits;
  readonly policies: EtcdPolicies;
  readonly version: string;
  readonly peerScheme: string;
  readonly tokens: Tokens;
  readonly etcdSnapshotOf: EtcdOptions['etcdSnapshotOf'];
  readonly reconfiguration: ReconfigurationRules | undefined;
  readonly #requiresAuth: boolean;
  readonly #requiresCertificate: boolean;
  readonly #faults: EtcdOptions['faults'];
  readonly #unchecked: Member;
  readonly #adminCredentialsOf: EtcdOptions['adminCredentialsOf'];
  #identity: { readonly clusterId: string; readonly memberId: number; readonly wire: Identity } | null = null;

  constructor({
    member,
    mover,
    faults,
    limits,
    policies,
    version,
    peerScheme,
    adminCredentialsOf,
    tokens,
    etcdSnapshotOf,
    reconfiguration,
    requiresAuth = false,
    requiresCertificate = false,
  }: EtcdOptions) {
    this.#requiresAuth = requiresAuth;
    this.#requiresCertificate = requiresCertificate;
    this.#faults = faults;
    this.#adminCredentialsOf = adminCredentialsOf;
    this.#unchecked = member;
    this.member = member;
    this.mover = mover;
    this.lockCalls = new LockCalls(member);
    this.limits = limits;
    this.etcdSnapshotOf = etcdSnapshotOf;
    this.policies = policies;
    this.version = version;
    this.peerScheme = peerScheme;
    this.tokens = tokens;
    this.reconfiguration = reconfiguration;
  }

  /** Whether the member runs as `quorate etcd`. */
  get hasEtcdFlags(): boolean {
    return this.reconfiguration !== undefined;
  }

  get mode(): Mode {
    return this.hasEtcdFlags ? 'etcd' : 'node';
  }

  /** The version of etcd's storage schema, which changes only with minor versions. */
  get storageVersion(): string {
    return this.version.replace(/\.\d+$/, '.0');
  }

  /** The member, restricted to the caller's permissions. */
  memberOf(call: Call): AuthorizedMember {
    // Cache the wrapper for the whole call, because the caller's identity cannot change during a stream.
    call.kept ??= new AuthorizedMember(
      this.#unchecked,
      {
        token: () => call.token,
        certificateName: () => call.certificateName,
        watchesOutlivePassword: this.hasEtcdFlags,
        nowMs: Date.now,
        tokens: this.tokens,
        areRequired: this.#requiresAuth,
        certificateProblem: this.#requiresCertificate ? findCertificateProblem(call) : null,
      },
      call.request,
    );
    return call.kept as AuthorizedMember;
  }

  /**
   * Rejects callers that are not administrators.
   * - With authentication enabled, the check is left to `memberOf`, which requires the root role. The admin token
   *   counts as root, so that a lost root password can be reset.
   * - With authentication disabled, the admin token or a client certificate is required, if one is configured.
   *   Otherwise gRPC would bypass the protection of `/v1`.
   * @throws GrpcError, RequestError
   */
  async assertAdministrator(call: Call): Promise<void> {
    const headers = { authorization: call.metadata('authorization') };
    const { hasToken, check } = await this.#adminCredentialsOf({ headers, socket: call.socket });
    this.memberOf(call).recognizeAdministrator((users) => {
      if (users.isEnabled) return hasToken;
      try {
        check(users);
        return true;
      } catch (error) {
        if (!(error instanceof RequestError && error.code === 'unauthenticated')) throw error;
        // Use neither of etcd's usual messages. "user name is empty" would mislead, because there are no users. Clients
        // treat "invalid auth token" as an expired token, so etcdctl would retry a snapshot forever.
        call.noteRejectedToken(error.message);
        throw new GrpcError(Code.Unauthenticated, `etcdserver: ${error.message}`);
      }
    });
  }

  /** Checks the permission for the status, the members and the alarms. @throws RequestError */
  requireHealthAccess(call: Call): void {
    this.memberOf(call).require(this.hasEtcdFlags && call.isGrpc ? 'checkHealth' : 'describeCluster');
  }

  /**
   * Rejects the call on a learner of `quorate etcd`, which serves only local reads, as in etcd. A learner of
   * `quorate node` reports ready, so a load balancer sends it every kind of call.
   * @throws GrpcError, RequestError
   */
  assertServesAllCalls(call: Call): void {
    const { isLearner, membership, memberId } = this.member.position();
    if (!isLearner || !this.hasEtcdFlags) return;
    // A removed member is no voter either. clientv3 resumes a stream elsewhere only after `stopped`, but repeats a write
    // only after the learner's error.
    const isRemoved = membership?.members.every(({ id }) => id !== memberId) === true;
    throw etcdError(isRemoved && call.request.isStream ? 'stopped' : 'notForLearner');
  }

  listFailedChecks(endpoint: HealthEndpoint, excludedAlarms?: readonly string[]): FailedCheck[] {
    return listFailedChecks(this.#faults(), `${this.mode}.${endpoint}`, excludedAlarms);
  }

  /**
   * Builds a response header.
   *
   * @param revision the response's revision; defaults to the store's current revision
   * @throws RequestError if this member is not serving
   */
  header(revision?: number): Header {
    const position = this.member.position();
    return {
      identity: this.#wireIdentity(position),
      revision: revision ?? position.revision,
      raftTerm: etcdTerm(position.membership, position.term),
    };
  }

  #wireIdentity({ clusterId, memberId, membership }: MemberPosition): Identity {
    const known = this.#identity;
    if (known !== null && known.clusterId === clusterId && known.memberId === memberId) return known.wire;
    const wire = identityOf(
      BigInt(`0x${etcdClusterId({ clusterId, membership })}`),
      etcdMemberId(membership, memberId),
    );
    this.#identity = { clusterId, memberId, wire };
    return wire;
  }
}
