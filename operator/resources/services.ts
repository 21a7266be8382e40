/** The Services of a cluster, and the EndpointSlice behind the leader's Service. */
import * as names from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import type { EndpointSlice, Service } from '../kube/kinds.ts';
import type { DesiredState } from '../plan/decision.ts';
import { childMeta } from './child-meta.ts';
import { clientScheme } from './member-arguments.ts';
import type { LeaderAddress } from './types.ts';

const clientPort = { name: 'client', port: names.ports.client, protocol: 'TCP' } as const;
const peerPort = { name: 'peer', port: names.ports.peer, protocol: 'TCP' } as const;

/**
 * Headless: gives every pod a DNS name. It also publishes pods that are not ready, since members must find each other
 * before they can become ready.
 */
export function peerService(cluster: RaftCluster): Service {
  return service(cluster, names.peerService(cluster), {
    type: 'ClusterIP',
    clusterIP: 'None',
    publishNotReadyAddresses: true,
    selector: membersOf(cluster),
    ports: [
      { ...clientPort, targetPort: 'client' },
      { ...peerPort, targetPort: 'peer' },
    ],
  });
}

/** Routes to every ready member, because each one serves reads and writes. */
export function clientService(cluster: RaftCluster, desired: Pick<DesiredState, 'withholdsExternalService'>): Service {
  const { client } = cluster.spec.services;
  const { annotations, hostnames } = client;
  const internal: typeof client = { type: 'ClusterIP', annotations, hostnames };
  const { type, nodePort, loadBalancerClass, loadBalancerSourceRanges } = desired.withholdsExternalService
    ? internal
    : client;
  const made = service(cluster, names.clientService(cluster.metadata.name), {
    type,
    selector: membersOf(cluster),
    ports: [{ ...clientPort, targetPort: 'client', ...(nodePort === undefined ? {} : { nodePort }) }],
    ...(loadBalancerClass === undefined ? {} : { loadBalancerClass }),
    ...(loadBalancerSourceRanges === undefined ? {} : { loadBalancerSourceRanges }),
  });
  return { ...made, metadata: { ...made.metadata, annotations } };
}

/** The URL of the client Service, valid in any namespace. */
export function clientUrl(cluster: RaftCluster): string {
  const { name, namespace } = cluster.metadata;
  return `${clientScheme(cluster)}://${names.clientService(name)}.${namespace}.svc:${names.ports.client}`;
}

/** Routes to the ready read replicas. */
export function readService(cluster: RaftCluster): Service {
  return service(cluster, names.readService(cluster.metadata.name), {
    type: 'ClusterIP',
    selector: { ...membersOf(cluster), [names.labels.set]: names.setLabel('Readers') },
    ports: [{ ...clientPort, targetPort: 'client' }],
  });
}

/**
 * The leader Service. It has no selector, because a leader label on pods would lag behind elections and could remain on
 * a former leader. The operator writes the endpoints itself (`leaderEndpoints`).
 */
export function leaderService(cluster: RaftCluster): Service {
  return service(cluster, names.leaderService(cluster.metadata.name), {
    type: 'ClusterIP',
    ports: [{ ...clientPort, targetPort: names.ports.client }],
  });
}

/**
 * The endpoints of the leader Service. They are empty while no leader is known, so that connections fail immediately
 * instead of reaching a former leader.
 */
export function leaderEndpoints(cluster: RaftCluster, leader: LeaderAddress | null): EndpointSlice {
  const { name, namespace } = cluster.metadata;
  // Kubernetes forbids changing `addressType`, so the EndpointSlice has a different name for each IP family.
  const addressType = leader?.ip.includes(':') === true ? 'IPv6' : 'IPv4';
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: childMeta(cluster, `${names.leaderService(name)}-${addressType.toLowerCase()}`, {
      'kubernetes.io/service-name': names.leaderService(name),
      'endpointslice.kubernetes.io/managed-by': names.operatorName,
    }),
    addressType,
    ports: [clientPort],
    endpoints:
      leader === null
        ? []
        : [
            {
              addresses: [leader.ip],
              conditions: { ready: true },
              ...(leader.nodeName === null ? {} : { nodeName: leader.nodeName }),
              targetRef: { kind: 'Pod', name: leader.podName, namespace, uid: leader.podUid },
            },
          ],
  };
}

function service(cluster: RaftCluster, name: string, spec: NonNullable<Service['spec']>): Service {
  return { apiVersion: 'v1', kind: 'Service', metadata: childMeta(cluster, name), spec };
}

function membersOf({ metadata }: RaftCluster): Readonly<Record<string, string>> {
  return { [names.labels.cluster]: metadata.name };
}
