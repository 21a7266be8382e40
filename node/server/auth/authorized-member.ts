/**
 * The one place that checks a client's permissions, on every protocol. It gives a caller the operations of a member,
 * each checked as the table in api/operations.ts says. While authentication is disabled, everything is allowed, unless
 * the member requires authentication or a certificate.
 */

import { RequestError } from '../../../platform/runtime/request-error.ts';
import type { ClientRequest } from '../../admission/client-request.ts';
import {
  ANY_USER,
  BY_MEMBER,
  clientIn,
  isReadOnly,
  isRoot,
  type Need,
  type Needs,
  permits,
  toAccess,
} from '../../store/cluster/index.ts';
import { type AuthState, acceptsWrites, sourceOf } from '../../store/commands/index.ts';
import type { EncodeKeys, Keys, Lease, LeaseId, Proposer, Sized } from '../../store/types.ts';
import { type Effect, HANDLER_NEEDS, OPERATIONS, type Rule } from '../api/operations.ts';
import type { Member, Operations, ProposalOptions, ReadOptions, RequestOptions, WatchOptions } from '../api/types.ts';
import { CallerIdentity, type Credentials, recordUser, UnknownCertificateUser } from './caller-identity.ts';
import { describeAttachedKey, describeKeys, permissionDenied, rootRequired } from './permission-errors.ts';
import { AuthenticationRequired, CertificateRequired, Restricted } from './restriction-errors.ts';

export { CertificateRequired, type Credentials, Restricted, UnknownCertificateUser };

/** Diagnostics show only the start of a key. */
const MAX_RECORDED_KEY_BYTES = 1024;

/** Whether the caller is an administrator in this state. @throws if it must be one and is not */
export type AdminCheck = (state: AuthState) => boolean;

export type AdminCredentials = { readonly hasToken: boolean; readonly check: AdminCheck };

/** The other two operations also check the keys that they find, so they have their own methods. */
type PlainOperation = Exclude<keyof Operations, 'leases' | 'leaseKeys'>;
type AnyRule = Rule<unknown[], Effect>;
const RULES = OPERATIONS as Readonly<Record<keyof Operations, AnyRule>>;
/** One request for an operation of the table. */
type Invocation = { readonly name: keyof Operations; readonly rule: AnyRule; readonly args: unknown[] };
type HandlerWork = keyof typeof HANDLER_NEEDS;

/** A call to the leader is repeated if users or roles change between its check and its effect. */
const MAX_LEADER_ATTEMPTS = 3;
/** A stream has no timeout of its own. */
const STREAM_RECHECK: RequestOptions = { timeoutMs: 5000 };

export class AuthorizedMember {
  readonly #member: Member;
  readonly #credentials: Credentials;
  /** Receives the caller's name and keys, for diagnostics. */
  readonly #request: ClientRequest;
  #watchCount = 0;
  /** Created on demand, so that a request without authentication does not pay for it. */
  #knownIdentity: CallerIdentity | null = null;
  #adminCheck: AdminCheck | null = null;
  /** The checks that `recheck` repeats. */
  #lasting: Map<string, () => void> | null = null;

  constructor(member: Member, credentials: Credentials, request: ClientRequest) {
    this.#member = member;
    this.#credentials = credentials;
    this.#request = request;
  }

  /** Whether the caller has administrator credentials that are valid now. */
  get isAdministrator(): boolean {
    return this.#adminCheck?.(this.#member.auth()) === true;
  }

  /** Whether the request identifies a user. Also true if the member requires none. */
  get isUser(): boolean {
    return this.#passes(ANY_USER);
  }

