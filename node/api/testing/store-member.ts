/** A member without Raft for API tests: the real store on an in-memory engine, with fault injection. */

import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import type { ApiReadiness } from '../../../client/types.ts';
import type { Admission } from '../../admission/admission.ts';
import { testAdmission } from '../../admission/testing/test-admission.ts';
import { systemClock } from '../../server/clock.ts';
import {
  type MemberStatus,
  type ParkedStatus,
  type RunningStatus,
  type ShownMembership,
  showMembership,
} from '../../server/member-status.ts';
import { RequestError } from '../../server/request-error.ts';
import { asRequestErrors, withRequestErrors } from '../../server/store-errors.ts';
import type { Member, MemberEvent, MemberPosition, ProposalOptions } from '../../server/types.ts';
import { type PrefixStatus, QuotaGuard } from '../../server/writes/quota-guard.ts';
import type { AuthState } from '../../store/auth/state.ts';
import { decodeProposal, encodeProposal } from '../../store/codec/codec.ts';
import { bootstrapRows } from '../../store/initial-state.ts';
import type { Replication } from '../../store/replication/state.ts';
import { Store, type StoreOptions } from '../../store/store.ts';
import { MemoryEngine } from '../../store/testing/memory-engine.ts';
import { applyBatch } from '../../store/testing/store-under-test.ts';
import type { Command, Lease, LeaseId, Membership, Result } from '../../store/types.ts';

const initialMembership: Membership = {
  configIndex: 1,
  lastMemberId: 2,
  members: [
    { id: 1, name: 'm1', peerAddress: '10.0.0.1:2380', incarnation: '1'.repeat(32) },
    { id: 2, name: 'm2', peerAddress: '10.0.0.2:2380', incarnation: '2'.repeat(32) },
  ],
  voters: [1],
  leaving: null,
};

const clusterId = '00000000000000c1';

export class StoreMember implements Member {
  readonly store: Store;
  /** How far the clock of `admission` is ahead. */
  nowMs = 0;
  readonly admission: Admission;
  /** The calls received, with their arguments. */
  readonly calls: [string, unknown][] = [];
  /** Thrown by every call except status and readiness. */
  failure: Error | null = null;
  /** Every proposal and range waits for this promise before it executes. */
  gate: Promise<unknown> = Promise.resolve();
  readinessResponse: ApiReadiness = { ready: true, checks: [{ name: 'leader', ok: true }] };
  /** Overrides for status fields. */
  statusChange: Partial<RunningStatus> = {};
  /** Why the member is parked (not participating in a cluster), or null if it is not. */
  parked: (Pick<ParkedStatus, 'reason' | 'message'> & Partial<ParkedStatus>) | null = null;
  membership: Membership = initialMembership;
  /** Client URLs by member ID. */
  clientUrls: Readonly<Record<number, string | undefined>> = { 1: 'http://127.0.0.1:2379' };
  isLearner = false;
  /** Simulates a prolonged loss of the leader. */
  isLeaderLost = false;
  snapshotChunks: Buffer[] = [];
  snapshotsOpen = 0;
  /** The chunks that `readLog` yields before it waits to be aborted. */
  logChunks: Buffer[] = [];
  watchesOpen = 0;
  readonly #listeners = new Set<(event: MemberEvent) => void>();
  #applying: Promise<unknown> = Promise.resolve();
  #sequence = 0;
  readonly #engine: MemoryEngine;
  readonly #guard = new QuotaGuard();

  private constructor(store: Store, engine: MemoryEngine, budgetBytes: number) {
    const clock = { ...systemClock, nowMs: () => performance.now() + this.nowMs };
    this.admission = testAdmission({ budgetBytes, maxOversizedBytes: 128 << 20 }, clock);
    this.store = store;
    this.#engine = engine;
  }

  static async open(options: Partial<StoreOptions> = {}, budgetBytes = 8_000_000): Promise<StoreMember> {
    const engine = new MemoryEngine();
    await engine.write(bootstrapRows({ clusterId, format: 3, membership: initialMembership }));
    return new StoreMember(
      await Store.open(engine, { maxQueuedBytesPerWatch: 1 << 20, ...options }),
      engine,
      budgetBytes,
    );
  }

