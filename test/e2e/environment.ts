/**
 * The Kubernetes cluster of the end-to-end tests. They use only the kubeconfig context that QUORATE_E2E_CONTEXT names,
 * never the current one, because they drain nodes and destroy quorums on purpose.
 */
export type Environment = {
  readonly context: string;
  /** The image of the members and the operator, available on every node. */
  readonly image: string;
  readonly enforcesNetworkPolicies: boolean;
};

export function readEnvironment(): Environment {
  const enforcesNetworkPolicies = process.env['QUORATE_E2E_NETWORK_POLICIES'] === 'enforced';
  return { context: e2eSetting('CONTEXT'), image: e2eSetting('IMAGE'), enforcesNetworkPolicies };
}

/** Reads a variable that docs/internals/testing.md describes. */
export function e2eSetting(
  name: 'CONTEXT' | 'IMAGE' | 'UPGRADE_IMAGE' | 'BUILD_IMAGE' | 'LOAD_IMAGE' | 'NODE_FAULTS',
): string {
  const value = process.env[`QUORATE_E2E_${name}`] ?? '';
  if (value === '') throw new Error(`QUORATE_E2E_${name} is not set: see docs/internals/testing.md`);
  return value;
}
