/** The keys and value sizes of a Kubernetes cluster with 60 resource types. */

export const EVENTS = '/registry/events/';
export const NODE_LEASES = '/registry/leases/';
export const OBJECT_PREFIXES: readonly string[] = Array.from({ length: 58 }, (_, n) => `/registry/resource-${n}/`);
export const ALL_PREFIXES: readonly string[] = [...OBJECT_PREFIXES, EVENTS, NODE_LEASES];

export const NODES = 5000;
export const NODE_LEASE_BYTES = 480;
export const EVENT_BYTES = 700;

export function objectKey(n: number): string {
  return `${OBJECT_PREFIXES[n % OBJECT_PREFIXES.length]}namespace-${n % 499}/workload-7d9f8b6c5-${n}`;
}

/** Evenly distributed from 1 to 8 KB. */
export function objectBytes(n: number): number {
  return 1000 + ((n * 2971) % 7001);
}

export function nodeLeaseKey(n: number): string {
  return `${NODE_LEASES}kube-node-lease/node-${n}`;
}

export function eventKey(n: number, revision: bigint): string {
  return `${EVENTS}namespace-${n % 499}/workload-7d9f8b6c5.${revision}.${n}`;
}
