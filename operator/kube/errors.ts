/** The error type for all failed Kubernetes API requests. Its code identifies the cause. */
import type { KubeErrorCause, KubeErrorCode } from './types.ts';

export interface KubeErrorDetails {
  readonly causes?: readonly KubeErrorCause[];
  readonly retryAfterMs?: number | null;
  readonly cause?: unknown;
}

/** The message contains the request and the API server's response. It may be shown to users. */
export class KubeError extends Error {
  override readonly name = 'KubeError';
  readonly code: KubeErrorCode;
  readonly causes: readonly KubeErrorCause[];
  readonly retryAfterMs: number | null;

  constructor(code: KubeErrorCode, message: string, details: KubeErrorDetails = {}) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.code = code;
    this.causes = details.causes ?? [];
    this.retryAfterMs = details.retryAfterMs ?? null;
  }

  /** Whether a write that failed with this error may still have taken effect. */
  get mayHaveHappened(): boolean {
    return undecided.has(this.code);
  }
}

const undecided: ReadonlySet<KubeErrorCode> = new Set(['ServerError', 'Unreachable', 'Timeout', 'Aborted']);

export function isKubeError(error: unknown, ...codes: readonly KubeErrorCode[]): error is KubeError {
  return error instanceof KubeError && (codes.length === 0 || codes.includes(error.code));
}

/** Whether a write was rejected because the caller's copy of the object is stale. Reread it and decide again. */
export function isStaleView(error: unknown): error is KubeError {
  return isKubeError(error, 'Conflict', 'AlreadyExists', 'NotFound');
}
