/** Finds members by ID or name. */
import type { ApiCluster, ApiMember } from '../../client/api/membership.ts';
import { UserError } from '../../platform/text/user-error.ts';

export function memberId(cluster: ApiCluster, idOrName: string): number {
  const member =
    cluster.members.find(({ name }) => name === idOrName) ?? cluster.members.find(({ id }) => String(id) === idOrName);
  if (member !== undefined) return member.id;
  const known = cluster.members.map(labelOf).join(', ');
  throw new UserError(`member '${idOrName}' not found; the members are ${known}`);
}

export function nameOf(cluster: ApiCluster, id: number): string {
  const member = cluster.members.find((one) => one.id === id);
  return member === undefined || member.name === '' ? `member ${id}` : `${member.name} (${id})`;
}

/** A member added with `etcdctl member add` has only an address until it joins. */
function labelOf({ id, name, peer_address }: ApiMember): string {
  return `${id} (${name === '' ? `${peer_address}, has not joined yet` : name})`;
}
