/** Finds the pods of the operator that manages a namespace, if the user has permission to list them. */
import { isKubeError } from '../../operator/kube/errors.ts';
import { type Pod, podKind } from '../../operator/kube/kinds.ts';
import type { KubeApi, Stored } from '../../operator/kube/types.ts';

/** The labels that the chart sets on the operator's pods, regardless of the release name. */
const SELECTOR = 'app.kubernetes.io/component=operator,app.kubernetes.io/name=quorate';
/** The namespace in which the documentation installs the operator. */
export const USUAL_NAMESPACE = 'quorate-system';

export type OperatorPods = {
  readonly pods: readonly Stored<Pod>[];
  /** Why no pods were found, or null if some were. */
  readonly obstacle: string | null;
  /** Whether a list request was forbidden. If so, there may be operator pods that the user cannot see. */
  readonly isForbidden: boolean;
};

/**
 * Finds the operator's pods. If an operator runs in the RaftCluster's namespace and manages that namespace, its pods
 * take precedence over those of other operators.
 */
export async function findOperatorPods(api: KubeApi, namespace: string): Promise<OperatorPods> {
  let found: readonly Stored<Pod>[] = [];
  let obstacle = 'no operator pod was found';
  let isForbidden = false;
  for (const scope of [{}, { namespace }, { namespace: USUAL_NAMESPACE }]) {
    try {
      const { items } = await api.list(podKind, { ...scope, labelSelector: SELECTOR });
      found = items.filter((pod) => (flagOf(pod, 'namespace') ?? namespace) === namespace);
      if (found.length > 0) break;
    } catch (error) {
      if (!isKubeError(error, 'Forbidden')) throw error;
      obstacle = `cannot list the operator's pods: ${error.message}`;
      isForbidden = true;
    }
  }
  const own = found.filter((pod) => pod.metadata.namespace === namespace);
  return { pods: own.length > 0 ? own : found, obstacle: found.length > 0 ? null : obstacle, isForbidden };
}

/** The operator's default image for clusters; null if it cannot be determined from the operator's pod. */
export function imageOf(pod: Stored<Pod> | undefined): string | null {
  return (pod === undefined ? null : flagOf(pod, 'image')) ?? operatorIn(pod)?.image ?? null;
}

/** The value of one of the operator's command-line flags, or null if it is not set. */
export function flagOf(pod: Stored<Pod>, flag: string): string | null {
  const start = `--${flag}=`;
  return (
    operatorIn(pod)
      ?.args?.find((arg) => arg.startsWith(start))
      ?.slice(start.length) ?? null
  );
}

function operatorIn(pod: Stored<Pod> | undefined) {
  return pod?.spec?.containers.find(({ name }) => name === 'operator');
}
