/** Looks up RaftClusters by the names that users pass. */

import type { RaftCluster } from '../operator/api/types.ts';
import { isKubeError } from '../operator/kube/errors.ts';
import { raftClusterKind, readCluster } from '../operator/observe/cluster-kind.ts';
import { UserError } from '../platform/text/user-error.ts';
import type { Kubernetes } from './access/kubernetes.ts';

const NOT_INSTALLED = 'the RaftCluster CRD is not installed in this Kubernetes cluster: install the operator first';

export async function listClusters({ api }: Kubernetes, namespace: string | null): Promise<readonly RaftCluster[]> {
  const { items } = await served(api.list(raftClusterKind, namespace === null ? {} : { namespace }));
  return items.map(readCluster).sort((a, b) => keyOf(a).localeCompare(keyOf(b), 'en'));
}

/** @param name the name of the RaftCluster; may be omitted if the namespace has only one */
export async function chooseCluster(kubernetes: Kubernetes, name: string | undefined): Promise<RaftCluster> {
  const { api, namespace } = kubernetes;
  if (name !== undefined) {
    const plain = name.replace(/^(?:raft|raftclusters?(?:\.quorate\.dev)?)\//, '');
    const found = await served(api.get(raftClusterKind, { namespace, name: plain }));
    if (found === null) throw new UserError(`RaftCluster ${plain} not found in namespace ${namespace}`);
    return readCluster(found);
  }
  const clusters = await listClusters(kubernetes, namespace);
  if (clusters.length === 1) return clusters[0]!;
  if (clusters.length === 0)
    throw new UserError(`no RaftCluster found in namespace ${namespace}; select another namespace with -n`);
  throw new UserError(
    `namespace ${namespace} has several RaftClusters; specify one of ` +
      `${clusters.map(({ metadata }) => metadata.name).join(', ')}`,
    2,
  );
}

async function served<T>(response: Promise<T>): Promise<T> {
  try {
    return await response;
  } catch (error) {
    throw isKubeError(error, 'KindNotServed') ? new UserError(NOT_INSTALLED) : error;
  }
}

function keyOf({ metadata: { namespace, name } }: RaftCluster): string {
  return `${namespace}/${name}`;
}
