/**
 * The preconditions for recovering a cluster that has lost its quorum. They are checked before the replica is halted,
 * because a halted replica can continue only in a new cluster.
 */

import { RequestError } from '../../../platform/runtime/request-error.ts';
import { GrantConflict } from '../../data-directory/errors.ts';
import { grantRecovery } from '../../data-directory/grants.ts';
import type { Identity, RecoveryRecord } from '../../data-directory/types.ts';
import type { Replica } from '../replica/replica.ts';

/** @throws RequestError when this member may not recover its cluster with this record */
export function assertMayRecover(replica: Replica | null, identity: Identity, record: RecoveryRecord): Replica {
  if (replica === null || replica.state.store === null) {
    throw new RequestError(
      'parked',
      'this member has no data to recover the cluster from: choose a surviving member that has data',
    );
  }
  if (replica.leader.isKnown) {
    throw conflict(
      `the cluster has a leader, member ${replica.leader.id}: recovery is for a cluster that has lost its quorum`,
    );
  }
  if (!replica.state.store.membership.members.some(({ id }) => id === replica.id)) {
    throw conflict('this member was removed from its cluster: choose another surviving member');
  }
  try {
    grantRecovery(identity, true, record, replica.id);
  } catch (error) {
    if (error instanceof GrantConflict) throw conflict(error.message);
    throw error;
  }
  return replica;
}

function conflict(message: string): RequestError {
  return new RequestError('grant_conflict', message);
}