  /** Grants all permissions in the states in which `check` passes. A certificate's standing depends on the users. */
  recognizeAdministrator(check: AdminCheck): void {
    check(this.#member.auth());
    this.#adminCheck = check;
  }

  /** Checks the permission for a handler's own work, now and in each `recheck`. @throws RequestError */
  require<W extends HandlerWork>(work: W, ...args: Parameters<(typeof HANDLER_NEEDS)[W]>): void {
    const needs = (HANDLER_NEEDS[work] as (...args: unknown[]) => Needs)(...args);
    this.#checkUntilEnd(work, () => this.#check(this.#member.auth(), needs));
    if (work === 'administer') this.#request.client.isAdministrator = true;
  }

  /** Repeats the checks that last for the whole request. Call before sending a response or a chunk. */
  recheck(): void {
    if (this.#lasting !== null) for (const check of this.#lasting.values()) check();
    if (this.#request.isStream) this.#knownIdentity?.establishStream(this.#member);
  }

  /** Checks that the credential of a watch stream still holds, as each batch of events does. @throws RequestError */
  recheckWatcher(): void {
    const state = this.#member.auth();
    this.#check(state, ANY_USER);
    this.#knownIdentity?.checkPassword(state);
  }

  /** Runs an operation of the member, with the checks that its row in api/operations.ts names. */
  perform<N extends PlainOperation>(name: N, ...args: Parameters<Operations[N]>): ReturnType<Operations[N]> {
    return this.#perform(invocationOf(name, args)) as ReturnType<Operations[N]>;
  }

  async leases(options: ReadOptions): Promise<readonly Lease[]> {
    const leases = await this.#perform(invocationOf('leases', [options]));
    // As in etcd, list all leases or none, because a filtered list would look complete.
    if (!this.#mayDoAll) await this.leaseKeys(null, () => [], { ...options, consistency: 'serializable' });
    return leases as readonly Lease[];
  }

  leaseKeys<Page extends Sized>(
    lease: LeaseId | null,
    encode: EncodeKeys<Page>,
    options: ReadOptions,
  ): Promise<Page[]> {
    const checkAndEncode = (keys: readonly Buffer[]): Page => {
      this.#checkAttached(keys, 'Read', lease);
      return encode(keys);
    };
    return this.#read(invocationOf('leaseKeys', [lease, checkAndEncode, options])) as Promise<Page[]>;
  }

  #perform(invocation: Invocation): unknown {
    const { rule, args } = invocation;
    if (rule.range !== undefined) this.#recordRange(rule.range(...args));
    const refusal = acceptsWrites(this.#member.replication()) ? null : this.#replaceDenial(invocation);
    if (refusal !== null) return Promise.reject(refusal);
    switch (rule.effect) {
      case 'Local':
        if (rule.needs !== null) this.#check(this.#member.auth(), invocation);
        return this.#run(invocation);
      case 'Read':
        return this.#read(invocation);
      case 'Watch':
      case 'Stream':
        return this.#open(invocation);
      case 'Log':
        return this.#propose(invocation);
      case 'Leader':
        return this.#callLeader(invocation);
    }
  }

  /** The error that takes precedence, if the caller would be denied. The primary may know its token or permission. */
  #replaceDenial(invocation: Invocation): RequestError | null {
    const {
      rule: { dependsOn, needs },
      args,
    } = invocation;
    const refusal = this.#member.unavailableError(typeof dependsOn === 'function' ? dependsOn(...args) : dependsOn);
    return refusal === null || needs === null || this.#passes(invocation) ? null : refusal;
  }

  #passes(asked: Needs | Invocation): boolean {
    try {
      this.#check(this.#member.auth(), asked);
      return true;
    } catch {
      return false;
    }
  }

  /** @param more added to the options, which are the last argument */
  #run({ name, args }: Invocation, more?: Partial<ProposalOptions & WatchOptions>): Promise<unknown> {
    if (more !== undefined) args[args.length - 1] = { ...(args.at(-1) as RequestOptions), ...more };
    return Reflect.apply(this.#member[name], this.#member, args);
  }

  async #read(invocation: Invocation): Promise<unknown> {
    let before = this.#member.auth();
    try {
      this.#check(before, invocation);
    } catch (error) {
      const options = optionsOf(invocation) as ReadOptions | undefined;
      if (options?.consistency !== 'linearizable') throw error;
      before = await this.#recheckDenial(error, invocation);
    }
    const result = await this.#run(invocation);
    // The applied state is now at least as new as the state that was read.
    const after = this.#member.servingAuth();
    if (after !== before) this.#check(after, invocation);
    return result;
  }

  /**
   * Repeats a denied check in the newest state, because a lagging member may lack a grant and clients do not retry a
   * denial. etcd also confirms its quorum first, so health checks count a denial as healthy.
   *
   * @returns the state in which the check has passed
   */
  async #recheckDenial(error: unknown, invocation: Invocation, options = optionsOf(invocation)): Promise<AuthState> {
    if (!isDenial(error)) throw error;
    await this.#member.readBarrier(options);
    const state = this.#member.servingAuth();
    this.#check(state, invocation);
    return state;
  }

