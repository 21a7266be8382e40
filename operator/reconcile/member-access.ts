/** Provides access to the members of each RaftCluster, using addresses, certificates and the token from the caches. */

import type { Clock } from '../../platform/runtime/clock.ts';
import { adminTokenSecret, labels, peerService, tlsSecret } from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import type { OperatorCaches } from '../cache/caches.ts';
import { type Secret, secretKind } from '../kube/kinds.ts';
import type { KubeApi } from '../kube/types.ts';
import { MemberConnections, type MemberTls } from '../members/connections.ts';
import { adminTokenIn, findMountedSecret, memberTlsIn } from '../members/credentials.ts';
import { httpMembers } from '../members/http-members.ts';
import type { Members } from '../members/types.ts';
import { clientScheme, prestopKey } from '../resources/member-arguments.ts';
import type { ClusterMemories } from './cluster-memory.ts';
import { MISSING_SECRET_MS, UNWATCHED_SECRET_MS } from './secret-reader.ts';

export class MemberAccess {
  readonly #api: KubeApi;
  readonly #caches: OperatorCaches;
  readonly #clock: Pick<Clock, 'nowMs'>;
  readonly #memories: Pick<ClusterMemories, 'of'>;
  readonly #connections: MemberConnections;

  constructor(
    api: KubeApi,
    caches: OperatorCaches,
    clock: Pick<Clock, 'nowMs'>,
    memories: Pick<ClusterMemories, 'of'>,
  ) {
    this.#api = api;
    this.#caches = caches;
    this.#clock = clock;
    this.#memories = memories;
    this.#connections = new MemberConnections((host) => this.#addressOf(host));
  }

  async membersOf(cluster: RaftCluster): Promise<Members> {
    const { namespace, name } = cluster.metadata;
    const scheme = clientScheme(cluster);
    // Read the Secrets now, so that a failure of the API server does not look like an unreachable member.
    if (scheme === 'https') for (const pod of cluster.status.members ?? []) await this.tlsFor(cluster, pod.name);
    return httpMembers({
      peerServiceName: peerService(cluster),
      namespace,
      scheme,
      token: adminTokenIn(await this.#readSecret(cluster, adminTokenSecret(name))),
      prestopKey: prestopKey(cluster),
      fetch: async (url, init) => {
        const [pod = ''] = new URL(url).hostname.split('.');
        return this.#connections.fetchFor(`${namespace}/${name}`, pod, await this.tlsFor(cluster, pod))(url, init);
      },
    });
  }

  /** The credentials from the Secret that the pod mounts or, if that is gone, from the spec's; null without TLS. */
  async tlsFor(cluster: RaftCluster, pod: string): Promise<MemberTls | null> {
    const mounted = findMountedSecret(this.#caches.pods.get(cluster.metadata.namespace, pod));
    return (await this.#tlsOf(cluster, mounted)) ?? this.#tlsOf(cluster);
  }

  /** The CA of the members' client-facing certificates as PEM; null if it is unknown or TLS is disabled. */
  async caOf(cluster: RaftCluster): Promise<string | null> {
    return clientScheme(cluster) === 'https' ? ((await this.#tlsOf(cluster))?.ca ?? null) : null;
  }

  /** Closes the connections to the members of a deleted RaftCluster. */
  disconnect(key: string): void {
    this.#connections.forget(key);
  }

  close(): Promise<void> {
    return this.#connections.close();
  }

  async #tlsOf(cluster: RaftCluster, secretName = cluster.spec.tls.client.secretName): Promise<MemberTls | null> {
    const { namespace, name } = cluster.metadata;
    const { mode } = cluster.spec.tls.client;
    if (mode === 'OperatorManaged') return memberTlsIn(await this.#readSecret(cluster, tlsSecret(name, 'client')));
    if (secretName === undefined) return null;
    const { userTls } = this.#memories.of(`${namespace}/${name}`);
    const known = userTls.get(secretName);
    if (known !== undefined && this.#clock.nowMs() < known.untilMs) return known.tls;
    // A running pod keeps the files of a deleted Secret.
    const tls = memberTlsIn(await this.#api.get(secretKind, { namespace, name: secretName })) ?? known?.tls ?? null;
    userTls.set(secretName, {
      tls,
      untilMs: this.#clock.nowMs() + (tls === null ? MISSING_SECRET_MS : UNWATCHED_SECRET_MS),
    });
    return tls;
  }

  #readSecret({ metadata: { namespace, name: cluster } }: RaftCluster, name: string): Promise<Secret | null> {
    const { secrets } = this.#memories.of(`${namespace}/${cluster}`);
    return secrets.read({ namespace, name }, { api: this.#api, caches: this.#caches, clock: this.#clock });
  }

  /** Looks up a pod's address from a host name in the `podHost` format: POD.PEERS.NAMESPACE.svc. */
  #addressOf(host: string): string | null {
    const [pod = '', , namespace = ''] = host.split('.');
    const found = this.#caches.pods.get(namespace, pod);
    return found?.metadata.labels?.[labels.cluster] === undefined ? null : (found.status?.podIP ?? null);
  }
}
