/**
 * Admits a client's write to the log. A write passes three stages:
 * 1. Overload: can this member take another request? node/admission/ has decided that before the write arrives here.
 * 2. Capacity: does the write's footprint fit the quotas and limits? Only the leader knows all disks, so it checks those
 *    itself (disk/space-guard.ts).
 * 3. Pacing: when may the write enter the log? Expensive writes take turns by client.
 */

import { RequestError } from '../../../platform/runtime/request-error.ts';
import { asTxn } from '../../store/apply/index.ts';
import { dependencyOfCommand } from '../../store/cluster/index.ts';
import { requiredFormatOf } from '../../store/commands/index.ts';
import type { Engine } from '../../store/engine/index.ts';
import type { Store } from '../../store/store.ts';
import type { Command, LeaseId, Result } from '../../store/types.ts';
import type { Member, ProposalOptions } from '../api/types.ts';
import type { LifecycleDependencies } from '../lifecycle/lifecycle.ts';
import type { Replica } from '../replica/replica.ts';
import { noSpace } from '../writes/write-errors.ts';
import { BackendQuota } from './backend-quota.ts';
import { withDefaults } from './command-defaults.ts';
import { type Footprint, footprintOf } from './footprint.ts';
import { LeaseLimit } from './lease-limit.ts';
import { assertIndexesFit, putsLongKey } from './long-keys.ts';
import { prescanWrite } from './prescan-write.ts';
import { QuotaGuard } from './quota-guard.ts';
import { type RaiseFormatDependencies, raiseFormatFor } from './required-format.ts';
import { type Submitter, submitInTurn, uncachedLeaseCost, withStoreCost } from './write-cost.ts';

type WriteAdmissionDependencies = Pick<LifecycleDependencies, 'options' | 'clock' | 'random' | 'observer'> &
  RaiseFormatDependencies & {
    /** @throws RequestError if the member does not serve requests */
    readonly serving: () => Replica;
    readonly engine: () => Engine | null;
  };

const NAMING_TIMEOUT_MS = 500;

/** The store looks up an entry's idempotency key before it validates the command, and does not store this rejection. */
const INVALID_COMMAND: Command = { kind: 'LeaseRevoke', id: 0n };
const NO_FOOTPRINT = footprintOf(INVALID_COMMAND);

export class WriteAdmission {
  readonly quotas: QuotaGuard = new QuotaGuard();
  readonly #member: Member;
  readonly #deps: WriteAdmissionDependencies;
  readonly #leaseLimit = new LeaseLimit();
  readonly #backendQuota: BackendQuota | null;
  #fullMembers: Promise<string[]> | null = null;

  constructor(member: Member, dependencies: WriteAdmissionDependencies) {
    this.#member = member;
    this.#deps = dependencies;
    const { backendQuotaBytes } = dependencies.options.limits;
    this.#backendQuota =
      backendQuotaBytes === null
        ? null
        : new BackendQuota(backendQuotaBytes, member, (...event) => dependencies.observer.log(...event));
  }

