/**
 * Executes one committed entry. The same replicated state and entry give the same result on every member.
 */

import { AUTHORS_FORMAT } from '../../formats/data-formats.ts';
import { applyAuthChange } from '../cluster/auth/change.ts';
import { refuseIfOutdated } from '../cluster/auth/proposer.ts';
import { applyMembershipChange, leaveJoint } from '../cluster/membership.ts';
import { withQuota } from '../cluster/prefix-quotas.ts';
import { dependencyOfCommand, refuseUnavailable } from '../cluster/replication/availability.ts';
import { failsIfCorrupt, growsStore } from '../commands/commands.ts';
import { failed, invariant } from '../commands/errors.ts';
import { acceptsWrites } from '../commands/replication-state.ts';
import { txnOperationsIn } from '../commands/txn-size.ts';
import type {
  Authorship,
  Command,
  CommittedEntry,
  DeleteRange,
  Failed,
  Membership,
  Proposal,
  Range,
  Result,
  SetLimit,
} from '../commands/types.ts';
import { amongMembers, marked } from '../engine/layout/alarms.ts';
import type { Meta } from '../engine/layout/meta.ts';
import { putRecordedTime } from '../engine/layout/revision-times.ts';
import type { StoredResult } from './batch/idempotent-results.ts';
import { isPlan, type Plan } from './batch/planned-result.ts';
import type { WriteBatch } from './batch/write-batch.ts';
import { executeReplay } from './operations/execute-follow.ts';
import { executeIncrement } from './operations/execute-increment.ts';
import { refusePut, refuseRange, runOperation } from './operations/execute-key.ts';
import {
  executeLeaseCheckpoint,
  executeLeaseExpire,
  executeLeaseGrant,
  executeLeaseRevoke,
} from './operations/execute-lease.ts';
import { executeFollow, executeReplicate } from './operations/execute-replicate.ts';
import { executeTxn } from './operations/execute-txn.ts';
import { ResultBudget } from './operations/result-budget.ts';
import { encodePlan } from './stored-result.ts';
import { validate } from './validate.ts';

export type Executed = Result | Plan | StoredResult;

/**
 * Returns null for an entry without a command. Returns a promise only if the entry needs data that was not prefetched.
 */
export function executeEntry(batch: WriteBatch, entry: CommittedEntry): Executed | null | Promise<Executed> {
  const { proposal, index, isConfiguration } = entry;
  if (proposal === null) {
    if (!isConfiguration) return null;
    setMembership(batch, leaveJoint(batch.meta.cluster.membership, index));
    return { kind: 'Membership', membership: batch.meta.cluster.membership, id: 0 };
  }
  invariant(
    isConfiguration === (proposal.command.kind === 'ChangeMembership'),
    () =>
      `entry ${index} carries ${proposal.command.kind} but ${isConfiguration ? 'is' : 'is not'} a configuration entry`,
  );
  batch.advanceTime(proposal.timeMs);
  batch.entryIndex = index;
  batch.authorship = authorshipOf(proposal, batch);
  batch.prescan = proposal.prescan ?? null;
  const { idempotency, command } = proposal;
  const refusal = refuseIfOutdated(batch.meta.auth, proposal.proposer);
  if (refusal !== null) return refusal;
  if (idempotency !== null) {
    const known = batch.storedResults.find(idempotency);
    if (known !== null) return known;
  }
  // These rejections are not stored under the idempotency key, so the request can be retried once the cause is gone.
  const refusalForNow = refuseInState(batch.meta, batch.revision, command);
  if (refusalForNow !== null) return refusalForNow;
  if (idempotency === null) return execute(batch, command);
  const result = execute(batch, command);
  if (result instanceof Promise) return result.then((settled) => store(batch, idempotency, settled));
  return store(batch, idempotency, result);
}

/** Rejects a command because the cluster is read-only, or because of an alarm. */
export function refuseInState(
  { corrupt, overQuota, replication, auth }: Omit<Meta, 'applied'>,
  revision: number,
  command: Command,
): Failed | null {
  if (!acceptsWrites(replication)) {
    const refusal = refuseUnavailable({ replication, revision, auth }, dependencyOfCommand(command));
    if (refusal !== null) return refusal;
  }
  if (corrupt.length > 0 && failsIfCorrupt(command)) return refusedAsCorrupt(corrupt);
  return overQuota.length > 0 && growsStore(command) ? refusedAsOverQuota(overQuota) : null;
}

function store(
  batch: WriteBatch,
  idempotency: NonNullable<Proposal['idempotency']>,
  result: Result | Plan,
): Executed | Promise<Executed> {
  if (!isPlan(result)) {
    batch.storedResults.add(idempotency, result);
    return result;
  }
  if (batch.prescan?.result === 'Fits') {
    batch.storedResults.addEncoded(idempotency, { chunks: null, sizeBytes: 0 });
    return result;
  }
  return encodePlan(batch, result).then((encoded) => {
    batch.storedResults.addEncoded(idempotency, encoded);
    return encoded.chunks === null ? result : batch.storedResults.find(idempotency)!;
  });
}

/** Revisions that a standby copies have no author, because the source cluster does not report one. */
function authorshipOf({ user, command }: Proposal, batch: WriteBatch): Authorship | null {
  if (user !== undefined) return command.kind === 'Replay' ? null : { user, wallMs: batch.wallMs };
  const isNoted = command.kind === 'LeaseExpire' && batch.meta.cluster.format >= AUTHORS_FORMAT;
  return isNoted ? { user: null, wallMs: batch.wallMs } : null;
}

