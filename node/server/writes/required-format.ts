/** Brings the cluster to the data format that a command requires, before the command enters the log. */

import { FORMAT } from '../../formats/data-formats.ts';
import { BY_MEMBER } from '../../store/cluster/index.ts';
import { requiredFormatOf } from '../../store/commands/index.ts';
import type { Command, Failed } from '../../store/types.ts';
import type { CallBody } from '../peers/member-calls.ts';
import type { Replica } from '../replica.ts';
import type { ProposalOptions, RequestOptions } from '../types.ts';

export type AskLeaderToRaise = (body: CallBody<'raiseFormat'>, options: RequestOptions) => Promise<unknown>;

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
  askLeader: AskLeaderToRaise,
): Promise<Failed | null> {
  await adoptFormat(replica, options);
  const format = requiredFormatOf(command);
  if (format <= FORMAT) return null;
  await replica.reads.barrier(options);
  if (format <= replica.state.clusterFormat) return null;
  const refusal = replica.state.servingStore().refusalOf(command);
  if (refusal === null) await askLeader({ format, timeoutMs: options.timeoutMs, proposer: options.proposer }, options);
  return refusal;
}
