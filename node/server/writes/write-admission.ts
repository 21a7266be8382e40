/** Checks a client's write against the limits and quotas, and submits it to the log in the client's turn. */
import type { ClientRequest } from '../../admission/client-request.ts';
import { firstFormatOf } from '../../store/commands.ts';
import type { Engine } from '../../store/engine.ts';
import { FORMAT, PRESCAN_FORMAT } from '../../store/formats.ts';
import type { Store } from '../../store/store.ts';
import type { Command, DeleteRange, Result, Txn } from '../../store/types.ts';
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
      if (command.kind === 'Txn' && firstFormatOf(command) > Math.max(FORMAT, replica.state.clusterFormat)) {
        return this.#proposeAfterRaisingFormat(command, options);
      }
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
   * Upgrades the cluster's data format for a large transaction, then proposes it. Any user may trigger this, because
   * the administrator has already agreed to it by raising `--max-txn-operations`.
   */
  async #proposeAfterRaisingFormat(command: Command, options: ProposalOptions): Promise<Result> {
    await this.#member.raiseFormat(firstFormatOf(command), options);
    return this.propose(command, options);
  }

  async #proposeAfterPrescan(
    command: Txn | DeleteRange,
    request: ClientRequest,
    { thresholds }: Store,
    options: ProposalOptions,
  ): Promise<Result> {
    const replica = this.#deps.serving();
    const txn: Txn = command.kind === 'Txn' ? command : { kind: 'Txn', compares: [], success: [command], failure: [] };
    // A result that is too large must have been too large at some point during the request.
    await replica.reads.barrier(options);
    const scanned = await prescanWrite(txn, options.idempotency !== undefined, {
      request,
      thresholds,
      dryRun: (read) => this.#deps.readStore(replica, options, (store) => store.reads.dryRun(txn, { request }, read)),
      raiseFormat: () => this.#member.raiseFormat(PRESCAN_FORMAT, options),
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
    const writes = putsLongKey(command)
      ? withIndexLimit(replica.writes, this.#deps.engine, this.#member.admission.memory.limitBytes)
      : replica.writes;
    const withCost = withStoreCost(options, command, replica.state.store);
    return submitInTurn(this.#member.admission.writes, writes, command, withCost, replica.backpressure.delayTurn);
  }
}
