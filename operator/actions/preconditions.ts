import type { Preconditions } from '../kube/types.ts';

/** Makes a write fail with `Conflict` if the object was changed or replaced after it was read. */
export function requireUnchanged({ uid, resourceVersion }: Required<Preconditions>): Preconditions {
  return { uid, resourceVersion };
}
