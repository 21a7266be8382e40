/**
 * Tells which failures of a write are about the one object that was to be written, and what the user may do about it.
 * Pure.
 */
import type { RefusedWrite } from '../api/refused-write.ts';
import { stableMessage } from '../api/stable-message.ts';
import { isKubeError } from '../kube/errors.ts';
import type { KubeErrorCode } from '../kube/types.ts';
import { NameTaken } from './children.ts';
import { objectOf, type ResourceWrite } from './resource-writes.ts';

/**
 * The refusal that a failure means. Null when it is no judgement of this object: the view was old, leadership is
 * uncertain, the API server is away. Then the pass ends, as the next write would meet the same.
 */
export function refusalOf(write: ResourceWrite, error: unknown): RefusedWrite | null {
  const advice = adviceOn(error);
  return advice === null ? null : { ...objectOf(write), words: stableMessage(error), advice };
}

/** Whether the API server does not want this one object, and would take others. */
export function isRefusal(error: unknown): boolean {
  return adviceOn(error) !== null;
}

function adviceOn(error: unknown): string | null {
  if (error instanceof NameTaken) return 'It is tried again by itself.';
  if (!isKubeError(error)) return null;
  if (error.code === 'ServerError' && !/webhook/i.test(error.message))
    return 'If it stays, look at the API server itself; it is tried again by itself.';
  return advices[error.code] ?? null;
}

const advices: { readonly [Code in KubeErrorCode]?: string } = {
  Forbidden: 'Find the quota, the admission policy or the role that forbids it; it is tried again by itself.',
  // An admission policy may answer so. It is not the operator's own login that failed: then its reads before would
  // fail.
  Unauthorized: 'Find the admission policy that refuses it; it is tried again by itself.',
  Invalid: 'Look in the spec for what asks for it; it is tried again by itself.',
  BadRequest: 'Find the admission policy, or in the spec what asks for it; it is tried again by itself.',
  KindNotServed: 'Install the kind, or set spec.monitoring so that none is asked for.',
  ServerError: 'If it stays, look for an admission webhook that fails; it is tried again by itself.',
  Timeout: 'If it stays, look for an admission webhook that is slow; it is tried again by itself.',
};
