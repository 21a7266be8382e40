/**
 * All time limits of a call. This file reads no clock and does no I/O. A name that ends in `AtMs` is an instant, and
 * any other `Ms` is a duration.
 *
 * 1. The call timeout ends the retries. Unless the user sets it, it is shorter while no member has responded.
 * 2. The attempt timeout ends the wait for one member.
 * 3. The retry window ends the retries of a write before the members forget its idempotency key.
 *
 * A timeout that the user sets covers transfers, so it also ends a request or response that is still arriving. A default
 * does not: progress restarts the attempt timeout, and the time of a transfer is added to the call timeout.
 */
import type { Instant } from '../instant.ts';
import { findStanding, type PrimarySearch, type Standing } from './primary.ts';
import { delayBeforeRetryMs, type Failure, isVerdict } from './retry.ts';

/** The default and the maximum of a client's timeout. A single call may set a longer one. */
export const CALL_TIMEOUT_MS = 60_000;
/** If no member responds at all, the endpoints are probably wrong. */
const SILENCE_TIMEOUT_MS = 10_000;
const ATTEMPT_TIMEOUT_MS = 5_000;
/** Members remember an idempotency key for ten minutes, and an abandoned attempt can keep arriving for 65 seconds. */
export const RETRY_WINDOW_MS = 530_000;
/** The member times out before the client, so that it can return a more informative error. */
const MEMBER_SHARE = 0.9;
/** Members reject a longer `timeout`. */
const LONGEST_MEMBER_TIMEOUT_MS = 60_000;
/**
 * A buffering proxy hides a member's reports of an upload. A slow upload then looks like a dead
 * connection, so the first attempt gets no extra time, and the retries get more.
 */
const UNSEEN_UPLOAD_GRACES_MS = [0, 15_000, 55_000];
const NEVER = Number.POSITIVE_INFINITY;

type Timeout = { readonly durationMs: number; readonly coversTransfers: boolean };
type Timeouts = { readonly call: Timeout; readonly silenceMs: number; readonly attempt: Timeout };

/** The part of `ClientOptions` that concerns time. */
export type TimeoutOptions = {
  readonly timeoutMs?: number | undefined;
  readonly attemptTimeoutMs?: number | undefined;
  /** Makes the user's timeouts treat transfers as the defaults do. */
  readonly timeoutExcludesTransfers?: boolean | undefined;
  /** The same, for `attemptTimeoutMs` only. */
  readonly isAttemptTimeoutDefault?: boolean | undefined;
};

export type RequestTimeouts = {
  /** Replaces the client's timeout for a request that keeps the member busy. One attempt may use the whole call. */
  readonly workTimeoutMs?: number | undefined;
  /** Replaces the duration of the client's attempt timeout. */
  readonly attemptTimeoutMs?: number | undefined;
};

export type Call = RequestTimeouts & {
  /** The call's own option. */
  readonly timeoutMs?: number | undefined;
  readonly endpointCount: number;
  readonly isWrite: boolean;
  readonly isRepeatable: boolean;
  readonly hasIdempotencyKey: boolean;
  readonly primarySearch?: PrimarySearch | undefined;
};

export type AttemptLimits = {
  /** The wait for the first progress. */
  readonly timeoutMs: number;
  /** How long the member may wait for a leader and a quorum. */
  readonly memberTimeoutMs: number;
  /** The wait after each progress, or null if progress does not extend the attempt. */
  readonly idleMs: number | null;
  /** No progress extends the attempt beyond this instant. */
  readonly cutoffAtMs: number;
  /** How long any response of the endpoint counts as progress of an upload that no member has seen. */
  readonly graceMs: number;
};

export type AttemptReport = {
  readonly startedAt: Instant;
  readonly endedAtMs: number;
  /** The time that was spent on moving data, as opposed to waiting for the member. */
  readonly transferMs: number;
  /** Whether the cutoff kept progress from extending the attempt in full. */
  readonly wasCutOff: boolean;
  /** Whether an upload timed out without any member seeing it, although the endpoint kept responding. */
  readonly hasExpiredUnseen: boolean;
};

export type NextStep =
  | { readonly kind: 'Retry'; readonly delayMs: number }
  | { readonly kind: 'NotRetryable' }
  | { readonly kind: 'OutOfTime' };

