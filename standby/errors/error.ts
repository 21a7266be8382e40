/** The errors of `quorate follow`, and which of them a retry can fix. */

import { isInDoubt, isTransientError } from '../../client/calls/retry.ts';
import { QuorateError } from '../../client/errors.ts';
import { classifyRefusal } from './refusal-cause.ts';

/** A permanent error. Its message is meant for the user. */
export class FollowError extends Error {
  constructor(message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'FollowError';
  }
}

/** The connection to the source failed, or the source cannot serve the request right now. */
export class SourceUnavailable extends Error {}

/** The source is itself a standby, and is still copying its own source. */
export class SourceIncomplete extends SourceUnavailable {
  constructor() {
    super('the source is a standby that has no complete copy yet');
  }
}

/** The source serves no watches until a failback makes it a standby of its successor. */
export class SourceReplaced extends FollowError {
  constructor(successor: string) {
    super(
      `the source was replaced by cluster ${successor}, whose writes do not reach this standby. Make the source follow that cluster, or create a standby of that cluster`,
    );
  }
}

export class SourceCompacted extends Error {
  constructor(revision: number) {
    super(`the source has compacted revision ${revision}`);
  }
}

/** The standby has data that is not part of the source's history. The message describes the difference. */
export class HistoriesDiffer extends Error {}

/** Replication waits for `quorate follow --allow-recopy`, because it could erase the only copy of a write. */
export class ConsentRequired extends FollowError {
  /** The standby's revision. */
  readonly revision: number;

  constructor(revision: number, risk: string) {
    super(
      `${risk}. To overwrite the standby's keys with the source's, run quorate follow --allow-recopy against the standby`,
    );
    this.revision = revision;
  }
}

/**
 * The source refused a fence, because it has already lifted one with the same or a higher attempt number. Either another
 * switchover overtook this one, or a rollback of the standby's volumes reset its session numbers.
 */
export class FenceOutdated extends FollowError {}

/** Whether the cluster definitely did not apply the request. After any other error, it may have. */
export function isRefusal(error: unknown): boolean {
  return error instanceof QuorateError && !isInDoubt(error) && !isTransientError(error);
}

/**
 * Whether the standby rejected a request because its replication state changed during the session. For an
 * `outcome_unknown` error, this checks the error's `cause`.
 */
export function isSessionOver(error: unknown): error is QuorateError {
  if (!(error instanceof QuorateError)) return false;
  return error.code === 'follower' || error.code === 'revision_mismatch' || isSessionOver(error.cause);
}

/** Whether the standby or this machine lacks disk space or file descriptors, which an administrator can free. */
export function isShortage(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return ['no_space', 'ENOSPC', 'EDQUOT', 'EMFILE', 'ENFILE'].includes((error as NodeJS.ErrnoException).code ?? '');
}

export function isTransient(error: unknown): boolean {
  if (error instanceof SourceUnavailable || error instanceof SourceCompacted) return true;
  // `auth_outdated`: a request ran while the users were being copied. `compacted`: the standby compacted its history
  // during a comparison.
  return (
    error instanceof QuorateError &&
    (isTransientError(error) || error.code === 'auth_outdated' || error.code === 'compacted')
  );
}

/**
 * If the standby has rejected the client certificate of `quorate follow`, adds the cause and the remedy to the error.
 * Returns other errors unchanged.
 */
export function explainLockout(error: unknown): unknown {
  if (classifyRefusal(error) !== 'CertificateLacksRoot') return error;
  return new FollowError(
    `the standby rejected this command: ${(error as Error).message}. A standby has the users of its source. ` +
      "Pass the standby's admin token with --token-file, use the certificate of a source user with the root role, or start the standby's members with --admin-certificates=any",
  );
}
