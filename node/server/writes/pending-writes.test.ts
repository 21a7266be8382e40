import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { LimitError, overloaded } from '../../admission/limit-error.ts';
import { BY_MEMBER } from '../../store/cluster/auth/proposer.ts';
import type { Proposal, Result, StoreErrorCode } from '../../store/types.ts';
import { type Pending, PendingWrites } from './pending-writes.ts';
import { LeaderLost } from './write-errors.ts';

const ORIGIN = 7;
const done: Result = { kind: 'Put', revision: 2, previous: null };

type Outcome = { result: Result | null; error: RequestError | null };

function setUp(maxCount = 100, maxBytes = 1000) {
  const proposals = new PendingWrites(ORIGIN, maxCount, maxBytes);
  const add = (options: Partial<Pending> = {}): { pending: Pending; outcome: Outcome } => {
    const outcome: Outcome = { result: null, error: null };
    const pending: Pending = {
      sequence: proposals.nextSequence(),
      data: Buffer.alloc(10),
      deadlineMs: 1000,
      timeoutMs: Number.POSITIVE_INFINITY,
      sinceMs: 0,
      isWanted: () => true,
      isIdempotent: false,
      mayForward: true,
      isConfiguration: false,
      resolve: (result) => {
        outcome.result = result;
      },
      reject: (error) => {
        outcome.error = error;
      },
      term: 0,
      ...options,
    };
    proposals.add(pending);
    return { pending, outcome };
  };
  return { proposals, add };
}

const gone = () => new RequestError('overloaded', 'its client has gone');

/** Takes all queued writes. */
const take = (proposals: PendingWrites): Pending[] => proposals.takeWaiting(Number.POSITIVE_INFINITY, gone);

const proposalOf = (origin: number, sequence: number): Proposal => ({
  origin,
  sequence,
  timeMs: 0,
  idempotency: null,
  proposer: BY_MEMBER,
  command: { kind: 'Compact', revision: 1 },
});

const isLeading = (term: number): boolean => term === 3;

test('a proposal gets the result of the entry that carries its origin and sequence', () => {
  const { proposals, add } = setUp();
  const { pending, outcome } = add();
  proposals.markHandedOver(take(proposals), 3, 0);
  proposals.complete(proposalOf(ORIGIN, pending.sequence), done);
  assert.equal(outcome.result, done);
  assert.equal(proposals.count, 0);
});

test('a rejection that is not stored leaves the outcome of a resubmitted write unknown', () => {
  const outcomeOf = (code: StoreErrorCode, isResubmitted: boolean): string | undefined => {
    const { proposals, add } = setUp();
    const { pending, outcome } = add({ isIdempotent: true });
    proposals.markHandedOver(take(proposals), 3, 0);
    if (isResubmitted) proposals.entriesSkipped();
    proposals.complete(proposalOf(ORIGIN, pending.sequence), { kind: 'Failed', code, message: '' });
    return outcome.error?.code ?? outcome.result?.kind;
  };
  for (const code of ['auth_outdated', 'corrupt', 'follower', 'replaced', 'no_space'] as const) {
    assert.deepEqual([outcomeOf(code, false), outcomeOf(code, true)], ['Failed', 'outcome_unknown'], code);
  }
  assert.equal(outcomeOf('lease_not_found', true), 'Failed');
});

test('an entry from an earlier process does not resolve a proposal with the same sequence', () => {
  const { proposals, add } = setUp();
  const { pending, outcome } = add();
  proposals.complete(proposalOf(ORIGIN + 1, pending.sequence), done);
  assert.equal(outcome.result, null);
});

test('an uncommitted write of an earlier term is resubmitted once a later term is applied', () => {
  const { proposals, add } = setUp();
  const { pending } = add();
  proposals.markHandedOver(take(proposals), 3, 0);
  proposals.reachedTerm(3);
  assert.equal(proposals.hasWaiting, false);
  proposals.reachedTerm(4);
  assert.deepEqual(take(proposals), [pending]);
});

