/** The errors that clients get when the Raft core refuses a write, a disk is nearly full, or the outcome is unknown. */

import { RequestError } from '../../../platform/runtime/request-error.ts';
import type { Refusal } from '../../raft/types.ts';
import type { ProposalRefusal } from '../api/observer.ts';

/** The error for the client, or null for a transient refusal, after which the proposal is resubmitted. */
export function errorFor(reason: ProposalRefusal): RequestError | null {
  if (reason === 'NoSpace') return noSpace();
  if (reason === 'UncommittedLimit') return uncommittedLimit();
  if (reason === 'UnappliedLimit') return unappliedLimit();
  return null;
}

export function refusedConfiguration(reason: Refusal, notLeader: () => RequestError): RequestError {
  switch (reason) {
    case 'ConfigurationPending':
    case 'NotCommittedInTerm':
      return new RequestError(
        'configuration_pending',
        'an earlier membership change is still in progress, or the leader is new: retry shortly',
      );
    case 'JointConfiguration':
      return new RequestError(
        'configuration_joint',
        'a change of several voters is in progress: retry when it has finished',
      );
    case 'UncommittedLimit':
      return uncommittedLimit();
    case 'UnappliedLimit':
      return unappliedLimit();
    case 'NotLeader':
    case 'LeadershipTransfer':
      return notLeader();
  }
}

function uncommittedLimit(): RequestError {
  return new RequestError('overloaded', 'too many bytes are waiting to be committed: retry later');
}

function unappliedLimit(): RequestError {
  return new RequestError(
    'overloaded',
    'too many committed bytes are waiting to be applied on the leader: retry later',
  );
}

/** @param names the members that are low on space, if known */
export function noSpace(names: readonly string[] = []): RequestError {
  const owner = names.length === 0 ? 'a member' : `member ${names[0]}`;
  const subject = names.length > 1 ? `the disks of members ${names.join(', ')} are` : `the disk of ${owner} is`;
  return new RequestError(
    'no_space',
    `${subject} nearly full: deletes and compaction still work; free up space there or expand the volume`,
  );
}

/** The error for a write that timed out on the leader before it could be handed to the core. */
export function queueTimeout(): RequestError {
  return new RequestError('overloaded', 'earlier writes were not committed and applied in time: retry later');
}

export function outcomeUnknown(why: string): RequestError {
  return new RequestError('outcome_unknown', describeUnknownOutcome(why));
}

/** A timeout after the write's leader has failed, stepped down or become unreachable. etcd has a separate text for it. */
export class LeaderLost extends RequestError {
  constructor() {
    super('outcome_unknown', describeUnknownOutcome('this member lost the leader that received it'));
  }
}

function describeUnknownOutcome(why: string): string {
  return `the write may or may not have been applied: ${why}. Retry with an Idempotency-Key, or read the key first`;
}
