import type { Node } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';

/** A ready node, unless `change` replaces its status. */
export function createNode(name: string, zone: string, change: Pick<Node, 'spec' | 'status'> = {}): Stored<Node> {
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, uid: name, resourceVersion: '1', labels: { 'topology.kubernetes.io/zone': zone } },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
    ...change,
  };
}
