/**
 * Executes one committed entry on a draft, the in-memory state of the batch in progress. The same draft and entry give
 * the same result on every member.
 */

import { applyAuthChange } from '../auth/change.ts';
import { refuseIfOutdated } from '../auth/proposer.ts';
import { failsIfCorrupt, failsIfFollowing, growsStore } from '../commands.ts';
import { failed, invariant } from '../errors.ts';
import { AUTHORS_FORMAT } from '../formats.ts';
import { withLimit } from '../quotas/prefix-quotas.ts';
import { ResultBudget } from '../reads/result-budget.ts';
import { acceptsWrites, whyReadOnly } from '../replication/state.ts';
import { marked } from '../rows/alarms.ts';
import { putRecordedTime } from '../rows/revision-times.ts';
import { txnOperationsIn } from '../txn-size.ts';
import type {
  Authorship,
  Command,
  CommittedEntry,
  DeleteRange,
  Failed,
  Proposal,
  Range,
  Result,
  SetLimit,
} from '../types.ts';
import type { Draft } from './draft.ts';
import { executeReplay } from './execute-follow.ts';
import { refusePut, refuseRange, runOperation } from './execute-key.ts';
import { executeLeaseCheckpoint, executeLeaseExpire, executeLeaseGrant, executeLeaseRevoke } from './execute-lease.ts';
import { executeFollow, executeReplicate } from './execute-replicate.ts';
import { executeTxn } from './execute-txn.ts';
import type { StoredResult } from './idempotent-results.ts';
import { applyMembershipChange, leaveJoint } from './membership.ts';
import { isPlan, type Plan } from './planned-result.ts';
import { encodePlan } from './stored-result.ts';
import { validate } from './validate.ts';

export type Executed = Result | Plan | StoredResult;

/**
 * Returns null for an entry without a command. Returns a promise only if the entry needs data that was not prefetched.
 */
export function executeEntry(draft: Draft, entry: CommittedEntry): Executed | null | Promise<Executed> {
  const { proposal, index, isConfiguration } = entry;
  if (proposal === null) {
    if (!isConfiguration) return null;
    draft.setMembership(leaveJoint(draft.cluster.membership, index));
    return { kind: 'Membership', membership: draft.cluster.membership, id: 0 };
  }
  invariant(
    isConfiguration === (proposal.command.kind === 'ChangeMembership'),
    () =>
      `entry ${index} carries ${proposal.command.kind} but ${isConfiguration ? 'is' : 'is not'} a configuration entry`,
  );
  draft.advanceTime(proposal.timeMs);
  draft.authorship = authorshipOf(proposal, draft);
  draft.prescan = proposal.prescan ?? null;
  const { idempotency, command } = proposal;
  const refusal = refuseIfOutdated(draft.auth, proposal.proposer);
  if (refusal !== null) return refusal;
  if (idempotency !== null) {
    const known = draft.storedResults.find(idempotency);
    if (known !== null) return known;
  }
  // These rejections are not stored under the idempotency key, so the request can be retried once the cause is gone.
  if (draft.corrupt.length > 0 && failsIfCorrupt(command)) return refusedAsCorrupt(draft.corrupt);
  if (draft.overQuota.length > 0 && growsStore(command)) return refusedAsOverQuota(draft.overQuota);
  if (!acceptsWrites(draft.replication) && failsIfFollowing(command)) {
    return failed('follower', whyReadOnly(draft.replication));
  }
  if (idempotency === null) return execute(draft, command, index);
  const result = execute(draft, command, index);
  if (result instanceof Promise) return result.then((settled) => store(draft, idempotency, settled));
  return store(draft, idempotency, result);
}

function store(
  draft: Draft,
  idempotency: NonNullable<Proposal['idempotency']>,
  result: Result | Plan,
): Executed | Promise<Executed> {
  if (!isPlan(result)) {
    draft.storedResults.add(idempotency, result);
    return result;
  }
  if (draft.prescan?.result === 'Fits') {
    draft.storedResults.addEncoded(idempotency, { chunks: null, sizeBytes: 0 });
    return result;
  }
  return encodePlan(draft, result).then((encoded) => {
    draft.storedResults.addEncoded(idempotency, encoded);
    return encoded.chunks === null ? result : draft.storedResults.find(idempotency)!;
  });
}

/** Revisions that a standby copies have no author, because the source cluster does not report one. */
function authorshipOf({ user, command }: Proposal, draft: Draft): Authorship | null {
  if (user !== undefined) return command.kind === 'Replay' ? null : { user, wallMs: draft.wallMs };
  const isNoted = command.kind === 'LeaseExpire' && draft.cluster.format >= AUTHORS_FORMAT;
  return isNoted ? { user: null, wallMs: draft.wallMs } : null;
}

