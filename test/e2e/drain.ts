/** Runs `kubectl drain`. */
import type { TestContext } from 'node:test';
import type { Kubectl } from './kubectl.ts';
import { notTraffic } from './traffic.ts';

/** Selects all pods on a node except the test traffic and DNS. */
const everything = `${notTraffic},k8s-app!=kube-dns`;

/** Resolves when the pods that match `selector` have left the node. The node is uncordoned when the test ends. */
export async function drain(t: TestContext, kubectl: Kubectl, node: string, selector = everything): Promise<void> {
  t.after(() => kubectl.run(['uncordon', node]));
  await kubectl.run([
    'drain',
    node,
    '--ignore-daemonsets',
    '--delete-emptydir-data',
    '--timeout=180s',
    // Recently finished tests may have left pods without a controller, which need `--force`.
    '--force',
    `--pod-selector=${selector}`,
  ]);
}
