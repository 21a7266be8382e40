/** Reads a snapshot of the source from a file in etcd's format. */
import { randomBytes } from 'node:crypto';
import { decodeEtcdEvent } from '../../node/migration/snapshot-file/etcd-events.ts';
import { readCompacted } from '../../node/migration/snapshot-file/etcd-header.ts';
import { decodeEtcdLease } from '../../node/migration/snapshot-file/etcd-leases.ts';
import { withEtcdSnapshot } from '../../node/migration/snapshot-file/etcd-snapshot.ts';
import { readUsers } from '../../node/migration/snapshot-file/etcd-users.ts';
import { randomTokenKey } from '../../node/store/cluster/index.ts';
import type { SourceSnapshot } from '../clusters/source.ts';

export function withSnapshotFile<T>(path: string, use: (snapshot: SourceSnapshot) => Promise<T>): Promise<T> {
  return withEtcdSnapshot(path, async (snapshot) => {
    const { buckets } = snapshot;
    return use({
      compactedRevision: await readCompacted(buckets),
      async users() {
        const { users, roles, ...settings } = await readUsers(snapshot);
        return {
          ...settings,
          tokenKey: randomTokenKey(randomBytes),
          users: users.map((user) => ({ ...user, roles: [...user.roles] })),
          roles: roles.map((role) => ({ ...role, permissions: [...role.permissions] })),
        };
      },
      async *leases() {
        for await (const page of buckets.bucket('lease')) yield page.map(decodeEtcdLease);
      },
      async *events() {
        for await (const page of buckets.bucket('key')) {
          yield page
            .map(decodeEtcdEvent)
            .map(({ kind, item }) => ({ kind, item: { ...item, lease: BigInt.asIntN(64, item.lease) } }));
        }
      },
    });
  });
}
