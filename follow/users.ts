/** Users and roles of the source. Its API tells no password, and its snapshots have the hashes: so all are copied from one. */
import type { ApiUsers } from '../client/types.ts';
import type { EtcdSnapshot } from '../node/etcd/snapshot-file/etcd-snapshot.ts';
import { readUsers } from '../node/etcd/snapshot-file/etcd-users.ts';
import type { Follower } from './follower.ts';
import { withSnapshotOf } from './source-snapshot.ts';

export async function usersIn(snapshot: EtcdSnapshot): Promise<ApiUsers> {
  const { users, roles, ...rest } = await readUsers(snapshot);
  return {
    ...rest,
    users: users.map((user) => ({ ...user, roles: [...user.roles] })),
    roles: roles.map((role) => ({ ...role, permissions: [...role.permissions] })),
  };
}

export async function haveSameUsers({ cluster, source }: Follower): Promise<boolean> {
  const [{ auth_revision: ours }, theirs] = await Promise.all([cluster.followed(), source.authRevision()]);
  return ours === theirs;
}

/** Copies users and roles anew where they have changed. */
export async function bringUsers(follower: Follower, signal: AbortSignal): Promise<void> {
  if (await haveSameUsers(follower)) return;
  const { cluster, source, sourceId, directory } = follower;
  const auth = await withSnapshotOf(source, directory, () => undefined, signal, usersIn);
  await cluster.followCluster({ source: sourceId, revision: null, auth });
}
