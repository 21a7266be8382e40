/**
 * Rejects reads on a standby cluster that is still copying its source, because a missing key would look deleted.
 * Failing the readiness probe instead would not work: `quorate follow` writes the copy through the same Services, and
 * rollouts wait for ready members.
 */

import { RequestError } from '../../../platform/runtime/request-error.ts';
import { REFUSAL_PHRASES } from '../../store/replication/refusal-phrases.ts';
import { acceptsWrites, isIncomplete } from '../../store/replication/state.ts';
import type { Store } from '../../store/store.ts';

/** Runs `read`, and rejects with a RequestError if the copy is incomplete. */
export function readCompleteCopy<T>(store: Pick<Store, 'replication'>, read: () => Promise<T>): Promise<T> {
  if (acceptsWrites(store.replication)) return read();
  if (isIncomplete(store.replication)) return Promise.reject(incomplete());
  // A new copy can begin during the read.
  return read().then((result) => (isIncomplete(store.replication) ? Promise.reject(incomplete()) : result));
}

function incomplete(): RequestError {
  return new RequestError(
    'follower',
    `cannot read keys: ${REFUSAL_PHRASES.IncompleteCopy} of its source. Wait until quorate status reports that it is in sync, or read from the source`,
  );
}
