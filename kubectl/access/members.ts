/**
 * Connects to the members of one RaftCluster through the API server, using the certificates and token from its Secrets.
 */
import { adminTokenSecret, peerService, podHost, ports, tlsSecret } from '../../operator/api/names.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { isKubeError } from '../../operator/kube/errors.ts';
import { podKind, type Secret, secretKind } from '../../operator/kube/kinds.ts';
import type { KubeApi } from '../../operator/kube/types.ts';
import type { Fetch, MemberTls } from '../../operator/members/connections.ts';
import { adminTokenIn, findMountedSecret, memberTlsIn } from '../../operator/members/credentials.ts';
import { httpMembers } from '../../operator/members/http-members.ts';
import type { Members } from '../../operator/members/types.ts';
import { clientScheme, prestopKey } from '../../operator/resources/member-arguments.ts';
import type { Kubernetes } from './kubernetes.ts';
import { memberFetch } from './member-fetch.ts';

export type MemberAccess = {
  readonly members: Members;
  readonly fetch: Fetch;
  /** The cluster's admin token, or null if there is none or the user may not read it. */
  readonly token: string | null;
  /** The URLs of a member's client port and of its probe and metrics port. */
  readonly clientUrl: (pod: string) => string;
  readonly healthUrl: (pod: string) => string;
  /** Messages about permissions that the user lacks. The list is complete once the members have been queried. */
  readonly obstacles: () => readonly string[];
  readonly close: () => Promise<void>;
};

/**
 * Extra time for each request to a member. A connection takes several round trips through the API server and the
 * member's node.
 */
const DISTANCE_MS = 8_000;

export async function openMembers(
  { api, server, deadlineMs }: Kubernetes,
  cluster: RaftCluster,
): Promise<MemberAccess> {
  const { namespace, name } = cluster.metadata;
  const scheme = clientScheme(cluster);
  const obstacles: string[] = [];
  const read = async (secret: string): Promise<Secret | null> => readSecret(api, namespace, secret, obstacles);
  const tlsName = cluster.spec.tls.client.secretName ?? tlsSecret(name, 'client');
  const [tokens, certificates] = await Promise.all([
    read(adminTokenSecret(name)),
    scheme === 'https' ? read(tlsName) : null,
  ]);
  const token = adminTokenIn(tokens);
  const readTls = async (pod: string): Promise<MemberTls | null> => {
    const isReplaceable = cluster.spec.tls.client.mode === 'Secret';
    const mounted = isReplaceable ? findMountedSecret(await api.get(podKind, { namespace, name: pod })) : undefined;
    return memberTlsIn((mounted === undefined || mounted === tlsName ? null : await read(mounted)) ?? certificates);
  };
  const { fetch, refusal, close } = memberFetch(server, readTls, deadlineMs);
  const urlOf = (pod: string, protocol: string, port: number): string =>
    `${protocol}://${podHost(peerService(cluster), namespace, pod)}:${port}`;
  return {
    members: httpMembers({
      peerServiceName: peerService(cluster),
      namespace,
      scheme,
      token,
      prestopKey: prestopKey(cluster),
      fetch,
      distanceMs: Math.min(DISTANCE_MS, deadlineMs),
    }),
    fetch,
    token,
    clientUrl: (pod) => urlOf(pod, scheme, ports.client),
    healthUrl: (pod) => urlOf(pod, 'http', ports.health),
    obstacles: () => {
      const refused = refusal();
      return refused === null ? obstacles : [...obstacles, `cannot query the members: ${refused.message}`];
    },
    close,
  };
}

async function readSecret(api: KubeApi, namespace: string, name: string, obstacles: string[]): Promise<Secret | null> {
  try {
    return await api.get(secretKind, { namespace, name });
  } catch (error) {
    if (!isKubeError(error, 'Forbidden')) throw error;
    obstacles.push(`cannot read a Secret that administrative calls or TLS require: ${error.message}`);
    return null;
  }
}
