import { type ClusterView, instanceNamed } from './cluster-view.ts';

/** A finalizer may hold the old claim forever. That wait needs no record, and must not delay other replacements. */
export function isReplacing(view: ClusterView): boolean {
  const { replacing } = view.status;
  if (replacing === undefined) return false;
  const instance = instanceNamed(view, replacing.name);
  return instance?.member !== null || instance.volume?.isTerminating !== true;
}
