/** A cluster that another one has replaced refuses every call whose result would pass for current data. */
import { RequestError } from '../../platform/runtime/request-error.ts';
import { type ReplicatedState, successorOf } from '../store/replication/replaced.ts';
import type { Range } from '../store/types.ts';

/** Null unless the cluster has been replaced. */
export function replacedError(state: ReplicatedState): RequestError | null {
  const successor = successorOf(state);
  if (successor === null) return null;
  return new RequestError(
    'replaced',
    `this cluster was replaced by cluster ${successor}, so its data is outdated: use the endpoints of that cluster. ` +
      'Serializable reads still work, such as quorate export --serializable',
  );
}

/** @throws RequestError */
export function assertNotReplaced(state: ReplicatedState): void {
  const error = replacedError(state);
  if (error !== null) throw error;
}

/**
 * `quorate follow` learns a cluster's revision by reading the key `\0`, also on a replaced cluster. That read must stay
 * linearizable, or a switchover could miss the last writes.
 */
export function asksForCurrentKeys({ key, rangeEnd, revision }: Range): boolean {
  return revision === 0 && !(rangeEnd === null && key.length === 1 && key[0] === 0);
}
