/** Raises the cluster's data format when a request first needs a newer one. */

import { FORMAT } from '../../formats/data-formats.ts';
import { RequestError } from '../../runtime/request-error.ts';
import { firstFormatOf } from '../../store/commands.ts';
import type { Engine } from '../../store/engine.ts';
import type { Store } from '../../store/store.ts';
import type { Command, Failed } from '../../store/types.ts';
import type { LifecycleDependencies } from '../lifecycle.ts';
import type { Replica } from '../replica.ts';
import type { Member, ProposalOptions, RequestOptions } from '../types.ts';
import { assertIndexesFit, putsLongKey } from './long-keys.ts';

export type FormatRaiserDependencies = Pick<LifecycleDependencies, 'observer'> & {
  /** @throws RequestError if the member does not serve requests */
  readonly serving: () => Replica;
  readonly engine: () => Engine | null;
  readonly readStore: <T>(replica: Replica, options: RequestOptions, read: (store: Store) => Promise<T>) => Promise<T>;
};

type WriteOutcome = Failed | { readonly kind: 'Submit'; readonly options: ProposalOptions };

/**
 * The commands whose first use raises the data format. Any user may do so with a large transaction, because the
 * administrator has already agreed to it by raising `--max-txn-operations`.
 */
const RAISING_KINDS: ReadonlySet<Command['kind']> = new Set([
  'Txn',
  'SetLimit',
  'Follow',
  'Replicate',
  'RaiseRevision',
]);

export class FormatRaiser {
  readonly #member: Member;
  readonly #deps: FormatRaiserDependencies;

  constructor(member: Member, dependencies: FormatRaiserDependencies) {
    this.#member = member;
    this.#deps = dependencies;
  }

  /** Whether a write requires or prefers a newer format than the cluster has. */
  shouldRaise(command: Command, { preferredFormat }: ProposalOptions): boolean {
    return this.#requiresNewer(command) || (preferredFormat !== undefined && this.#isNewer(preferredFormat.format));
  }

  /**
   * Raises the format to the one that a write requires, and then to the one that it prefers, if all members support that.
   *
   * @returns the write's rejection, or the options to submit it with
   */
  async raiseForWrite(command: Command, options: ProposalOptions): Promise<WriteOutcome> {
    if (this.#requiresNewer(command)) {
      const refusal = await this.raiseFor(command, firstFormatOf(command), options);
      if (refusal !== null) return refusal;
    }
    const preferred = options.preferredFormat;
    if (preferred === undefined || !this.#isNewer(preferred.format)) return { kind: 'Submit', options };
    const refusal = await this.raiseFor(command, preferred.format, options).catch(asUnsupported);
    if (refusal === null) return { kind: 'Submit', options };
    // Only the log knows whether an idempotency key already has a result.
    if (refusal !== 'Unsupported' && options.idempotency === undefined) return refusal;
    return { kind: 'Submit', options: { ...options, scanCost: preferred.scanCostWithout ?? 0 } };
  }

  /**
   * Raises the cluster's data format for a command. That prevents a rollback, so the command must be one that the store
   * would accept now. Every request that raises the format does so here.
   *
   * @returns the command's rejection, or null once the cluster has the format
   * @throws RequestError `invalid_request` if a member does not support the format
   */
  async raiseFor(command: Command, format: number, options: ProposalOptions): Promise<Failed | null> {
    const replica = this.#deps.serving();
    await replica.reads.barrier(options);
    if (putsLongKey(command)) await assertIndexesFit(this.#deps.engine(), this.#member.admission.memory.limitBytes);
    const refusal = await this.#deps.readStore(replica, options, (store) =>
      store.predictRefusal(command, format, options),
    );
    if (!this.#isNewer(format)) return null;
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

  #requiresNewer(command: Command): boolean {
    const required = RAISING_KINDS.has(command.kind) ? firstFormatOf(command) : 0;
    return required > FORMAT && this.#isNewer(required);
  }

  #isNewer(format: number): boolean {
    return format > this.#deps.serving().state.clusterFormat;
  }
}

function asUnsupported(error: unknown): 'Unsupported' {
  if (error instanceof RequestError && error.code === 'invalid_request') return 'Unsupported';
  throw error;
}
