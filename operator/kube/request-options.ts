/** Converts a kubeconfig's cluster and user to the options of an HTTPS request, using client-node. */
import type { RequestOptions } from 'node:https';
import { type Cluster, KubeConfig, type User } from './client-node.ts';

/** Uses a new KubeConfig each time, because a KubeConfig caches its agent, and with it certificates that may expire. */
export async function requestOptions(cluster: Cluster, user: Omit<User, 'name'> = {}): Promise<RequestOptions> {
  const config = new KubeConfig();
  // client-node refuses plain HTTP without this flag. kubectl does not, and `kubectl proxy` serves plain HTTP.
  const skipTLSVerify = cluster.skipTLSVerify || cluster.server.startsWith('http:');
  config.loadFromClusterAndUser({ ...cluster, skipTLSVerify }, { ...user, name: 'user' });
  const options: RequestOptions = {};
  await config.applyToHTTPSOptions(options);
  return options;
}
