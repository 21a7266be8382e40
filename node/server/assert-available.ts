/** Applies the rule of store/replication/availability.ts to the operations that do not pass through the log. */

import { type Dependency, refuseUnavailable } from '../store/replication/availability.ts';
import type { ReplicatedState } from '../store/replication/replaced.ts';
import { acceptsWrites } from '../store/replication/state.ts';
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
