/**
 * Wraps a member with the permissions of one caller. All client requests go through it, on every protocol. While
 * authentication is disabled, everything is allowed, unless `--require-auth` is set. Otherwise, calls require an
 * authenticated user or the root role, with a few exceptions such as `status`.
 *
 * A lagging member may not know yet that a permission was revoked. A write therefore carries the auth revision that
 * authorized it, and is checked against the current revision at apply time. A read is authorized again when it
 * completes.
 */

import type { ApiReadiness } from '../../../client/types.ts';
import type { Admission } from '../../admission/admission.ts';
import type { ClientRequest } from '../../admission/client-request.ts';
import type { BootstrapRecord, JoinRecord, RecoveryRecord, SnapshotSource } from '../../storage/types.ts';
import { isRoot, type Need, type Needs, needsOf, permits } from '../../store/auth/authorization.ts';
import { type AuthState, ROOT } from '../../store/auth/state.ts';
import { isMemberCommand } from '../../store/commands.ts';
import type { Lineage } from '../../store/lineage.ts';
import { mainRangeOf } from '../../store/main-range.ts';
import type { EncodeKeys, Sized } from '../../store/reads/encoded-pages.ts';
import type { HistoryPage, KeyHistory } from '../../store/reads/key-history.ts';
import type { RevisionAt } from '../../store/reads/revision-at.ts';
import type { StateHash } from '../../store/reads/store-reads.ts';
import { type Replication, sourceOf } from '../../store/replication/state.ts';
import type {
  Command,
  Failed,
  Keys,
  LaggingWatch,
  Lease,
  LeaseId,
  MembershipChange,
  Range,
  RangeResult,
  Result,
  Txn,
  TxnResult,
  WatchOptions,
} from '../../store/types.ts';
import { MappedWatch } from '../mapped-watch.ts';
import type { MemberStatus } from '../member-status.ts';
import { RequestError } from '../request-error.ts';
import type {
  Member,
  MemberEvent,
  MemberPosition,
  ReadOptions,
  RequestOptions,
  Watch,
  WriteOptions,
} from '../types.ts';
import type { PrefixStatus } from '../writes/quota-guard.ts';
import { describeAttachedKey, describeKeys, permissionDenied, rootRequired } from './permission-errors.ts';
import type { Tokens } from './user-tokens.ts';

/** The caller's credentials. Both the token and the certificate are optional. */
export type Credentials = {
  readonly token: () => string | undefined;
  /** The common name of the client certificate, if the trusted CA issued it. */
  readonly certificateName: () => string | null;
  /** The wall-clock time, which is comparable between members. Token expiry is based on it. */
  readonly nowMs: () => number;
  readonly tokens: Tokens;
  /** `--require-auth`: the caller is rejected while authentication is disabled. */
  readonly areRequired?: boolean;
};

export class AuthorizedMember implements Member {
  readonly #inner: Member;
  readonly #credentials: Credentials;
  /** Receives the caller's name and keys, for diagnostics. */
  readonly #request: ClientRequest;
  #watchCount = 0;
  /**
   * The authenticated user of this call or stream. The name is cached, so that a stream continues after its token
   * expires.
   */
  #userName: string | null = null;
  #isAdministrator = false;

  constructor(inner: Member, credentials: Credentials, request: ClientRequest) {
    this.#request = request;
    this.#inner = inner;
    this.#credentials = credentials;
  }

  get admission(): Admission {
    return this.#inner.admission;
  }

  /** The user's name, or null while authentication is disabled. @throws RequestError */
  get userName(): string | null {
    const state = this.#inner.auth();
    return state.isEnabled ? this.#nameIn(state, false) : null;
  }

  /** Gives root's permissions to a caller that presented the admin token instead of root's credentials. */
  becomeRoot(): void {
    this.#userName = ROOT;
    this.#isAdministrator = true;
  }

  /** Exempts the caller from `--require-auth`. It grants nothing while authentication is enabled. */
  admitAdministrator(): void {
    this.#isAdministrator = true;
  }