test('a write handed to the leader of the new term is not resubmitted', () => {
  const { proposals, add } = setUp();
  add();
  proposals.markHandedOver(take(proposals), 5, 0);
  proposals.reachedTerm(4);
  assert.equal(proposals.hasWaiting, false);
});

test('a refusal from an earlier term is ignored once a newer leader has the proposal', () => {
  const { proposals, add } = setUp();
  const { pending } = add();
  proposals.markHandedOver(take(proposals), 4, 0);
  proposals.refused([pending.sequence], 3);
  assert.equal(proposals.hasWaiting, false);
  proposals.refused([pending.sequence], 4);
  assert.equal(proposals.hasWaiting, true);
});

test('a lost membership change is rejected instead of resubmitted', () => {
  const { proposals, add } = setUp();
  const { outcome } = add({ isConfiguration: true });
  proposals.markHandedOver(take(proposals), 3, 0);
  proposals.reachedTerm(4);
  assert.equal(outcome.error?.code, 'no_leader');
  assert.equal(proposals.hasWaiting, false);
});

test('after a snapshot, only idempotent writes are retried, and others fail with an unknown outcome', () => {
  const { proposals, add } = setUp();
  const keyed = add({ isIdempotent: true });
  const plain = add();
  const waiting = add();
  proposals.markHandedOver(take(proposals), 3, 0);
  proposals.putBack([waiting.pending]);
  proposals.entriesSkipped();
  assert.equal(plain.outcome.error?.code, 'outcome_unknown');
  assert.deepEqual(new Set(take(proposals)), new Set([keyed.pending, waiting.pending]));
});

test('an idempotent write that a snapshot may include never fails with a definite error', () => {
  const { proposals, add } = setUp();
  const keyed = add({ isIdempotent: true });
  proposals.markHandedOver(take(proposals), 3, 0);
  proposals.entriesSkipped();
  proposals.reject(keyed.pending, { code: 'no_space' } as RequestError);
  assert.equal(keyed.outcome.error?.code, 'outcome_unknown');
});

test('a late refusal does not fail a write that went to a later leader', () => {
  const { proposals, add } = setUp();
  const { pending, outcome } = add();
  proposals.markHandedOver(take(proposals), 3, 0);
  proposals.reachedTerm(4);
  proposals.markHandedOver(take(proposals), 4, 0);
  proposals.abandon(pending.sequence, 3, { code: 'no_space' } as RequestError);
  assert.equal(proposals.count, 1);
  proposals.abandon(pending.sequence, 4, { code: 'no_space' } as RequestError);
  assert.equal(outcome.error?.code, 'no_space');
});

test('an expired write fails definitely if no leader took it, and with an unknown outcome otherwise', () => {
  const { proposals, add } = setUp();
  const taken = add();
  proposals.markHandedOver(take(proposals), 3, 0);
  const untaken = add();
  const noLeader = { code: 'no_leader' } as RequestError;
  proposals.expire(999, () => noLeader, isLeading);
  assert.equal(untaken.outcome.result, null);
  assert.equal(proposals.count, 2);
  proposals.expire(1000, () => noLeader, isLeading);
  assert.equal(untaken.outcome.error?.code, 'no_leader');
  assert.equal(taken.outcome.error?.code, 'outcome_unknown');
  assert.equal(take(proposals).length, 0);
});

test("a timeout blames the leader only if the write's leader is gone", () => {
  const { proposals, add } = setUp();
  const errors = [2, 3].map((term) => {
    const { outcome } = add();
    proposals.markHandedOver(take(proposals), term, 0);
    proposals.expire(1000, gone, isLeading);
    return outcome.error!;
  });
  assert.deepEqual(
    errors.map((error) => [error.code, error instanceof LeaderLost]),
    [
      ['outcome_unknown', true],
      ['outcome_unknown', false],
    ],
  );
});

test('a write that exceeds the limits is rejected before it is queued', () => {
  const byCount = setUp(2);
  byCount.add();
  byCount.add();
  assert.throws(() => byCount.add(), { code: 'overloaded' });
  const bySize = setUp(100, 25);
  bySize.add();
  bySize.add();
  assert.throws(() => bySize.add(), { code: 'overloaded' });
  bySize.proposals.rejectAll(() => ({ code: 'stopping' }) as RequestError);
  bySize.add();
});