  /** Most writes reach the log without waiting, so the stages share one async function. */
  async propose(given: Command, requested: ProposalOptions): Promise<Result> {
    const { serving, options: settings, random } = this.#deps;
    if (requested.isLookup === true) return this.#submitInTurn(INVALID_COMMAND, NO_FOOTPRINT, requested);
    const command = withDefaults(given, settings.timing.electionTimeoutMs, random);
    const prescanning =
      command.kind === 'LeaseRevoke' ? this.#weighLease(command.id, requested) : this.#prescan(command, requested);
    const options = prescanning === null ? requested : { ...requested, ...(await prescanning) };

    serving().space.assertDirectoryExists();
    const footprint = footprintOf(command);
    // If the cluster is not the primary, the log returns the write's stored response or the error that takes precedence.
    const store = this.#member.unavailableError(dependencyOfCommand(command)) === null ? serving().state.store : null;
    if (store !== null && this.#backendQuota?.isExceededBy(footprint, store.retainedBytes)) {
      return this.#backendQuota.refuse(store.retainedBytes, options);
    }
    const releaseQuotas = store?.usage.prefixes.length ? await this.#reserveQuotas(store, footprint, options) : null;
    const releaseGrants: (() => void)[] = [];
    try {
      if (store !== null && footprint.mayGrantLease) {
        const granted = command.kind === 'LeaseGrant' ? [command.id] : this.#leasesGrantedBy(footprint, store, options);
        for (const id of granted instanceof Promise ? await granted : granted)
          releaseGrants.push(this.#admitGrant(store, id, options));
      }
      if (serving().state.clusterFormat < requiredFormatOf(command)) {
        const refusal = await raiseFormatFor(command, serving(), options, this.#deps);
        if (refusal !== null) return refusal;
      }
      return await this.#submitInTurn(command, footprint, options);
    } catch (error) {
      throw error instanceof RequestError && error.code === 'no_space' ? noSpace(await this.#nameFullMembers()) : error;
    } finally {
      releaseQuotas?.();
      for (const release of releaseGrants) release();
    }
  }

  /** Only the leader knows them, and its refusal carries no names. Concurrent writes share one call. */
  #nameFullMembers(): Promise<string[]> {
    this.#fullMembers ??= this.#member
      .membersWithoutSpace({ timeoutMs: NAMING_TIMEOUT_MS })
      .then((ids) => {
        const members = this.#deps.serving().state.membership?.members ?? [];
        return members.filter(({ id }) => ids.includes(id)).map(({ name }) => name);
      })
      .catch(() => [])
      .finally(() => {
        this.#fullMembers = null;
      });
    return this.#fullMembers;
  }

  /** @returns null if the write needs no long scan */
  #prescan(command: Command, options: ProposalOptions): ReturnType<typeof prescanWrite> | null {
    const { request, scanCost, idempotency } = options;
    if (request === undefined || scanCost !== undefined) return null;
    if (command.kind !== 'Txn' && command.kind !== 'DeleteRange') return null;
    const replica = this.#deps.serving();
    const { store } = replica.state;
    if (!store?.mayScanLong(command, idempotency !== undefined)) return null;
    const txn = asTxn(command);
    // A result that is too large must have been too large at some point during the request.
    return replica.reads.barrier(options).then(() =>
      prescanWrite(txn, idempotency !== undefined, {
        request,
        thresholds: store.thresholds,
        dryRun: (read) => this.#deps.readStore(replica, options, ({ reads }) => reads.dryRun(txn, { request }, read)),
      }),
    );
  }

  /** @returns null if the lease's keys are cached, or the revocation skips the queue */
  #weighLease(id: LeaseId, options: ProposalOptions): Promise<Pick<ProposalOptions, 'scanCost'>> | null {
    const { request } = options;
    const replica = this.#deps.serving();
    if (request === undefined || replica.state.store?.cachedLeaseKeyCount(id) !== null) return null;
    return this.#deps.readStore(replica, options, async (store) => ({
      scanCost: await uncachedLeaseCost(store, id, request),
    }));
  }

  /** An increment grants no lease if its key has one, so open windows continue to count at the limit. */
  #leasesGrantedBy({ puts }: Footprint, store: Store, options: ProposalOptions): LeaseId[] | Promise<LeaseId[]> {
    const uncertain = puts
      .filter((put) => put.kind === 'Increment')
      .filter(({ key, expiry }) => expiry !== null && !store.reads.cachedVersion(key.toString('latin1'), key)?.lease);
    if (uncertain.length === 0) return [];
    return this.#deps
      .readStore(this.#deps.serving(), options, ({ reads }) => reads.newestVersions(uncertain.map(({ key }) => key)))
      .then((versions) => uncertain.filter((_, n) => !versions[n]?.lease).map(({ expiry }) => expiry!.id));
  }

  #admitGrant({ leaseCount }: Store, id: LeaseId, { request }: ProposalOptions): () => void {
    const { clients, memory } = this.#member.admission;
    const memberCount = this.#deps.serving().state.membership?.members.length ?? 1;
    const usage = { leaseCount, memberCount, budgetBytes: memory.limitBytes };
    return this.#leaseLimit.admitGrant(id, request?.client ?? clients.internal, usage);
  }

  #reserveQuotas({ usage, timeMs }: Store, footprint: Footprint, options: ProposalOptions): Promise<() => void> {
    const replica = this.#deps.serving();
    const newestVersions = (keys: readonly Buffer[]) =>
      this.#deps.readStore(replica, options, ({ reads }) => reads.newestVersions(keys));
    // Estimate the leader's clock as the timestamp of the last entry plus the time since it was applied.
    const leaderTimeMs = timeMs + this.#deps.clock.nowMs() - replica.writes.lastAppliedMs;
    return this.quotas.reserve(footprint, { usage, newestVersions }, leaderTimeMs);
  }

  #submitInTurn(command: Command, footprint: Footprint, options: ProposalOptions): Promise<Result> {
    const { writes, state, backpressure } = this.#deps.serving();
    const queue = this.#member.admission.writes;
    const submitter = putsLongKey(footprint) ? this.#withIndexLimit(writes) : writes;
    return submitInTurn(
      queue,
      submitter,
      command,
      withStoreCost(options, command, state.store),
      backpressure.delayTurn,
    );
  }

  /** Checks the limit when a write is submitted, because the writes that were queued ahead of it may have reached it. */
  #withIndexLimit(writes: Submitter): Submitter {
    return {
      pendingCount: writes.pendingCount,
      submit: (command, options) => this.#assertIndexesFit().then(() => writes.submit(command, options)),
    };
  }

  #assertIndexesFit(): Promise<void> {
    return assertIndexesFit(this.#deps.engine(), this.#member.admission.memory.limitBytes);
  }
}