  /** @throws RequestError unless the caller is an authenticated user */
  assertUser(): void {
    this.#check(userNeeds);
  }

  /** @throws RequestError unless the caller has the root role */
  assertRoot(): void {
    this.#check(rootNeeds);
  }

  status(): Promise<MemberStatus> {
    return this.#inner.status();
  }

  readiness(): ApiReadiness {
    return this.#inner.readiness();
  }

  position(): MemberPosition {
    return this.#inner.position();
  }

  assertHasLeader(): void {
    this.#inner.assertHasLeader();
  }

  auth(): AuthState {
    return this.#inner.auth();
  }

  onEvent(listener: (event: MemberEvent) => void): () => void {
    return this.#inner.onEvent(listener);
  }

  async revisionAt(wallMs: number, options: ReadOptions): Promise<RevisionAt> {
    return this.#read(userNeeds, () => this.#inner.revisionAt(wallMs, options));
  }

  propose(command: Command, options: WriteOptions): Promise<Result> {
    this.#recordRange(mainRangeOf(command));
    const state = this.#inner.auth();
    if (state.isEnabled) return this.#proposeAuthorized(state, command, options);
    if (this.#awaitsAuth) return Promise.reject(authRequired());
    const user = this.#credentials.certificateName();
    // Without an auth revision, the store would take the command for a member's own.
    const stamped = isMemberCommand(command) ? { ...options, authRevision: 0 } : options;
    return this.#inner.propose(command, user === null ? stamped : { ...stamped, user });
  }

  async #proposeAuthorized(state: AuthState, command: Command, options: WriteOptions): Promise<Result> {
    const needs = needsOf(command);
    this.#check(needs);
    for (const lease of needs.leases) await this.#checkLease(lease, options);
    // The checks above have set the user name.
    const user = this.#userName!;
    return this.#inner.propose(command, { ...options, authRevision: state.revision, user });
  }

  async raiseFormat(format: number, options: RequestOptions): Promise<void> {
    await this.#checkRootNow(options);
    return this.#inner.raiseFormat(format, options);
  }

  replication(): Replication {
    return this.#inner.replication();
  }

  limits(): readonly PrefixStatus[] {
    this.#check(rootNeeds);
    return this.#inner.limits();
  }

  range(range: Range, options: ReadOptions): Promise<RangeResult> {
    this.#recordRange(range);
    return this.#read(needsOf(range), () => this.#inner.range(range, options));
  }

  async read(txn: Txn, options: ReadOptions): Promise<TxnResult | Failed> {
    this.#recordRange(mainRangeOf(txn));
    return this.#read(needsOf(txn), () => this.#inner.read(txn, options));
  }

  /** Read permission for a key includes seeing who wrote it. */
  async history(key: Buffer, page: HistoryPage, options: ReadOptions): Promise<KeyHistory> {
    this.#recordRange(alone(key));
    return this.#read(toAll([alone(key)], 'Read'), () => this.#inner.history(key, page, options));
  }

  async erased(): Promise<void> {
    this.#check(rootNeeds);
    await this.#inner.erased();
  }

  async defragment(): Promise<void> {
    this.#check(rootNeeds);
    await this.#inner.defragment();
  }

  caughtUp(options: RequestOptions): Promise<void> {
    return this.#inner.caughtUp(options);
  }

  async readBarrier(options: RequestOptions): Promise<void> {
    await this.#inner.readBarrier(options);
  }