/** The call's option takes precedence over the request's default, and that over the client's option. */
function resolveTimeouts(client: TimeoutOptions, call: Call): Timeouts {
  const usesWorkTimeout = call.workTimeoutMs !== undefined && call.timeoutMs === undefined;
  const mayCoverTransfers = client.timeoutExcludesTransfers !== true && !usesWorkTimeout;
  const chosenMs = call.timeoutMs ?? call.workTimeoutMs ?? client.timeoutMs;
  const callMs = Math.min(chosenMs ?? CALL_TIMEOUT_MS, call.hasIdempotencyKey ? RETRY_WINDOW_MS : NEVER);

  const isAttemptChosen = client.attemptTimeoutMs !== undefined && client.isAttemptTimeoutDefault !== true;
  const attemptMs = call.workTimeoutMs === undefined ? (call.attemptTimeoutMs ?? client.attemptTimeoutMs) : callMs;
  // One hung member must not use the whole timeout of a request that can fail over.
  const shareMs = call.isRepeatable ? callMs / call.endpointCount : callMs;
  return {
    call: { durationMs: callMs, coversTransfers: mayCoverTransfers && chosenMs !== undefined },
    silenceMs: chosenMs === undefined ? SILENCE_TIMEOUT_MS : callMs,
    attempt: {
      durationMs: Math.min(attemptMs ?? ATTEMPT_TIMEOUT_MS, shareMs),
      coversTransfers: mayCoverTransfers && isAttemptChosen,
    },
  };
}

export class CallBudget {
  readonly timeouts: Timeouts;
  readonly startedAtMs: number;
  readonly #call: Call;
  #admittedAtMs: number;
  /** The time of transfers that does not count against the call timeout. */
  #creditMs = 0;
  #hasResponse = false;
  /** The start of the first attempt that may have applied the write. */
  #inDoubtSince: Instant | null = null;
  #failureCount = 0;
  #unseenUploadCount = 0;
  /** The standing that the last attempt has met, and how many attempts in a row have met it. */
  #standing: Standing | null = null;
  #standingCount = 0;
  #hasMetOtherCluster = false;

  constructor(client: TimeoutOptions, call: Call, startedAtMs: number) {
    this.timeouts = resolveTimeouts(client, call);
    this.startedAtMs = startedAtMs;
    this.#admittedAtMs = startedAtMs;
    this.#call = call;
  }

  /** Also ends the wait for a token. */
  get deadlineAtMs(): number {
    return this.startedAtMs + this.timeouts.call.durationMs + this.#creditMs;
  }

  get admittedAtMs(): number {
    return this.#admittedAtMs;
  }

  get hasResponse(): boolean {
    return this.#hasResponse;
  }

  /** Whether an attempt has reached a cluster that is not the primary, so that later ones may reach the primary. */
  get hasMetOtherCluster(): boolean {
    return this.#hasMetOtherCluster;
  }

  /** Whether a failed attempt may have applied the write. */
  get isInDoubt(): boolean {
    return this.#inDoubtSince !== null;
  }

