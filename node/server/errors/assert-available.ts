/** Applies the rule of store/cluster/replication/availability.ts to the operations that do not pass through the log. */

import { type Dependency, type ReplicatedState, refuseUnavailable } from '../../store/cluster/index.ts';
import { acceptsWrites } from '../../store/commands/index.ts';
import { refusalOf } from './store-errors.ts';

/** @throws RequestError */
export function assertAvailable(state: ReplicatedState, dependency: Dependency): void {
  const refusal = refuseUnavailable(state, dependency);
  if (refusal !== null) throw refusalOf(refusal);
}

/** Call after the read's barrier. @throws RequestError */
export function readIfAvailable<T>(store: ReplicatedState, dependency: Dependency, read: () => Promise<T>): Promise<T> {
  if (acceptsWrites(store.replication)) return read();
  assertAvailable(store, dependency);
  return read().then((result) => {
    // A new copy can begin during the read.
    assertAvailable(store, dependency);
    return result;
  });
}
