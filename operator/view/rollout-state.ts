/**
 * The rollout's state, and its stored form in `status.rollout`. A rollout moves the members from the *proven* template
 * (proven-template.ts) to the *new* one, which the spec describes. Only rollout/transitions.ts changes the state.
 * docs/internals/architecture.md has the table of states.
 */
import type { Rollout } from '../api/status.ts';
import { type ClusterView, isoTime, setNames } from './cluster-view.ts';
import { digest } from './digest.ts';
import { findInvalidSettings } from './invalid-settings.ts';
import { needsTrials } from './proven-template.ts';

export type RolloutState = {
  readonly history: History;
} /** No trial is needed: the template is proven, or the StatefulSets get the new one directly. */ & (
  | { readonly kind: 'Idle' }
  /** The next trial starts as soon as all members are healthy. */
  | { readonly kind: 'Pending' }
  /** A Job tests the new template, because a trial will interrupt the service. */
  | { readonly kind: 'Testing' }
  /** The new template has failed. The next trial waits for a delay or an edit. */
  | { readonly kind: 'Backoff' }
  /** No member could start with the new template, so none gets it. */
  | { readonly kind: 'Invalid'; readonly error: string }
  | Attempt
);

/** The states in which the operator gives pods the new template. */
export type Attempt =
  /** One healthy member restarts. Its failure counts against the template. */
  | { readonly kind: 'Trial'; readonly member: string; readonly sinceMs: number }
  /** Members that were already down restart. Their failure says nothing about the template. */
  | {
      readonly kind: 'Repair';
      /** Stored, because a missing pod does not show whether its member was healthy. */
      readonly members: readonly string[];
      /** Whether the repair stops one of at most two serving voters. */
      readonly isOutage: boolean;
      readonly sinceMs: number;
    };

export type StateOf<Kind extends RolloutState['kind']> = Extract<RolloutState, { kind: Kind }>;
export type BetweenAttempts = StateOf<'Pending' | 'Testing' | 'Backoff'>;

/** The facts that outlast a state. A repair can interrupt a test or a backoff, which resumes afterward. */
export type History = {
  /** When the test Job was requested. The next trial clears it, which deletes the Job. */
  readonly testingSinceMs: number | null;
  /** The failures of the new template. A passed trial keeps the count, so the next member gets as much time to start. */
  readonly failures: number;
  /** Set from a failure until a trial passes, even after the delay has ended. */
  readonly backoff: Backoff | null;
  readonly failedRepair: FailedRepair | null;
};

type Backoff = {
  /** Ends the delay for repairs, and for additional pods. */
  readonly retryAtMs: number;
  /** Ends the delay for healthy members. Never before `retryAtMs`. */
  readonly nextTrialAtMs: number;
};

/** Three trials span about seven minutes, in which a late node or image usually arrives. */
export const PERSISTENT_FAILURES = 3;

export type FailedRepair = {
  readonly failures: number;
  readonly retryAtMs: number;
  readonly reason: string;
  readonly message: string;
  readonly wasOutage: boolean;
};

const NO_HISTORY: History = { testingSinceMs: null, failures: 0, backoff: null, failedRepair: null };

export function readRollout(view: ClusterView): RolloutState {
  if (isIdle(view)) return { kind: 'Idle', history: NO_HISTORY };
  const revision = computeRevision(view);
  const stored: Rollout = view.status.rollout?.revision === revision ? view.status.rollout : { revision };
  const history = decodeHistory(stored);
  if (stored.trial !== undefined) return { ...decodeAttempt(stored.trial), history };
  const error = findInvalidSettings(view);
  if (error !== null) return { kind: 'Invalid', error, history: NO_HISTORY };
  if (history.backoff !== null) return { kind: 'Backoff', history };
  return { kind: history.testingSinceMs === null ? 'Pending' : 'Testing', history };
}

/** `status.rollout`, unless it belongs to a finished rollout or to an earlier revision. */
export function findStoredRollout(view: ClusterView): Rollout | null {
  const stored = view.status.rollout;
  return stored === undefined || isIdle(view) || stored.revision !== computeRevision(view) ? null : stored;
}

/** An edit of the template or a requested restart changes the revision, and thus discards the state. */
export function computeRevision({ observed, sets }: ClusterView): string {
  return digest(observed.templateHashes.Voters, ...setNames.map((set) => sets[set]?.restartedAt));
}

export function isAttempting({ kind }: RolloutState): boolean {
  return kind === 'Trial' || kind === 'Repair';
}

/** Whether the delay after a failure is still running. */
export function isDelayed({ nowMs }: ClusterView, failure: Backoff | FailedRepair | null): boolean {
  return failure !== null && nowMs < failure.retryAtMs;
}

export function encodeRollout(view: ClusterView, history: History, attempt: Attempt | null): Rollout {
  const { testingSinceMs, failures, backoff, failedRepair } = history;
  const stored: Rollout = { revision: computeRevision(view) };
  if (testingSinceMs !== null) stored.testingSince = isoTime(testingSinceMs);
  if (attempt !== null) stored.trial = encodeAttempt(attempt);
  if (failures > 0) stored.failures = failures;
  if (backoff !== null) stored.retryAt = isoTime(backoff.retryAtMs);
  if (backoff !== null && backoff.nextTrialAtMs > backoff.retryAtMs)
    stored.nextTrialAt = isoTime(backoff.nextTrialAtMs);
  if (failedRepair !== null) stored.failedRepair = encodeFailedRepair(failedRepair);
  return stored;
}

function isIdle(view: ClusterView): boolean {
  return !setNames.some((set) => needsTrials(view, set));
}

function decodeHistory({ testingSince, failures = 0, retryAt, nextTrialAt, failedRepair }: Rollout): History {
  return {
    testingSinceMs: testingSince === undefined ? null : Date.parse(testingSince),
    failures,
    backoff: retryAt === undefined ? null : decodeBackoff(retryAt, nextTrialAt),
    failedRepair: failedRepair === undefined ? null : decodeFailedRepair(failedRepair),
  };
}

function decodeBackoff(retryAt: string, nextTrialAt = retryAt): Backoff {
  return { retryAtMs: Date.parse(retryAt), nextTrialAtMs: Date.parse(nextTrialAt) };
}

type StoredAttempt = NonNullable<Rollout['trial']>;

function decodeAttempt({ member, repairing = [], isOutage = false, since }: StoredAttempt): Attempt {
  const sinceMs = Date.parse(since);
  return member === undefined
    ? { kind: 'Repair', members: repairing, isOutage, sinceMs }
    : { kind: 'Trial', member, sinceMs };
}

function encodeAttempt(attempt: Attempt): StoredAttempt {
  const since = isoTime(attempt.sinceMs);
  if (attempt.kind === 'Trial') return { member: attempt.member, since };
  return { repairing: [...attempt.members], since, ...(attempt.isOutage && { isOutage: true }) };
}

type StoredFailedRepair = NonNullable<Rollout['failedRepair']>;

function decodeFailedRepair(stored: StoredFailedRepair): FailedRepair {
  const { failures, retryAt, reason = 'Unknown', message, wasOutage = false } = stored;
  return { failures, retryAtMs: Date.parse(retryAt), reason, message, wasOutage };
}

function encodeFailedRepair({ failures, retryAtMs, reason, message, wasOutage }: FailedRepair): StoredFailedRepair {
  return { failures, retryAt: isoTime(retryAtMs), reason, message, ...(wasOutage && { wasOutage }) };
}