  emit(event: MemberEvent): void {
    for (const listener of this.#listeners) listener(event);
  }

  get listenerCount(): number {
    return this.#listeners.size;
  }

  async status(): Promise<MemberStatus> {
    const { appliedIndex, format, revision, compactedRevision, corrupt, auth, replication } = this.store;
    const own = {
      name: 'm1',
      incarnation: '1'.repeat(32),
      peerAddress: '10.0.0.1:2380',
      clientUrl: 'http://127.0.0.1:2379',
      version: '0.1.0',
      format: 1,
      uptimeSeconds: 1,
      clusterId,
      founding: null,
    };
    if (this.parked !== null) return { ...own, state: 'Parked', initialCluster: null, ...this.parked };
    return {
      ...own,
      state: 'Member',
      memberId: 1,
      role: 'Leader',
      term: 1,
      leader: 1,
      commit: appliedIndex,
      applied: appliedIndex,
      firstIndex: 1,
      lastIndex: appliedIndex,
      lastTerm: 1,
      databaseBytes: 0,
      logBytes: 0,
      quota: null,
      isSpaceLow: false,
      store: {
        format,
        revision,
        compactedRevision,
        corruptMembers: corrupt,
        isAuthEnabled: auth.isEnabled,
        replication,
      },
      membership: this.#shownMembership(),
      isQuorumCritical: false,
      peers: [],
      ...this.statusChange,
    };
  }

  readiness(): ApiReadiness {
    return this.readinessResponse;
  }

  position(): MemberPosition {
    const { isLearner, store } = this;
    const { revision, compactedRevision } = store;
    return {
      clusterId,
      memberId: 1,
      membership: store.membership,
      term: 1,
      leader: this.isLeaderLost ? 0 : 1,
      isLearner,
      revision,
      compactedRevision,
    };
  }

  assertHasLeader(): void {
    if (this.isLeaderLost) throw new RequestError('no_leader', 'no leader for 3 s');
  }

  auth(): AuthState {
    return this.store.auth;
  }

  servingAuth(): AuthState {
    return this.store.auth;
  }

  replication(): Replication {
    return this.store.replication;
  }

  limits(): readonly PrefixStatus[] {
    return this.#guard.status(this.store.usage);
  }

  onEvent(listener: (event: MemberEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  propose: Member['propose'] = (command, options) =>
    this.#respond('propose', { command, options }, async () => {
      await this.gate;
      if (options.isWanted?.() === false) throw new RequestError('timeout', 'the client is gone');
      const applied = this.#applying.then(() => this.#apply(command, options));
      this.#applying = applied.catch(() => undefined);
      return applied;
    });

  raiseFormat: Member['raiseFormat'] = (format, options) =>
    this.#respond('raiseFormat', { format, options }, async () => {
      if (format > this.store.format) await this.#apply({ kind: 'RaiseFormat', format }, options);
    });

  range: Member['range'] = (range, options) =>
    this.#respond('range', { range, options }, async () => {
      await this.gate;
      return this.store.range(range, options);
    });

  read: Member['read'] = (txn, options) =>
    this.#respond('read', { txn, options }, async () => {
      await this.gate;
      return this.store.read(txn, options);
    });

  history: Member['history'] = (key, page, options) =>
    this.#respond('history', { key, page, options }, () => this.store.reads.history(key, page, options));

  revisionAt: Member['revisionAt'] = (wallMs, options) =>
    this.#respond('revisionAt', { wallMs, options }, () => this.store.reads.revisionAt(wallMs));

  erased: Member['erased'] = () =>
    this.#respond('erased', null, async () => {
      while (await this.store.compactStep(1000));
    });

  defragment: Member['defragment'] = () => this.#respond('defragment', null, () => undefined);
  caughtUp: Member['caughtUp'] = (options) => this.#respond('caughtUp', options, () => undefined);
  readBarrier: Member['readBarrier'] = (options) => this.#respond('readBarrier', options, () => undefined);

  watch: Member['watch'] = (options) =>
    this.#respond('watch', options, () => {
      const watch = withRequestErrors(this.store.watch(options));
      this.watchesOpen += 1;
      const close = watch.close.bind(watch);
      let isOpen = true;
      watch.close = () => {
        if (isOpen) this.watchesOpen -= 1;
        isOpen = false;
        close();
      };
      return watch;
    });

  laggingWatches: Member['laggingWatches'] = (limit) => this.store.laggingWatches(limit);

  keepAlive: Member['keepAlive'] = (lease, options) =>
    this.#respond('keepAlive', { lease, options }, async () => {
      await this.gate;
      return { ttlSeconds: this.#leaseOf(lease).ttlSeconds };
    });

  timeToLive: Member['timeToLive'] = (id, options) =>
    this.#respond('timeToLive', { id, options }, async () => {
      const lease = this.#leaseOf(id);
      return { lease, remainingSeconds: lease.remainingSeconds };
    });

  leases: Member['leases'] = (options) => this.#respond('leases', options, () => [...this.store.leases()]);
  leaseKeys: Member['leaseKeys'] = (id, encode, options) => this.store.reads.leaseKeyPages(id, encode, options);

  cluster: Member['cluster'] = (options) =>
    this.#respond('cluster', options, () => ({ clusterId, membership: this.#shownMembership() }));

  bootstrap: Member['bootstrap'] = (record) => this.#respond('bootstrap', record, () => record);
  join: Member['join'] = (record) => this.#respond('join', record, () => undefined);
  recover: Member['recover'] = (record) => this.#respond('recover', record, () => undefined);

  changeMembership: Member['changeMembership'] = (change, expectedConfigIndex, options) =>
    this.#respond('changeMembership', { change, expectedConfigIndex, options }, () => ({ id: 3, configIndex: 9 }));

  transferLeader: Member['transferLeader'] = (to, options) =>
    this.#respond('transferLeader', { to, options }, () => to ?? 2);

  membersWithoutSpace: Member['membersWithoutSpace'] = (options) =>
    this.#respond('membersWithoutSpace', options, () => (this.statusChange.isSpaceLow ? [1] : []));

  corruptMembers: Member['corruptMembers'] = () => this.store.corrupt;
  membersOverQuota: Member['membersOverQuota'] = () => this.store.overQuota;
  hash: Member['hash'] = (revision) => this.#respond('hash', revision, () => this.store.hash(revision));
  quorumHash: Member['quorumHash'] = async (revision) => (await this.hash(revision)).hash;

  openSnapshot: Member['openSnapshot'] = () =>
    this.#respond('openSnapshot', null, async () => {
      this.snapshotsOpen += 1;
      const chunks = this.snapshotChunks;
      await this.store.writeBack();
      return {
        id: 's',
        rows: this.#engine.snapshot(),
        header: { format: 1, clusterId, index: 7, term: 1, membership: initialMembership, revision: 5 },
        async *chunks(from: number) {
          for (const chunk of chunks.slice(from)) {
            await setImmediate();
            yield chunk;
          }
        },
        close: async () => {
          this.snapshotsOpen -= 1;
        },
      };
    });

  lineage: Member['lineage'] = () => this.store.lineage;

  readLog: Member['readLog'] = (from, signal) =>
    this.#respond('readLog', from, () => {
      const pieces = this.logChunks;
      return (async function* () {
        yield* pieces;
        if (!signal.aborted) await once(signal, 'abort');
      })();
    });

  /** Records a call and its arguments, then executes it unless `failure` is set. */
  async #respond<T>(name: string, what: unknown, respond: () => T | Promise<T>): Promise<T> {
    this.calls.push([name, what]);
    if (this.failure !== null) throw this.failure;
    return asRequestErrors(async () => respond());
  }

  async #apply(command: Command, options: ProposalOptions): Promise<Result> {
    const index = this.store.appliedIndex + 1;
    const idempotency = options.idempotency ?? null;
    const user = options.user === undefined ? null : { user: options.user };
    this.#sequence += 1;
    const isUnnamed = command.kind === 'LeaseGrant' && command.id === 0n;
    const named = isUnnamed ? { ...command, id: BigInt(index) } : command;
    const asked = {
      origin: 1,
      sequence: this.#sequence,
      timeMs: Date.now(),
      idempotency,
      proposer: options.proposer,
      ...user,
      command: named,
    };
    // Round-trip through the log encoding, so that commands that cannot be encoded fail here too.
    const proposal = decodeProposal(encodeProposal(asked));
    const [result] = await applyBatch(this.store, [{ index, term: 1, isConfiguration: false, proposal }], options);
    return result!;
  }

  #leaseOf(id: LeaseId): Lease {
    const lease = this.store.lease(id);
    if (lease === null) throw new RequestError('lease_not_found', `there is no lease ${id}`);
    return lease;
  }

  #shownMembership(): ShownMembership {
    return showMembership(this.membership, (id) => this.clientUrls[id]);
  }
}
