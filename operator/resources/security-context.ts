/**
 * The settings required by the `restricted` Pod Security Standard. 65532 is the `nonroot` user of distroless images.
 */
import type { RaftClusterSpec } from '../api/spec.ts';
import type { PodSpec } from '../kube/kinds.ts';

export function podSecurityContext(spec: RaftClusterSpec): NonNullable<PodSpec['securityContext']> {
  return {
    runAsNonRoot: true,
    ...(spec.omitUserIDs === true ? {} : { runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532 }),
    // With the default, the kubelet would change the owner of every file at each start, which takes long on a large
    // volume.
    fsGroupChangePolicy: 'OnRootMismatch',
    seccompProfile: { type: 'RuntimeDefault' },
    ...spec.podSecurityContext,
  };
}

export const restrictedContainer: NonNullable<PodSpec['containers'][number]['securityContext']> = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
};
