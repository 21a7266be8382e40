/**
 * Installs the operator under test with the Helm chart, once per run. The test runner calls the setup function before
 * the first test and the teardown function after the last.
 */
import { readEnvironment } from './environment.ts';
import { command, eventually, Kubectl } from './kubectl.ts';

export const operatorNamespace = 'quorate-system';
export const operatorRelease = 'quorate';

export async function globalSetup(): Promise<void> {
  const environment = readEnvironment();
  await installOperator(environment.context, environment.image);
}

export async function globalTeardown(): Promise<void> {
  const environment = readEnvironment();
  const kubectl = new Kubectl(environment.context, operatorNamespace);
  // Delete the clusters first, because only the operator removes their finalizers. Delete by namespace, because kubectl
  // cannot wait for deletions across all namespaces.
  const left = await kubectl.run([
    'get',
    'raftclusters',
    '--all-namespaces',
    '-o',
    'jsonpath={.items[*].metadata.namespace}',
  ]);
  for (const namespace of new Set(left.split(' ').filter((name) => name !== '')))
    await new Kubectl(environment.context, namespace).run(['delete', 'raftclusters', '--all', '--timeout=120s']);
  await helm(environment.context, ['uninstall', operatorRelease, '--ignore-not-found', '--wait']);
  await kubectl.run(['delete', 'namespace', operatorNamespace, '--ignore-not-found', '--timeout=120s']);
  await kubectl.run([
    'delete',
    'crd',
    'raftclusters.quorate.dev',
    'raftbackups.quorate.dev',
    'raftusers.quorate.dev',
    '--ignore-not-found',
  ]);
}

/**
 * Installs or upgrades the operator with this image, values and chart. Resolves when its pods are ready.
 *
 * @param chart a chart directory to use instead of the current tree's
 */
export async function installOperator(
  context: string,
  image: string,
  values: readonly string[] = [],
  chart = 'charts/quorate',
): Promise<void> {
  const kubectl = new Kubectl(context, operatorNamespace);
  await kubectl.apply({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: operatorNamespace, labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } },
  });
  const separator = image.lastIndexOf(':');
  await helm(context, [
    'upgrade',
    '--install',
    operatorRelease,
    chart,
    `--set-string=image.repository=${image.slice(0, separator)}`,
    `--set-string=image.tag=${image.slice(separator + 1)}`,
    // Adopt the CRDs, which may already exist from `kubectl apply -f crds/`.
    '--take-ownership',
    ...values.map((value) => `--set=${value}`),
    '--wait',
    '--timeout=120s',
  ]);
}

/** The name of the operator pod that holds the Lease. */
export async function actingOperator(kubectl: Kubectl): Promise<string> {
  return eventually('an operator that holds the lease', 60_000, async () => {
    const leases = JSON.parse(await kubectl.run(['get', 'leases', '--namespace', operatorNamespace, '-o', 'json'])) as {
      items: { spec: { holderIdentity?: string } }[];
    };
    const pods = JSON.parse(await kubectl.run(['get', 'pods', '--namespace', operatorNamespace, '-o', 'json'])) as {
      items: { metadata: { name: string } }[];
    };
    const names = pods.items.map(({ metadata }) => metadata.name);
    return leases.items
      .map(({ spec }) => names.find((name) => spec.holderIdentity?.startsWith(name)))
      .find((name) => name !== undefined);
  });
}

export function helm(context: string, args: readonly string[]): Promise<string> {
  return command('helm', ['--kube-context', context, '--namespace', operatorNamespace, ...args]);
}