  /** The time since the first attempt that may have applied a write with an idempotency key, or null without one. */
  retryAgeMs({ monotonicAtMs, wallAtMs }: Instant): number | null {
    const since = this.#inDoubtSince;
    if (since === null || !this.#call.hasIdempotencyKey) return null;
    return Math.ceil(Math.max(monotonicAtMs - since.monotonicAtMs, wallAtMs - since.wallAtMs));
  }

  /** Treats every endpoint as untried, for a new token. The call gets no more time. */
  resetAttempts(): void {
    this.#failureCount = 0;
    this.#unseenUploadCount = 0;
    this.#standingCount = 0;
  }

  /** Call this just before sending, because the process may have been suspended during any wait. */
  planAttempt(now: Instant): AttemptLimits | 'KeyMayHaveExpired' {
    const { attempt } = this.timeouts;
    const windowLeftMs = this.#windowLeftMs(now);
    if (windowLeftMs <= 0) return 'KeyMayHaveExpired';
    // Allow at least 1 ms, because a backoff may have overrun and left no time for the last attempt.
    const timeoutMs = Math.max(1, Math.min(attempt.durationMs, this.deadlineAtMs - now.monotonicAtMs, windowLeftMs));
    return {
      timeoutMs,
      memberTimeoutMs: Math.min(Math.round(timeoutMs * MEMBER_SHARE), LONGEST_MEMBER_TIMEOUT_MS),
      idleMs: attempt.coversTransfers ? null : attempt.durationMs,
      cutoffAtMs: Math.min(this.#transferDeadlineAtMs(), now.monotonicAtMs + windowLeftMs),
      graceMs: UNSEEN_UPLOAD_GRACES_MS[this.#unseenUploadCount] ?? 0,
    };
  }

  /** Records the end of a wait in the client. @param hasResponse whether other calls got responses meanwhile */
  recordAdmission(nowMs: number, hasResponse: boolean): void {
    this.#admittedAtMs = nowMs;
    this.#hasResponse ||= hasResponse;
  }

  /** Records an attempt that may have applied the write. */
  recordDoubt(startedAt: Instant): void {
    if (this.#call.isWrite) this.#inDoubtSince ??= startedAt;
  }

  /** @param random a random number in [0, 1) */
  recordFailure(failure: Failure, report: AttemptReport, random: number): NextStep {
    const { certainty, error } = failure;
    const { endpointCount, isRepeatable } = this.#call;
    this.#failureCount++;
    this.#creditTransfer(report);
    this.#hasResponse ||= report.wasCutOff || error.code !== 'unreachable';
    if (isVerdict(error)) this.#inDoubtSince = null;
    else if (certainty === 'Unknown') this.recordDoubt(report.startedAt);

    const standing = findStanding(error);
    this.#standingCount = standing === this.#standing ? this.#standingCount + 1 : 1;
    this.#standing = standing;
    this.#hasMetOtherCluster ||= standing !== null;
    const isFinal = standing === null ? certainty === 'Final' : !this.#maySeekPrimary();
    if (isFinal || (certainty === 'Unknown' && !isRepeatable)) return { kind: 'NotRetryable' };
    const delayMs = delayBeforeRetryMs(failure, this.#failureCount, endpointCount, random);
    const areAllSilent = !this.#hasResponse && this.#failureCount >= endpointCount;
    const allowedMs = areAllSilent ? this.timeouts.silenceMs : this.timeouts.call.durationMs;
    const usedMs = report.endedAtMs - this.startedAtMs - this.#creditMs;
    return usedMs + delayMs < allowedMs ? { kind: 'Retry', delayMs } : { kind: 'OutOfTime' };
  }

  /** A fence, or a mix of standings, means that a switchover may be about to end. */
  #maySeekPrimary(): boolean {
    const { endpointCount, primarySearch = 'UntilAllRefuse' } = this.#call;
    if (primarySearch !== 'UntilAllRefuse') return primarySearch === 'UntilTimeout';
    return this.#standing === 'Fenced' || this.#standingCount < endpointCount;
  }

  /** Only the window also reads the wall clock: the members' time passes while this machine is suspended. */
  #windowLeftMs(now: Instant): number {
    if (!this.#call.hasIdempotencyKey || this.#inDoubtSince === null) return NEVER;
    return RETRY_WINDOW_MS - Math.max(now.monotonicAtMs - this.startedAtMs, now.wallAtMs - this.#inDoubtSince.wallAtMs);
  }

  /** A slow transfer must leave one attempt for each untried endpoint, whose link may be faster. */
  #transferDeadlineAtMs(): number {
    const { call, attempt } = this.timeouts;
    if (!call.coversTransfers || call.durationMs === NEVER) return NEVER;
    const untriedCount = this.#call.isRepeatable ? Math.max(0, this.#call.endpointCount - this.#failureCount - 1) : 0;
    return this.deadlineAtMs - untriedCount * attempt.durationMs;
  }

  #creditTransfer({ startedAt, endedAtMs, transferMs, hasExpiredUnseen }: AttemptReport): void {
    const { call } = this.timeouts;
    if (hasExpiredUnseen) this.#unseenUploadCount++;
    if (call.coversTransfers) return;
    // An unseen upload counts as a transfer while a longer grace remains to be tried.
    const isPresumedTransfer = hasExpiredUnseen && this.#unseenUploadCount < UNSEEN_UPLOAD_GRACES_MS.length;
    const earnedMs = isPresumedTransfer ? endedAtMs - startedAt.monotonicAtMs : transferMs;
    // The credit of a read also ends with the window, or a transfer that always breaks would be retried for hours.
    this.#creditMs = Math.min(this.#creditMs + earnedMs, Math.max(0, RETRY_WINDOW_MS - call.durationMs));
  }
}

/** Returns the limits of a request that is sent once, and that progress does not extend. */
export function planProbe(client: TimeoutOptions, longestMs: number): AttemptLimits {
  const timeoutMs = Math.min(longestMs, client.attemptTimeoutMs ?? ATTEMPT_TIMEOUT_MS);
  return { timeoutMs, memberTimeoutMs: timeoutMs, idleMs: null, cutoffAtMs: NEVER, graceMs: 0 };
}
