/** The header that tells a client whether the revisions that it remembers are valid in this cluster. */
import { apiHeaders } from '../../../client/api/headers.ts';
import type { Member } from '../../server/api/types.ts';
import { etcdClusterId } from '../../store/cluster/index.ts';
import { sourceOf } from '../../store/commands/index.ts';

/** Returns the header's name and value. See `apiHeaders.history`. */
export function historyHeader(member: Pick<Member, 'position' | 'replication'>): string[] {
  const position = member.position();
  const replication = member.replication();
  const { role } = replication;
  // After a failover, the former source does not have this cluster's revisions and never gets them.
  const source = role.state === 'Promoted' && !role.promotion.isForced ? role.promotion.source : sourceOf(replication);
  return [apiHeaders.history, `${position.clusterId} ${etcdClusterId(position)}${source === null ? '' : ` ${source}`}`];
}
