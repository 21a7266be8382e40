/** The Secret that holds the admin token, and its pod mounts. */
import { adminTokenSecret } from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import type { PodSpec, Secret } from '../kube/kinds.ts';
import { childMeta } from './child-meta.ts';
import { paths } from './member-arguments.ts';

/**
 * Create this Secret once and never apply it again: an apply would replace the token that members and operator already
 * use.
 */
export function adminTokenSecretOf(cluster: RaftCluster, token: string): Secret {
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: childMeta(cluster, adminTokenSecret(cluster.metadata.name)),
    type: 'Opaque',
    stringData: { token },
  };
}

const volume = 'quorate-admin-token';
export const adminTokenFile: string = `${paths.adminToken}/token`;

export const adminTokenMount: NonNullable<PodSpec['containers'][number]['volumeMounts']>[number] = {
  name: volume,
  mountPath: paths.adminToken,
  readOnly: true,
};

export function adminTokenVolume({ metadata: { name } }: RaftCluster): NonNullable<PodSpec['volumes']>[number] {
  return { name: volume, secret: { secretName: adminTokenSecret(name), defaultMode: 0o440 } };
}
