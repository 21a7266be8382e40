/** Finds members by what people call them: an id or a name. */
import type { ApiCluster, ApiMember } from '../client/types.ts';
import { UserError } from './user-error.ts';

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

/** A member that `etcdctl member add` has announced is known by its address alone until it has joined. */
function labelOf({ id, name, peer_address }: ApiMember): string {
  return `${id} (${name === '' ? `${peer_address}, has not joined yet` : name})`;
}
