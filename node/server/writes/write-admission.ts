/** Checks a client's write against the limits and quotas, and submits it to the log in the client's turn. */

import type { ClientRequest } from '../../admission/client-request.ts';
import { FORMAT } from '../../formats/data-formats.ts';
import { RequestError } from '../../runtime/request-error.ts';
import { firstFormatOf } from '../../store/commands.ts';
import type { Engine } from '../../store/engine.ts';
import { asTxn } from '../../store/execute/prescan.ts';
import type { Store } from '../../store/store.ts';
import type { Command, DeleteRange, Failed, Result, Txn } from '../../store/types.ts';
import type { LifecycleDependencies } from '../lifecycle.ts';
import type { Replica } from '../replica.ts';
import type { Member, ProposalOptions, RequestOptions } from '../types.ts';
import { BackendQuota } from './backend-quota.ts';
import { withDefaults } from './command-defaults.ts';
import { LeaseLimit } from './lease-limit.ts';
import { putsLongKey, withIndexLimit } from './long-keys.ts';
import { prescanWrite } from './prescan-write.ts';
import { QuotaGuard } from './quota-guard.ts';
import { submitInTurn, withStoreCost } from './write-cost.ts';

type WriteAdmissionDependencies = Pick<LifecycleDependencies, 'options' | 'clock' | 'random' | 'observer'> & {
  /** @throws RequestError if the member does not serve requests */
  readonly serving: () => Replica;
  readonly engine: () => Engine | null;
  readonly readStore: <T>(replica: Replica, options: RequestOptions, read: (store: Store) => Promise<T>) => Promise<T>;
};

/**
 * The commands whose first use raises the data format. Any user may do so with a large transaction, because the
 * administrator has already agreed to it by raising `--max-txn-operations`.
 */
const RAISING_KINDS: ReadonlySet<Command['kind']> = new Set(['Txn', 'SetLimit', 'Follow', 'Replicate']);

export class WriteAdmission {
  readonly quotas: QuotaGuard = new QuotaGuard();
  readonly #member: Member;
  readonly #deps: WriteAdmissionDependencies;
  readonly #leaseLimit = new LeaseLimit();
  readonly #backendQuota: BackendQuota | null;

  constructor(member: Member, dependencies: WriteAdmissionDependencies) {
    this.#member = member;
    this.#deps = dependencies;
    const { backendQuotaBytes } = dependencies.options.limits;
    this.#backendQuota =
      backendQuotaBytes === null
        ? null
        : new BackendQuota(backendQuotaBytes, member, (...event) => dependencies.observer.log(...event));
  }