test('expired writes leave the queue even while there is no leader', () => {
  const { proposals, add } = setUp();
  const { outcome } = add();
  const { pending: persistent } = add({ deadlineMs: 2000 });
  proposals.expire(1000, () => new RequestError('no_leader', 'nobody leads'), isLeading);
  assert.equal(outcome.error?.code, 'no_leader');
  assert.equal(proposals.waitingBytes, persistent.data.length);
  assert.deepEqual(take(proposals), [persistent]);
});

test('a queued write waits until its deadline while others make progress, and until its timeout otherwise', () => {
  const { proposals, add } = setUp();
  const persistent = add({ deadlineMs: 5000, timeoutMs: 1000 });
  const impatient = add({ deadlineMs: 1500, timeoutMs: 1000 });
  const queueTimeout = () => new RequestError('overloaded', 'not its turn');
  proposals.lastAppliedMs = 900;
  proposals.expire(1500, queueTimeout, isLeading);
  assert.equal(impatient.outcome.error?.code, 'overloaded');
  assert.equal(proposals.count, 1);
  proposals.expire(1900, queueTimeout, isLeading);
  assert.equal(persistent.outcome.error?.code, 'overloaded');
});

test('progress on other writes extends the timeout of a handed-over write to at most twice its length', () => {
  const { proposals, add } = setUp();
  const { outcome } = add({ deadlineMs: 5000, timeoutMs: 1000 });
  proposals.markHandedOver(take(proposals), 3, 0);
  proposals.lastAppliedMs = 1990;
  proposals.expire(1999, gone, isLeading);
  assert.equal(proposals.count, 1);
  proposals.expire(2000, gone, isLeading);
  assert.equal(outcome.error?.code, 'outcome_unknown');
});

test('the timeout of a write restarts when it is handed to a leader', () => {
  const { proposals, add } = setUp();
  const { outcome } = add({ deadlineMs: 5000, timeoutMs: 1000 });
  proposals.markHandedOver(take(proposals), 3, 900);
  proposals.expire(1899, gone, isLeading);
  assert.equal(proposals.count, 1);
  proposals.expire(1900, gone, isLeading);
  assert.equal(outcome.error?.code, 'outcome_unknown');
});

test('a resubmitted write is copied, because a disk or peer may still be using the first attempt', () => {
  const { proposals, add } = setUp();
  const { data } = add().pending;
  proposals.markHandedOver(take(proposals), 3, 0);
  proposals.reachedTerm(4);
  take(proposals)[0]!.data.fill(1);
  assert.deepEqual(data, Buffer.alloc(10));
});

test('a write whose result cannot be read is not reported as safe to repeat, and an unwanted result is discarded', async (t) => {
  const { proposals, add } = setUp();
  const { pending, outcome } = add();
  const proposal = { origin: ORIGIN, sequence: pending.sequence } as Proposal;
  const response = { read: () => Promise.reject(gone()), discard: t.mock.fn() };
  assert.equal(proposals.isWaitingFor({ ...proposal, origin: ORIGIN + 1 }), false);
  proposals.respond(proposal, response);
  proposals.respond(proposal, response);
  await Promise.resolve();
  assert.deepEqual([outcome.error?.code, response.discard.mock.callCount()], ['outcome_unknown', 1]);
});

test('a result that a limit keeps from being read fails with that limit, and not as a retryable write', async () => {
  const { proposals, add } = setUp();
  const { pending, outcome } = add();
  const refused = Promise.reject(overloaded('memory', 'too many large reads are queued'));
  proposals.respond(proposalOf(ORIGIN, pending.sequence), { read: () => refused, discard() {} });
  await assert.rejects(refused, LimitError);
  assert.ok(outcome.error instanceof LimitError);
  assert.equal(outcome.error.code, 'outcome_unknown');
  assert.match(outcome.error.message, /was applied.*too many large reads/);
});