  async #open(invocation: Invocation): Promise<unknown> {
    const isWatch = invocation.rule.effect === 'Watch';
    // The traffic of a stream with several watches belongs to no single range.
    if (isWatch && ++this.#watchCount > 1) this.#request.range = null;
    const needs = needsOf(invocation);
    try {
      this.#check(this.#member.auth(), needs);
    } catch (error) {
      await this.#recheckDenial(error, invocation, STREAM_RECHECK);
    }
    const check = (): void => {
      const state = this.#member.servingAuth();
      this.#check(state, needs);
      if (isWatch) this.#knownIdentity?.checkPassword(state);
      this.#knownIdentity?.establishStream(this.#member);
    };
    const source = (await this.#run(invocation, isWatch ? { beforeBatch: check } : undefined)) as { close?(): unknown };
    try {
      // A refusal ends only one watch, and not the others of its stream.
      if (isWatch) check();
      else this.#checkUntilEnd(invocation.name, check);
    } catch (error) {
      await source.close?.();
      throw error;
    }
    // The other streams are snapshots and the log, which only administrators may read.
    if (!isWatch) this.#request.client.isAdministrator = true;
    return source;
  }

  /** Not an async function, so that a write without authentication costs no extra promise. */
  #propose(invocation: Invocation): Promise<unknown> {
    const state = this.#member.auth();
    if (state.isEnabled) return this.#runAuthorized(state, invocation);
    try {
      if (this.#credentials.areRequired && !this.isAdministrator) throw new AuthenticationRequired();
      this.#check(state, invocation);
    } catch (error) {
      return error instanceof Restricted ? this.#proposeIfEnabled(error, invocation) : Promise.reject(error as Error);
    }
    return this.#runAs(clientIn(state), this.#credentials.certificateName() || null, invocation);
  }

  /** A lagging member may not know yet that authentication is enabled. */
  async #proposeIfEnabled(refusal: Restricted, invocation: Invocation): Promise<unknown> {
    await this.#member.readBarrier(optionsOf(invocation));
    const state = this.#member.servingAuth();
    if (!state.isEnabled) throw refusal;
    return this.#runAuthorized(state, invocation);
  }

  async #callLeader(invocation: Invocation): Promise<unknown> {
    const needs = needsOf(invocation);
    this.#check(this.#member.auth(), needs);
    if (this.#request.isStream) this.#knownIdentity?.establishStream(this.#member);
    for (let attempt = 1; ; attempt += 1) {
      // Administration is rare, so it can afford to start from the newest state.
      if (attempt > 1 || needs.rank === 'Root') await this.#member.readBarrier(optionsOf(invocation));
      const isLast = attempt === MAX_LEADER_ATTEMPTS;
      // A burst of changes to other users must not let a lease expire. The member then vouches for the renewal, having
      // checked it in a state that was current during the request.
      const proposerIn = isLast && needs.rank === 'User' ? () => BY_MEMBER : clientIn;
      try {
        return await this.#runAuthorized(this.#member.auth(), invocation, proposerIn);
      } catch (error) {
        if (isLast || !(error instanceof RequestError && error.code === 'auth_outdated')) throw error;
      }
    }
  }

  /** The proposer names the state in which the caller was checked, whatever changes while its leases are checked. */
  async #runAuthorized(state: AuthState, invocation: Invocation, proposerIn = clientIn): Promise<unknown> {
    const needs = needsOf(invocation);
    let checkedIn = state;
    try {
      this.#check(state, needs);
    } catch (error) {
      checkedIn = await this.#recheckDenial(error, invocation);
    }
    const proposer = proposerIn(checkedIn);
    for (const lease of needs.leases) if (!this.#mayDoAll) await this.#checkLease(lease, invocation);
    return this.#runAs(proposer, this.#knownIdentity?.userName ?? null, invocation);
  }