  propose(command: Command, options: ProposalOptions): Promise<Result> {
    try {
      const replica = this.#deps.serving();
      const { options: settings, random } = this.#deps;
      const whole = withDefaults(command, settings.timing.electionTimeoutMs, random);
      const { store } = replica.state;
      const { request, scanCost, idempotency } = options;
      if (request !== undefined && scanCost === undefined && (whole.kind === 'Txn' || whole.kind === 'DeleteRange')) {
        if (store?.mayScanLong(whole, idempotency !== undefined))
          return this.#proposeAfterPrescan(whole, request, store, options);
      }
      if (store !== null && whole.kind === 'LeaseGrant') {
        this.#leaseLimit.admitGrant(
          options.request?.client ?? this.#member.admission.clients.internal,
          store.leaseCount,
          this.#member.admission.memory.limitBytes,
        );
      }
      if (store !== null && this.#backendQuota?.isExceededBy(whole, store.retainedBytes)) {
        return this.#backendQuota.refuse(store.retainedBytes, options);
      }
      const isLimited = store !== null && store.usage.prefixes.length > 0;
      return isLimited ? this.#proposeWithin(store, replica, whole, options) : this.#submit(replica, whole, options);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * Raises the cluster's data format for a command. That prevents a rollback, so the command must be one that the store
   * would accept now. Every request that raises the format does so here.
   *
   * @returns the command's rejection, or null once the cluster has the format
   * @throws RequestError `invalid_request` if a member does not support the format
   */
  async raiseFormatFor(command: Command, format: number, options: ProposalOptions): Promise<Failed | null> {
    const replica = this.#deps.serving();
    await replica.reads.barrier(options);
    const refusal = await this.#deps.readStore(replica, options, (store) =>
      store.predictRefusal(command, format, options),
    );
    if (this.#deps.serving().state.clusterFormat >= format) return null;
    if (refusal !== null) return refusal;
    await this.#member.raiseFormat(format, options);
    const cause = options.prescan === undefined ? command.kind : `${command.kind} with a long scan`;
    const user = options.user ?? null;
    this.#deps.observer.log('info', 'data_format_raised', {
      format,
      cause,
      request: options.request?.method ?? null,
      user,
    });
    return null;
  }

  async #submitAfterRaisingFormat(command: Command, format: number, options: ProposalOptions): Promise<Result> {
    return (
      (await this.raiseFormatFor(command, format, options)) ?? this.#submit(this.#deps.serving(), command, options)
    );
  }

  async #submitPreferringFormat(command: Command, { preferredFormat, ...options }: ProposalOptions): Promise<Result> {
    const { format, scanCostWithout = 0 } = preferredFormat!;
    const refusal = await this.raiseFormatFor(command, format, options).catch((error: unknown) => {
      if (error instanceof RequestError && error.code === 'invalid_request') return 'Unsupported' as const;
      throw error;
    });
    if (refusal === null) return this.#submit(this.#deps.serving(), command, options);
    // Only the log knows whether an idempotency key already has a result.
    if (refusal !== 'Unsupported' && options.idempotency === undefined) return refusal;
    return this.#submit(this.#deps.serving(), command, { ...options, scanCost: scanCostWithout });
  }

  async #proposeAfterPrescan(
    command: Txn | DeleteRange,
    request: ClientRequest,
    { thresholds }: Store,
    options: ProposalOptions,
  ): Promise<Result> {
    const replica = this.#deps.serving();
    const txn = asTxn(command);
    // A result that is too large must have been too large at some point during the request.
    await replica.reads.barrier(options);
    const scanned = await prescanWrite(txn, options.idempotency !== undefined, {
      request,
      thresholds,
      dryRun: (read) => this.#deps.readStore(replica, options, (store) => store.reads.dryRun(txn, { request }, read)),
    });
    return this.propose(command, { ...options, ...scanned });
  }

  /**
   * Proposes a command subject to quotas. This is a separate function, so that other writes do not allocate its
   * closures.
   */
  #proposeWithin(store: Store, replica: Replica, command: Command, options: ProposalOptions): Promise<Result> {
    const newestVersions = (keys: readonly Buffer[]) =>
      this.#deps.readStore(replica, options, (present) => present.newestVersions(keys));
    // Estimate the leader's clock as the timestamp of the last entry plus the time since it was applied.
    const timeMs = store.timeMs + this.#deps.clock.nowMs() - replica.writes.lastAppliedMs;
    return this.quotas.submit(command, { usage: store.usage, newestVersions }, timeMs, () =>
      this.#submit(replica, command, options),
    );
  }

  #submit(replica: Replica, command: Command, options: ProposalOptions): Promise<Result> {
    // Raising the format comes after all other checks.
    const { clusterFormat } = replica.state;
    if (RAISING_KINDS.has(command.kind) && firstFormatOf(command) > Math.max(FORMAT, clusterFormat)) {
      return this.#submitAfterRaisingFormat(command, firstFormatOf(command), options);
    }
    if ((options.preferredFormat?.format ?? 0) > clusterFormat) return this.#submitPreferringFormat(command, options);
    const writes = putsLongKey(command)
      ? withIndexLimit(replica.writes, this.#deps.engine, this.#member.admission.memory.limitBytes)
      : replica.writes;
    const withCost = withStoreCost(options, command, replica.state.store);
    return submitInTurn(this.#member.admission.writes, writes, command, withCost, replica.backpressure.delayTurn);
  }
}
