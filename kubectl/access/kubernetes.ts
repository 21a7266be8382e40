/**
 * Connects to the API server that the user's kubeconfig names. The kubeconfig and context are selected as in kubectl.
 */
import { existsSync } from 'node:fs';
import type { HttpKubeApi } from '../../operator/kube/api.ts';
import type { ApiServer } from '../../operator/kube/api-server.ts';
import type { Requests } from '../../operator/kube/requests.ts';
import { VERSION } from '../../platform/process/version.ts';
import { commandClock } from '../../platform/runtime/clock.ts';
import { UserError } from '../../platform/text/user-error.ts';

export type KubernetesOptions = {
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly namespace?: string;
  readonly requestTimeout?: number;
};

export type Kubernetes = {
  readonly server: ApiServer;
  readonly api: HttpKubeApi;
  /** Raw requests for operations that `api` lacks: logs and dry-run writes. */
  readonly requests: Requests;
  readonly namespace: string;
  /** Timeout for one response, from the API server or from a member behind it. */
  readonly deadlineMs: number;
  /** Whether the user set the deadline. The default does not end a transfer that makes progress. */
  readonly isDeadlineFixed: boolean;
  readonly close: () => Promise<void>;
};

/**
 * The default timeout is long because the API server may be remote, and an exec plugin may first prompt for a password.
 */
const DEADLINE_MS = 30_000;

/** Reads the kubeconfig without connecting yet. @throws UserError */
export async function openKubernetes(options: KubernetesOptions): Promise<Kubernetes> {
  // Load client-node on demand, so that help and usage errors appear quickly.
  const { HttpKubeApi } = await import('../../operator/kube/api.ts');
  const server = await findApiServer(options);
  const userAgent = `kubectl-quorate/${VERSION.quorate}`;
  const deadlineMs = options.requestTimeout ?? DEADLINE_MS;
  const isDeadlineFixed = options.requestTimeout !== undefined;
  const api = new HttpKubeApi({ server, clock: commandClock, userAgent, deadlineMs, isDeadlineFixed });
  const namespace = options.namespace ?? server.namespace;
  return { server, api, requests: api.requests, namespace, deadlineMs, isDeadlineFixed, close: () => api.close() };
}

async function findApiServer({ kubeconfig, context }: KubernetesOptions): Promise<ApiServer> {
  const { inClusterApiServer } = await import('../../operator/kube/in-cluster.ts');
  const { kubeconfigApiServer, kubeconfigFiles } = await import('../../operator/kube/kubeconfig.ts');
  const { kubercPolicy } = await import('./kuberc.ts');
  const files = kubeconfig === undefined ? kubeconfigFiles(process.env) : [kubeconfig];
  try {
    // In a pod without a kubeconfig, kubectl uses the pod's service account.
    const isConfigured = kubeconfig !== undefined || context !== undefined || files.some((file) => existsSync(file));
    const inside = isConfigured ? null : inClusterApiServer();
    const pluginPolicy = kubercPolicy(process.env);
    return (
      inside ?? (await kubeconfigApiServer({ files, pluginPolicy, ...(context === undefined ? {} : { context }) }))
    );
  } catch (error) {
    throw new UserError((error as Error).message);
  }
}
