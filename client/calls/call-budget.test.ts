import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BODY_CHECK_INTERVAL_MS, MAX_UNATTENDED_MS } from '../../node/admission/body-pace.ts';
import { RESULT_PERIOD_MS } from '../../node/store/apply/batch/idempotency.ts';
import { QuorateError, type QuorateErrorCode } from '../errors.ts';
import {
  type AttemptLimits,
  type AttemptReport,
  type Call,
  CallBudget,
  RETRY_WINDOW_MS,
  type TimeoutOptions,
} from './call-budget.ts';
import { type Failure, failureOfException, failureOfResponse } from './retry.ts';

const NEVER = Number.POSITIVE_INFINITY;
const read: Call = { endpointCount: 1, isWrite: false, isRepeatable: true, hasIdempotencyKey: false };
const write = { isWrite: true, hasIdempotencyKey: true };

type FailedAttempt = Partial<AttemptReport> & { readonly failure: Failure; readonly endedAtMs: number };
const lost = (endedAtMs: number, report: Partial<AttemptReport> = {}): FailedAttempt => ({
  failure: failureOfException(new Error('no response'), 'http://a'),
  endedAtMs,
  ...report,
});
const unseen = (endedAtMs: number) => lost(endedAtMs, { hasExpiredUnseen: true });
const rejected = (code: QuorateErrorCode, endedAtMs: number): FailedAttempt => ({
  failure: failureOfResponse(new QuorateError(code, code), null),
  endedAtMs,
});

type Row = {
  readonly client?: TimeoutOptions;
  readonly call?: Partial<Call>;
  /** The call starts at 0, and each attempt starts when the previous one ends. */
  readonly after?: readonly FailedAttempt[];
  /** Moves only the wall clock, after the last attempt. */
  readonly wallStepMs?: number;
  readonly next: Partial<AttemptLimits> | 'NotRetryable' | 'OutOfTime' | 'KeyMayHaveExpired';
};

