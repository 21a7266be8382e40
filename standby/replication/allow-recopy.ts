/**
 * Records the user's consent to overwrite the standby cluster's keys with a new copy of its source. The consent is
 * stored in the standby, where the running `quorate follow` process reads it.
 */

import { type ClusterAdmin, replicationOf } from '../clusters/cluster.ts';
import { FollowError } from '../errors/error.ts';
import { approveFailback } from '../fencing/failback-approval.ts';

/** @param confirm asks the user for consent, and throws to cancel */
export async function allowRecopy(standby: ClusterAdmin, confirm: (question: string) => Promise<void>): Promise<void> {
  const followed = await standby.followed();
  const { state } = replicationOf(followed);
  if (state === 'Fenced') {
    await confirm(
      `This former primary is at revision ${followed.revision}. If it was restored or rolled back, writes that exist only here will be lost. Overwrite its keys and users with those of cluster ${followed.source}?`,
    );
    // A follower may have started a session while the user was reading.
    return approveFailback(standby, followed, replicationOf(await standby.followed()).epoch);
  }
  if (state !== 'Following' && state !== 'Copying' && state !== 'Unverified') {
    throw new FollowError(
      `--allow-recopy applies to a standby that is waiting for consent, but the cluster's replication state is ${state}: check --endpoints and quorate status`,
    );
  }
  await confirm(
    `The standby is at revision ${followed.revision}. If its source was restored from a backup, writes that exist only on the standby will be lost. Overwrite the standby's keys with the source's?`,
  );
  await standby.changeReplication({ kind: 'AllowRecopy' });
}
