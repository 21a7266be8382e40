/** Brings the cluster to the data format that a command requires, before the command enters the log. */

import { FORMAT } from '../../formats/data-formats.ts';
import { asTxn, prescanRefusal } from '../../store/apply/index.ts';
import { BY_MEMBER, refuseIfOutdated } from '../../store/cluster/index.ts';
import { requiredFormatOf } from '../../store/commands/index.ts';
import type { Store } from '../../store/store.ts';
import type { Command, Failed } from '../../store/types.ts';
import type { ProposalOptions, RequestOptions } from '../api/types.ts';
import type { CallBody } from '../peers/member-calls.ts';
import type { Replica } from '../replica/replica.ts';

export type RaiseFormatDependencies = {
  readonly readStore: <T>(replica: Replica, options: RequestOptions, read: (store: Store) => Promise<T>) => Promise<T>;
  readonly askLeaderToRaise: (body: CallBody<'raiseFormat'>, options: RequestOptions) => Promise<unknown>;
};

/** Moves the cluster to `FORMAT`, which every peer supports. A new leader may not have done so yet. */
export async function adoptFormat({ state, writes }: Replica, options: RequestOptions): Promise<void> {
  if (state.clusterFormat >= FORMAT) return;
  const { timeoutMs, maxWaitMs = timeoutMs, isWanted = () => true, mayForward = true } = options;
  await writes.submit(
    { kind: 'RaiseFormat', format: FORMAT },
    { timeoutMs, maxWaitMs, isWanted, mayForward, proposer: BY_MEMBER },
  );
}

/**
 * A format above `FORMAT` prevents a rollback, so a command that the store would reject now does not raise it.
 *
 * @returns the command's rejection, or null once the cluster has the format
 * @throws RequestError `invalid_request` if a member does not support the format
 */
export async function raiseFormatFor(
  command: Command,
  replica: Replica,
  options: ProposalOptions,
  { readStore, askLeaderToRaise }: RaiseFormatDependencies,
): Promise<Failed | null> {
  await adoptFormat(replica, options);
  const format = requiredFormatOf(command);
  if (format <= FORMAT) return null;
  await replica.reads.barrier(options);
  const refusal = await readStore(replica, options, (store) => predictRefusal(store, command, options));
  // In that format, an earlier attempt may have succeeded, and only the log has its response.
  if (format <= replica.state.clusterFormat) return null;
  const { timeoutMs, proposer } = options;
  if (refusal === null) await askLeaderToRaise({ format, timeoutMs, proposer }, options);
  return refusal;
}

async function predictRefusal(store: Store, command: Command, options: ProposalOptions): Promise<Failed | null> {
  const refusal = refuseIfOutdated(store.auth, options.proposer) ?? store.refusalOf(command);
  if (refusal !== null || (command.kind !== 'Txn' && command.kind !== 'Increment')) return refusal;
  const txn = asTxn(command);
  return store.reads.dryRun(txn, { request: options.request }, (readSet) => prescanRefusal(readSet, txn));
}