  #runAs(proposer: Proposer, user: string | null, invocation: Invocation): Promise<unknown> {
    return this.#run(invocation, user === null ? { proposer } : { proposer, user });
  }

  #checkUntilEnd(name: string, check: () => void): void {
    check();
    this.#lasting ??= new Map();
    this.#lasting.set(name, check);
  }

  /**
   * @param asked the needs, or an invocation, whose needs are computed only if authentication is enabled
   * @throws RequestError unauthenticated, permission_denied
   */
  #check(state: AuthState, asked: Needs | Invocation, describe: (keys: Keys) => string = describeKeys): void {
    if (this.#adminCheck?.(state)) return;
    if (!state.isEnabled) {
      this.#checkRestrictions();
      return;
    }
    const { rank, keys, exempts, acceptsAnyCertificate } = 'rule' in asked ? needsOf(asked) : asked;
    if (acceptsAnyCertificate && this.#identity.unknownUserIn(state) !== null) return;
    const user = this.#identity.userIn(state, keys.length > 0);
    if (rank === 'Root' && !isRoot(state, user.name) && !exempts?.(user)) throw rootRequired(user.name);
    const missing = keys.find((need) => !permits(state, user.name, need));
    if (missing !== undefined)
      throw permissionDenied(user.name, missing.right, describe(missing), isReadOnly(state, user.name));
  }

  /** Applies the member's own settings, while authentication is disabled. */
  #checkRestrictions(): void {
    const { areRequired, certificateProblem } = this.#credentials;
    // A standby cannot enable authentication. It serves the reads that its source would serve.
    const needsAuth = areRequired && sourceOf(this.#member.replication()) === null;
    if (!needsAuth && certificateProblem == null) return;
    // A member without data cannot know whether authentication is enabled. Its error sends the client to another one.
    this.#member.servingAuth();
    throw needsAuth ? new AuthenticationRequired() : new CertificateRequired(certificateProblem!);
  }

  /**
   * Checks a permission on the keys of leases. The caller did not name these keys and may not be allowed to know them,
   * so the error names only the lease.
   *
   * @param lease the lease that the keys are attached to, or null for the keys of all leases
   */
  #checkAttached(keys: readonly Buffer[], right: Need['right'], lease: LeaseId | null): void {
    const needs = toAccess(
      keys.map((key) => ({ key, rangeEnd: null })),
      right,
    );
    this.#check(this.#member.servingAuth(), needs, () => describeAttachedKey(lease));
  }

  /** Attaching keys to a lease, renewing it and revoking it require write permission for all its keys. */
  async #checkLease(lease: LeaseId, invocation: Invocation): Promise<void> {
    const check = (keys: readonly Buffer[]): Sized => {
      this.#checkAttached(keys, 'Write', lease);
      return [];
    };
    // One permission usually covers all keys of a lease. Its keep-alives then need not wait for a large read.
    const maySkip = (span: Keys): boolean => {
      const state = this.#member.auth();
      return !state.isEnabled || permits(state, this.#identity.userIn(state, true).name, { ...span, right: 'Write' });
    };
    const options = { ...optionsOf(invocation), isForKeepAlive: invocation.name === 'keepAlive' };
    await this.#member.leaseKeys(lease, check, { ...options, maySkip, consistency: 'linearizable' });
  }

  get #identity(): CallerIdentity {
    this.#knownIdentity ??= new CallerIdentity(this.#credentials, this.#request);
    return this.#knownIdentity;
  }

  get #mayDoAll(): boolean {
    const state = this.#member.auth();
    return !state.isEnabled || this.isAdministrator || isRoot(state, this.#identity.userIn(state, false).name);
  }

  #recordRange(range: Keys | null): void {
    this.#request.range ??= range && truncateRange(range);
    if (!this.#member.auth().isEnabled) recordUser(this.#request, this.#credentials.certificateName() || null);
  }
}

/** Whether the error says that the caller lacks a permission. */
export function isRefusal(error: unknown): error is RequestError {
  return (
    error instanceof RequestError && ['unauthenticated', 'auth_outdated', 'permission_denied'].includes(error.code)
  );
}

/** Whether a newer state may lift the refusal, which a new login would not. */
function isDenial(error: unknown): boolean {
  return (
    error instanceof Restricted ||
    error instanceof UnknownCertificateUser ||
    (error instanceof RequestError && error.code === 'permission_denied')
  );
}

function invocationOf<N extends keyof Operations>(name: N, args: Parameters<Operations[N]>): Invocation {
  return { name, rule: RULES[name], args };
}

function needsOf({ rule: { needs }, args }: Invocation): Needs {
  return typeof needs === 'function' ? needs(...args) : needs!;
}

function optionsOf({ args }: Invocation): RequestOptions {
  return args.at(-1) as RequestOptions;
}

/** A stream outlives its refused and canceled watches, whose keys are no longer charged. */
function truncateRange(range: Keys): Keys {
  const { key, rangeEnd } = range;
  // Every request passes here, so the usual case allocates nothing.
  if (Math.max(key.length, rangeEnd?.length ?? 0) <= MAX_RECORDED_KEY_BYTES) return range;
  return { key: truncateKey(key), rangeEnd: rangeEnd && truncateKey(rangeEnd) };
}

function truncateKey(key: Buffer): Buffer {
  return key.length > MAX_RECORDED_KEY_BYTES ? Buffer.alloc(MAX_RECORDED_KEY_BYTES, key) : key;
}