function execute(draft: Draft, command: Command, index: number): Result | Plan | Promise<Result | Plan> {
  const refusal = validate(command, txnOperationsIn(draft.cluster.format));
  if (refusal !== null) return refusal;
  const result = run(draft, command, index);
  if (result instanceof Promise) {
    return result.then((settled) => {
      draft.endCommand();
      return settled;
    });
  }
  draft.endCommand();
  return result;
}

function run(draft: Draft, command: Command, index: number): Result | Plan | Promise<Result | Plan> {
  switch (command.kind) {
    case 'Put':
      return refusePut(draft, command) ?? runOperation(draft, command);
    case 'DeleteRange':
      return command.returnPrevious && command.rangeEnd !== null
        ? ifItFits(draft, command)
        : runOperation(draft, command);
    case 'Range':
      return refuseRange(draft, command) ?? ifItFits(draft, command);
    case 'Txn':
      return executeTxn(draft, command);
    case 'Compact':
      return executeCompact(draft, command.revision);
    case 'LeaseGrant':
      return executeLeaseGrant(draft, command, index);
    case 'LeaseRevoke':
      return executeLeaseRevoke(draft, command);
    case 'LeaseExpire':
      return executeLeaseExpire(draft, command);
    case 'LeaseCheckpoint':
      return executeLeaseCheckpoint(draft, command);
    case 'ChangeMembership': {
      const { change, expectedConfigIndex } = command;
      const changed = applyMembershipChange(draft.cluster.membership, change, expectedConfigIndex, index);
      if ('kind' in changed) return changed;
      draft.setMembership(changed.membership);
      return { kind: 'Membership', ...changed };
    }
    case 'ChangeAuth': {
      const auth = applyAuthChange(draft.auth, command.change, draft.cluster.format);
      if ('kind' in auth) return auth;
      draft.auth = auth;
      return { kind: 'Auth', revision: draft.revision, authRevision: auth.revision };
    }
    case 'MarkCorrupt': {
      const { marks, changed } = marked(draft.corrupt, command.members, command.isCorrupt, draft.cluster.membership);
      if (changed.length > 0) draft.corrupt = marks;
      return { kind: 'Corrupt', members: changed };
    }
    case 'MarkOverQuota': {
      const { marks, changed } = marked(draft.overQuota, command.members, command.isOver, draft.cluster.membership);
      if (changed.length > 0) draft.overQuota = marks;
      return { kind: 'OverQuota', members: changed };
    }
    case 'NoteTime': {
      // Add the time that passed between reading the clock and appending the entry.
      const wallMs = command.wallMs + Math.max(0, draft.timeMs - command.timeMs);
      draft.noted = { revision: draft.revision, timeMs: draft.timeMs, wallMs };
      draft.times.push(putRecordedTime(index, draft.noted));
      return { kind: 'Time', revision: draft.revision };
    }
    case 'Replay':
      return executeReplay(draft, command, index);
    case 'Follow':
      return executeFollow(draft, command);
    case 'Replicate':
      return executeReplicate(draft, command);
    case 'SetLimit':
      return executeSetLimit(draft, command);
    case 'RaiseFormat':
      if (command.format > draft.cluster.format) draft.setFormat(command.format);
      return { kind: 'Format', format: draft.cluster.format };
  }
}

function refusedAsCorrupt(members: readonly number[]): Failed {
  const named = members.filter((id) => id !== 0);
  const whose = named.length > 0 ? `member ${named.join(', ')}` : 'some members';
  return failed(
    'corrupt',
    `the keys of ${whose} differ from the rest of the cluster: writes are rejected until the CORRUPT alarm is cleared`,
  );
}

function refusedAsOverQuota(members: readonly number[]): Failed {
  return failed(
    'no_space',
    `member ${members.join(', ')} reached its database quota: delete keys and compact, and then disarm the NOSPACE alarm`,
  );
}

function executeSetLimit(draft: Draft, { kind: _, ...limit }: SetLimit): Result {
  const hadLimit = draft.limits.some(({ prefix }) => prefix.equals(limit.prefix));
  const limits = withLimit(draft.limits, limit);
  if ('kind' in limits) return limits;
  draft.limits = limits;
  return { kind: 'Limit', revision: draft.revision, hadLimit };
}

async function ifItFits(draft: Draft, command: DeleteRange | Range): Promise<Result | Plan> {
  return (await new ResultBudget(draft).refuse(command)) ?? runOperation(draft, command);
}

/**
 * Compacts history up to a revision. Reads and watches see the compaction once the batch is applied. Each member
 * deletes the data later, independently (compaction.ts).
 */
function executeCompact(draft: Draft, revision: number): Result {
  if (revision > draft.revision) {
    return failed('future_revision', `revision ${revision} is not reached yet: the newest is ${draft.revision}`);
  }
  if (revision <= draft.compactedRevision) {
    return failed(
      'compacted',
      `revision ${revision} is compacted already: the store is through ${draft.compactedRevision}`,
    );
  }
  draft.compactedRevision = revision;
  return { kind: 'Compact', revision: draft.revision, compactedRevision: revision };
}