  async watch(options: WatchOptions): Promise<Watch> {
    this.#recordRange(options);
    // The traffic of a stream with several watches belongs to no single range.
    if (++this.#watchCount > 1) this.#request.range = null;
    const needs = toAll([options], 'Read');
    this.#check(needs);
    const watch = await this.#inner.watch(options);
    // The watch ends when the caller loses read permission for the watched keys.
    return new MappedWatch(watch, { beforeBatch: () => this.#check(needs) });
  }

  laggingWatches(limit: number): readonly LaggingWatch[] {
    this.#check(rootNeeds);
    return this.#inner.laggingWatches(limit);
  }

  async keepAlive(lease: LeaseId, options: RequestOptions): Promise<{ readonly ttlSeconds: number }> {
    this.#check(userNeeds);
    if (this.#inner.auth().isEnabled) await this.#checkLease(lease, options);
    return this.#inner.keepAlive(lease, options);
  }

  async timeToLive(
    lease: LeaseId,
    options: RequestOptions,
  ): Promise<{ readonly lease: Lease; readonly remainingSeconds: number }> {
    return this.#read(userNeeds, () => this.#inner.timeToLive(lease, options));
  }

  async leases(options: ReadOptions): Promise<readonly Lease[]> {
    const leases = await this.#read(userNeeds, () => this.#inner.leases(options));
    // As in etcd, list all leases or none, because a filtered list would look complete.
    if (!this.#mayDoAll) await this.leaseKeys(null, () => [], { ...options, consistency: 'serializable' });
    return leases;
  }

  async leaseKeys<Page extends Sized>(
    lease: LeaseId | null,
    encode: EncodeKeys<Page>,
    options: ReadOptions,
  ): Promise<Page[]> {
    const checkAndEncode = (keys: readonly Buffer[]): Page => {
      this.#checkAttached(keys, 'Read', lease);
      return encode(keys);
    };
    return this.#read(userNeeds, () => this.#inner.leaseKeys(lease, checkAndEncode, options));
  }

  async cluster(options: RequestOptions): ReturnType<Member['cluster']> {
    return this.#read(userNeeds, () => this.#inner.cluster(options));
  }

  /** Requires no permission, because only a member without a cluster can bootstrap, and such a member has no users. */
  bootstrap(record: BootstrapRecord): Promise<BootstrapRecord> {
    return this.#inner.bootstrap(record);
  }

  join(record: JoinRecord): Promise<void> {
    return this.#inner.join(record);
  }

  async recover(record: RecoveryRecord): Promise<void> {
    this.#check(rootNeeds);
    await this.#inner.recover(record);
  }

  async changeMembership(
    change: MembershipChange,
    expectedConfigIndex: number | null,
    options: RequestOptions,
  ): Promise<{ readonly id: number; readonly configIndex: number }> {
    await this.#checkRootNow(options);
    return this.#inner.changeMembership(change, expectedConfigIndex, options);
  }

  async transferLeader(to: number | null, options: RequestOptions): Promise<number> {
    await this.#checkRootNow(options);
    return this.#inner.transferLeader(to, options);
  }

  async membersWithoutSpace(options: RequestOptions): Promise<readonly number[]> {
    this.#check(userNeeds);
    return this.#inner.membersWithoutSpace(options);
  }

  corruptMembers(): readonly number[] {
    return this.#inner.corruptMembers();
  }

  membersOverQuota(): readonly number[] {
    return this.#inner.membersOverQuota();
  }

  async hash(revision: number, request?: ClientRequest): Promise<StateHash> {
    return this.#read(rootNeeds, () => this.#inner.hash(revision, request));
  }

  async quorumHash(revision: number): Promise<string> {
    return this.#read(rootNeeds, () => this.#inner.quorumHash(revision));
  }

  async openSnapshot(): Promise<SnapshotSource> {
    this.#check(rootNeeds);
    const source = await this.#inner.openSnapshot();
    try {
      this.#check(rootNeeds);
      return source;
    } catch (error) {
      await source.close();
      throw error;
    }
  }

  lineage(): Lineage {
    return this.#inner.lineage();
  }

  async readLog(from: number, signal: AbortSignal): Promise<AsyncIterable<Buffer>> {
    this.#check(rootNeeds);
    return this.#inner.readLog(from, signal);
  }

  async #read<T>(needs: Needs, read: () => Promise<T>): Promise<T> {
    const before = this.#inner.auth();
    this.#check(needs);
    const result = await read();
    // The read has waited for the quorum, so any revocation from before it started has been applied by now.
    if (this.#inner.auth() !== before) this.#check(needs);
    return result;
  }

  /**
   * Checks for the root role against linearizable auth state. Used for calls that are not checked again at apply time.
   */
  async #checkRootNow(options: RequestOptions): Promise<void> {
    this.#check(rootNeeds);
    await this.#inner.readBarrier(options);
    this.#check(rootNeeds);
  }

  /** @throws RequestError unauthenticated, permission_denied */
  #check({ rank, keys }: Needs, describe: (keys: Keys) => string = describeKeys): void {
    const state = this.#inner.auth();
    if (!state.isEnabled) {
      // A standby cannot enable authentication. It serves the reads that its source would serve.
      if (this.#awaitsAuth && sourceOf(this.#inner.replication()) === null) throw authRequired();
      return;
    }
    const name = this.#nameIn(state, keys.length > 0);
    if (rank === 'Root' && !isRoot(state, name)) throw rootRequired(name);
    const missing = keys.find((need) => !permits(state, name, need));
    if (missing !== undefined) throw permissionDenied(name, missing.right, describe(missing));
  }

  /**
   * Checks a permission on the keys of leases. The caller did not name these keys and may not be allowed to know them,
   * so the error names only the lease.
   *
   * @param lease the lease that the keys are attached to, or null for the keys of all leases
   */
  #checkAttached(keys: readonly Buffer[], right: Need['right'], lease: LeaseId | null): void {
    this.#check(toAll(keys.map(alone), right), () => describeAttachedKey(lease));
  }

  /**
   * Checks the permission to attach keys to a lease, renew it or revoke it. That requires write permission for all its
   * keys.
   */
  async #checkLease(lease: LeaseId, options: RequestOptions): Promise<void> {
    if (this.#mayDoAll) return;
    const check = (keys: readonly Buffer[]): Sized => {
      this.#checkAttached(keys, 'Write', lease);
      return [];
    };
    // One permission usually covers all keys of a lease. Its keep-alives then need not wait for a large read.
    const maySkip = (span: Keys): boolean => {
      const state = this.#inner.auth();
      return !state.isEnabled || permits(state, this.#nameIn(state, true), { ...span, right: 'Write' });
    };
    await this.#inner.leaseKeys(lease, check, { ...options, maySkip, consistency: 'linearizable' });
  }

  get #awaitsAuth(): boolean {
    return this.#credentials.areRequired === true && !this.#isAdministrator;
  }

  get #mayDoAll(): boolean {
    const state = this.#inner.auth();
    return !state.isEnabled || isRoot(state, this.#nameIn(state, false));
  }

  #recordRange(range: Keys | null): void {
    this.#request.range ??= range;
    if (!this.#inner.auth().isEnabled) this.#recordUser(this.#credentials.certificateName());
  }

  #recordUser(name: string | null): void {
    this.#request.user = name;
    this.#request.client.user = name;
  }

  #nameIn(state: AuthState, concernsKeys: boolean): string {
    if (this.#userName !== null) {
      const present = state.users.some(({ name }) => name === this.#userName);
      if (!present) throw unauthenticated('the user was deleted');
      return this.#userName;
    }
    const { token: given, certificateName, nowMs, tokens } = this.#credentials;
    const token = given();
    const user =
      token === undefined
        ? state.users.find(({ name }) => name === certificateName())
        : tokens.userOf(state, token, nowMs(), concernsKeys);
    if (!user) throw unauthenticated('authentication is enabled: send a token from POST /v3/auth/authenticate');
    this.#userName = user.name;
    this.#recordUser(user.name);
    return user.name;
  }
}

const userNeeds: Needs = { rank: 'User', keys: [], leases: [] };
const rootNeeds: Needs = { rank: 'Root', keys: [], leases: [] };

function toAll(ranges: readonly Keys[], right: Need['right']): Needs {
  return { ...userNeeds, keys: ranges.map(({ key, rangeEnd }) => ({ key, rangeEnd, right })) };
}

function alone(key: Buffer): Keys {
  return { key, rangeEnd: null };
}

function authRequired(): RequestError {
  return unauthenticated(
    'this member serves no clients until an administrator enables authentication (--require-auth)',
  );
}

function unauthenticated(message: string): RequestError {
  return new RequestError('unauthenticated', message);
}
