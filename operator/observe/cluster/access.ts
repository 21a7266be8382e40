/** Reads the objects that determine who can connect to a cluster: RaftUsers, NetworkPolicies and the client Service. */
import { clientService } from '../../api/names.ts';
import type { RaftCluster } from '../../api/types.ts';
import { hasLogin } from '../../api/user-login.ts';
import type { Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import type { Source } from '../source.ts';
import type { AccessView } from '../types.ts';
import { viewPolicies } from './policies.ts';

export async function observeAccess(
  cluster: RaftCluster,
  pods: readonly Stored<Pod>[],
  source: Pick<Source, 'raftUsers' | 'networkPolicies' | 'service'>,
): Promise<AccessView> {
  const [raftUser, policies, isExposed] = await Promise.all([
    findRaftUser(cluster, source),
    source.networkPolicies(cluster.metadata.namespace),
    hasExternalService(cluster, source),
  ]);
  return { raftUser, policies: policies === 'NotKnown' ? null : viewPolicies(cluster, policies, pods), isExposed };
}

async function findRaftUser(cluster: RaftCluster, source: Pick<Source, 'raftUsers'>): Promise<string | null> {
  const { metadata: home, spec } = cluster;
  if (spec.authentication !== undefined) return null;
  for (const namespace of [home.namespace, ...(spec.users?.allowedNamespaces ?? []).map(({ name }) => name)]) {
    const [first] = (await source.raftUsers(namespace))
      .filter(({ spec }) => spec?.clusterName === home.name && (spec.clusterNamespace ?? namespace) === home.namespace)
      .filter(
        ({ metadata, spec, status }) => metadata.deletionTimestamp === undefined && hasLogin(cluster, spec!, status),
      )
      .map(({ metadata }) => metadata.name)
      .sort();
    if (first !== undefined) return `${namespace}/${first}`;
  }
  return null;
}

async function hasExternalService({ metadata, spec }: RaftCluster, source: Pick<Source, 'service'>): Promise<boolean> {
  if (spec.services.client.type === 'ClusterIP') return false;
  const service = await source.service({ namespace: metadata.namespace, name: clientService(metadata.name) });
  return typeof service === 'object' && (service.spec?.type ?? 'ClusterIP') !== 'ClusterIP';
}