const rows: Readonly<Record<string, Row>> = {
  'by default, progress extends an attempt without limit': {
    next: { timeoutMs: 5000, memberTimeoutMs: 4500, idleMs: 5000, cutoffAtMs: NEVER, graceMs: 0 },
  },
  'a chosen timeout covers transfers': { client: { timeoutMs: 60_000 }, next: { cutoffAtMs: 60_000 } },
  "the call's timeout replaces the client's": {
    client: { timeoutMs: 1000 },
    call: { timeoutMs: 90_000 },
    next: { timeoutMs: 5000, cutoffAtMs: 90_000 },
  },
  'a chosen attempt timeout covers transfers': {
    client: { attemptTimeoutMs: 3000 },
    next: { timeoutMs: 3000, idleMs: null },
  },
  'timeoutExcludesTransfers applies to both timeouts': {
    client: { timeoutMs: 9000, attemptTimeoutMs: 3000, timeoutExcludesTransfers: true },
    next: { idleMs: 3000, cutoffAtMs: NEVER },
  },
  'endpoints share a short timeout': { call: { timeoutMs: 3000, endpointCount: 3 }, next: { timeoutMs: 1000 } },
  'a request that cannot be repeated shares nothing': {
    call: { timeoutMs: 3000, endpointCount: 3, isRepeatable: false },
    next: { timeoutMs: 3000, cutoffAtMs: 3000 },
  },
  'a transfer leaves time for each untried endpoint': {
    call: { timeoutMs: 30_000, endpointCount: 3 },
    after: [lost(1)],
    next: { cutoffAtMs: 25_000 },
  },
  "long work replaces the client's timeouts": {
    client: { timeoutMs: 1000, attemptTimeoutMs: 500 },
    call: { workTimeoutMs: 75_000 },
    next: { timeoutMs: 75_000, memberTimeoutMs: 60_000, idleMs: 75_000, cutoffAtMs: NEVER },
  },
  'long work may have no timeout': {
    call: { workTimeoutMs: 75_000, timeoutMs: NEVER },
    next: { timeoutMs: NEVER, cutoffAtMs: NEVER },
  },
  'the deadline shortens the last attempt': { after: [rejected('no_leader', 58_000)], next: { timeoutMs: 2000 } },
  'no backoff ends after the deadline': { after: [rejected('no_leader', 59_990)], next: 'OutOfTime' },
  'silence ends a call early': { after: [lost(10_000)], next: 'OutOfTime' },
  'silence skips no endpoint': {
    call: { endpointCount: 3 },
    after: [lost(5000), lost(10_000)],
    next: { timeoutMs: 5000 },
  },
  'silence does not shorten a chosen timeout': {
    client: { timeoutMs: 12_000 },
    after: [lost(10_000)],
    next: { timeoutMs: 2000 },
  },
  'a transfer is added to a default timeout': {
    after: [lost(105_000, { transferMs: 100_000 })],
    next: { timeoutMs: 5000 },
  },
  'a transfer is not added to a chosen timeout': {
    call: { timeoutMs: 9000 },
    after: [lost(9000, { transferMs: 4000 })],
    next: 'OutOfTime',
  },
  'transfers add limited time': { after: [lost(530_000, { transferMs: 529_000 })], next: 'OutOfTime' },
  'an unseen upload gets longer graces': { after: [unseen(5000), unseen(25_000)], next: { graceMs: 55_000 } },
  'the last grace ends the call': { after: [unseen(5000), unseen(25_000), unseen(85_000)], next: 'OutOfTime' },
  'a permanent error ends the call': { after: [rejected('too_large', 1)], next: 'NotRetryable' },
  'an unknown outcome ends a call that cannot be repeated': {
    call: { isRepeatable: false },
    after: [lost(1)],
    next: 'NotRetryable',
  },
  'the window does not limit the first upload': { call: write, next: { cutoffAtMs: NEVER } },
  'the window limits a repeated upload': { call: write, after: [lost(5000)], next: { cutoffAtMs: 530_000 } },
  "the window limits a write's timeout": {
    call: { ...write, timeoutMs: NEVER },
    after: [lost(530_000)],
    next: 'OutOfTime',
  },
  'a suspend uses up the window': {
    call: write,
    after: [lost(1000)],
    wallStepMs: 527_000,
    next: { timeoutMs: 2000, cutoffAtMs: 3000 },
  },
  'a longer suspend ends a write in doubt': {
    call: write,
    after: [lost(1000), lost(2000)],
    wallStepMs: 528_000,
    next: 'KeyMayHaveExpired',
  },
  'a clock that is set back does not extend the window': {
    call: write,
    after: [lost(1000)],
    wallStepMs: -1e9,
    next: { cutoffAtMs: 530_000 },
  },
  'a suspend does not end a write that was only refused': {
    call: write,
    after: [rejected('no_leader', 1)],
    wallStepMs: 1e9,
    next: { timeoutMs: 5000 },
  },
  'a suspend does not end a write that needs no key': {
    call: { isWrite: true },
    after: [lost(1)],
    wallStepMs: 1e9,
    next: { timeoutMs: 5000 },
  },
};

function planAfterFailures({ client = {}, call, after = [], wallStepMs = 0 }: Row): Row['next'] {
  const budget = new CallBudget(client, { ...read, ...call }, 0);
  let nowMs = 0;
  for (const { failure, ...given } of after) {
    const startedAt = { monotonicAtMs: nowMs, wallAtMs: nowMs };
    const report = { startedAt, transferMs: 0, wasCutOff: false, hasExpiredUnseen: false, ...given };
    const step = budget.recordFailure(failure, report, 0);
    if (step.kind !== 'Retry') return step.kind;
    nowMs = report.endedAtMs;
  }
  return budget.planAttempt({ monotonicAtMs: nowMs, wallAtMs: nowMs + wallStepMs });
}

for (const [name, row] of Object.entries(rows))
  test(name, () => assert.partialDeepStrictEqual(planAfterFailures(row), row.next));

test('the last retry of a write arrives or is dropped before the members forget its idempotency key', () => {
  assert.ok(RETRY_WINDOW_MS + MAX_UNATTENDED_MS + BODY_CHECK_INTERVAL_MS < RESULT_PERIOD_MS);
});