function execute(batch: WriteBatch, command: Command): Result | Plan | Promise<Result | Plan> {
  const { format } = batch.meta.cluster;
  const refusal = validate(command, txnOperationsIn(format), format);
  if (refusal !== null) return refusal;
  const result = runCommand(batch, command);
  if (result instanceof Promise) {
    return result.then((settled) => {
      batch.endCommand();
      return settled;
    });
  }
  batch.endCommand();
  return result;
}

function runCommand(batch: WriteBatch, command: Command): Result | Plan | Promise<Result | Plan> {
  const index = batch.entryIndex;
  switch (command.kind) {
    case 'Put':
      return refusePut(batch, command) ?? runOperation(batch, command);
    case 'Increment':
      return executeIncrement(batch, command);
    case 'DeleteRange':
      return command.returnPrevious && command.rangeEnd !== null
        ? ifItFits(batch, command)
        : runOperation(batch, command);
    case 'Range':
      return refuseRange(batch, command) ?? ifItFits(batch, command);
    case 'Txn':
      return executeTxn(batch, command);
    case 'Compact':
      return executeCompact(batch, command.revision);
    case 'RaiseRevision':
      if (command.revision > batch.revision) batch.raiseRevision(command.revision);
      return { kind: 'Compact', revision: batch.revision, compactedRevision: batch.compactedRevision };
    case 'LeaseGrant':
      return executeLeaseGrant(batch, command, index);
    case 'LeaseRevoke':
      return executeLeaseRevoke(batch, command);
    case 'LeaseExpire':
      return executeLeaseExpire(batch, command);
    case 'LeaseCheckpoint':
      return executeLeaseCheckpoint(batch, command);
    case 'ChangeMembership': {
      const { change, expectedConfigIndex } = command;
      const changed = applyMembershipChange(batch.meta.cluster.membership, change, expectedConfigIndex, index);
      if ('kind' in changed) return changed;
      setMembership(batch, changed.membership);
      return { kind: 'Membership', ...changed };
    }
    case 'ChangeAuth': {
      const auth = applyAuthChange(batch.meta.auth, command.change, batch.meta.cluster.format);
      if ('kind' in auth) return auth;
      batch.update({ auth });
      return { kind: 'Auth', revision: batch.revision, authRevision: auth.revision };
    }
    case 'MarkCorrupt': {
      const { marks, changed } = marked(
        batch.meta.corrupt,
        command.members,
        command.isCorrupt,
        batch.meta.cluster.membership,
      );
      if (changed.length > 0) batch.update({ corrupt: marks });
      return { kind: 'Corrupt', members: changed };
    }
    case 'MarkOverQuota': {
      const { marks, changed } = marked(
        batch.meta.overQuota,
        command.members,
        command.isOver,
        batch.meta.cluster.membership,
      );
      if (changed.length > 0) batch.update({ overQuota: marks });
      return { kind: 'OverQuota', members: changed };
    }
    case 'NoteTime': {
      // Add the time that passed between reading the clock and appending the entry.
      const wallMs = command.wallMs + Math.max(0, batch.timeMs - command.timeMs);
      const noted = { revision: batch.revision, timeMs: batch.timeMs, wallMs };
      batch.update({ noted });
      batch.rows.push(putRecordedTime(index, noted));
      return { kind: 'Time', revision: batch.revision };
    }
    case 'Replay':
      return executeReplay(batch, command, index);
    case 'Follow':
      return executeFollow(batch, command);
    case 'Replicate':
      return executeReplicate(batch, command);
    case 'SetLimit':
      return executeSetLimit(batch, command);
    case 'RaiseFormat':
      if (command.format > batch.meta.cluster.format)
        batch.update({ cluster: { ...batch.meta.cluster, format: command.format } });
      return { kind: 'Format', format: batch.meta.cluster.format };
  }
}

function setMembership(batch: WriteBatch, membership: Membership): void {
  const { cluster, corrupt, overQuota } = batch.meta;
  batch.update({
    cluster: { ...cluster, membership },
    corrupt: amongMembers(corrupt, membership),
    overQuota: amongMembers(overQuota, membership),
  });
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

function executeSetLimit(batch: WriteBatch, { kind: _, ...limit }: SetLimit): Result {
  const hadLimit = batch.meta.limits.some(({ prefix }) => prefix.equals(limit.prefix));
  const limits = withQuota(batch.meta.limits, limit);
  if ('kind' in limits) return limits;
  batch.update({ limits });
  return { kind: 'Limit', revision: batch.revision, hadLimit };
}

async function ifItFits(batch: WriteBatch, command: DeleteRange | Range): Promise<Result | Plan> {
  return (await new ResultBudget(batch, command).refuse(command)) ?? runOperation(batch, command);
}

/**
 * Compacts history up to a revision. Reads and watches see the compaction once the batch is applied. Each member
 * deletes the data later, independently (compaction.ts).
 */
function executeCompact(batch: WriteBatch, revision: number): Result {
  if (revision > batch.revision) {
    return failed('future_revision', `revision ${revision} is not reached yet: the newest is ${batch.revision}`);
  }
  if (revision <= batch.compactedRevision) {
    return failed(
      'compacted',
      `revision ${revision} is compacted already: the store is through ${batch.compactedRevision}`,
    );
  }
  batch.compactedRevision = revision;
  return { kind: 'Compact', revision: batch.revision, compactedRevision: revision };
}
