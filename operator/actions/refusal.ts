/** Identifies write failures that are specific to one object, and advises the user on them. Pure. */

import { isKubeError } from '../kube/errors.ts';
import type { KubeErrorCode } from '../kube/types.ts';
import { says } from '../observe/pods/message-patterns.ts';
import { NameTaken } from './ownership-proof.ts';

/** Whether the API server rejects this particular object but would accept others. */
export function isRefusal(error: unknown): boolean {
  return adviceOn(error) !== null;
}

/** What the user can do about a refusal; null if the error is not a refusal. */
export function adviceOn(error: unknown): string | null {
  if (error instanceof NameTaken) return 'The operator retries automatically.';
  if (!isKubeError(error)) return null;
  if (says(error.message, 'SeveralBudgets'))
    return "Delete your own PodDisruptionBudget for these pods, or narrow its selector. The operator's budget protects the quorum.";
  if (error.code === 'ServerError' && !says(error.message, 'Webhook'))
    return 'If this persists, check the API server. The operator retries automatically.';
  return advices[error.code] ?? null;
}

const advices: { readonly [Code in KubeErrorCode]?: string } = {
  Forbidden: 'Check resource quotas, admission policies and RBAC. The operator retries automatically.',
  // An admission policy can return this code. The operator's credentials are not the cause, because the preceding reads
  // succeeded.
  Unauthorized: 'Check the admission policies. The operator retries automatically.',
  Invalid: 'Check the spec field that configures this object. The operator retries automatically.',
  BadRequest:
    'Check the admission policies and the spec field that configures this object. The operator retries automatically.',
  KindNotServed: 'Install the CRD, or disable this object in spec.monitoring.',
  ServerError: 'If this persists, check for a failing admission webhook. The operator retries automatically.',
  Timeout: 'If this persists, check for a slow admission webhook. The operator retries automatically.',
};
