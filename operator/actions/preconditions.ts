import type { ApplyOptions, KubeObject, Preconditions, Stored } from '../kube/types.ts';

/** Makes a write fail with `Conflict` if the object was changed or replaced after it was read. */
export function requireUnchanged({ uid, resourceVersion }: Required<Preconditions>): Preconditions {
  return { uid, resourceVersion };
}

/** Makes an apply fail if another object has taken the name since the read. Changes, as of the status, do not count. */
export function requireSameObject(present: Stored<KubeObject> | null): ApplyOptions {
  return present === null ? { mustBeAbsent: true } : { uid: present.metadata.uid };
}
