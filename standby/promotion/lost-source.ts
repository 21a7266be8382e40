/**
 * What a follower does when a failover promotes its standby. It fences the source only if no member responds, because
 * a user may also promote a copy of a cluster that stays in use.
 */
import type { ApiFollowed } from '../../client/api/replication.ts';
import { replicationOf } from '../clusters/cluster.ts';
import type { Source } from '../clusters/source.ts';
import { FollowError } from '../errors/error.ts';
import { fenceWhenBack } from './failover.ts';
import type { Promoted } from './fence-former-source.ts';

export const FENCE_ADVICE = 'To fence the former source, run quorate follow SOURCE --failover against this cluster';

/** Resolves when the source is fenced. @throws FollowError */
export async function fenceLostSource(
  options: Parameters<typeof fenceWhenBack>[0] & { readonly source: Source },
  promoted: Promoted & { sourceId: string },
): Promise<void> {
  options.onMessage('a failover has promoted the standby; waiting for the source, to fence it when it returns');
  // The wait has no limit, and the user may meanwhile have recreated the standby, and chosen to keep the source.
  const checkSuccessor = (own: ApiFollowed): void => {
    if (replicationOf(own).promotion?.source === promoted.sourceId) return;
    throw new FollowError(
      'the cluster is no longer the one that the failover promoted, so the source was not fenced: check that only one cluster accepts writes',
    );
  };
  if (await fenceWhenBack({ ...options, checkSuccessor }, options.source, promoted)) return;
  throw new FollowError(`the source was not fenced, and accepts writes if it returns. ${FENCE_ADVICE}`);
}
