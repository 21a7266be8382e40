/** Generates the operator's manifest for users without Helm: the rendered chart without the Helm-specific labels. */
import { spawnSync } from 'node:child_process';

const NAMESPACE = 'quorate-system';
/** The Kubernetes version that Helm assumes. Without a cluster, it would default to an old one. */
const KUBERNETES = '1.33.0';

export const namespaceObject = `apiVersion: v1
kind: Namespace
metadata:
  name: ${NAMESPACE}
  labels:
    pod-security.kubernetes.io/enforce: restricted
`;

const OF_HELM = /^ *(?:app\.kubernetes\.io\/managed-by: Helm|helm\.sh\/chart: .*)\n/gm;

/**
 * Renders all objects except the namespace and the CRDs. Each starts with a `---` line.
 * @param chart the chart directory
 * @returns null if helm is not installed
 */
export function operatorObjects(chart: string): string | null {
  const args = ['template', 'quorate', chart, '--namespace', NAMESPACE, '--kube-version', KUBERNETES];
  args.push('--set', 'crds.install=false');
  const helm = spawnSync('helm', args, { encoding: 'utf8' });
  if (helm.error !== undefined) return null;
  if (helm.status !== 0) throw new Error(`helm ${args.join(' ')}: ${helm.stderr}`);
  return helm.stdout.replace(OF_HELM, '');
}
