/**
 * Detects whether an operator manages a namespace. The active operator renews a Lease every two seconds. Without an
 * active operator, the status of a RaftCluster is stale.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isKubeError } from '../../operator/kube/errors.ts';
import { type Lease, leaseKind } from '../../operator/kube/kinds.ts';
import type { KubeApi, Stored } from '../../operator/kube/types.ts';
import { formatAge } from '../duration.ts';
import { findOperatorPods, flagOf, USUAL_NAMESPACE } from './operator-pods.ts';

/**
 * - `Acts`: an operator is active.
 * - `Absent`: no operator is active. `why` gives the evidence, worded to follow "no operator is running:".
 * - `Unknown`: the check was inconclusive, for example because the user lacks permission.
 */
export type OperatorPresence =
  { readonly kind: 'Acts' | 'Unknown' } | { readonly kind: 'Absent'; readonly why: string };

/** A Lease renewed within this time counts as held, which allows for small clock skew. */
const RECENT_MS = 30_000;
/** Slightly more than two renewal intervals. */
const RENEWAL_MS = 5_000;
/** The Lease names that the chart and the plain manifest use. */
const USUAL_NAME = /(?:^|-)quorate-operator$/;

export async function operatorPresence(
  api: KubeApi,
  namespace: string,
  renewalMs: number = RENEWAL_MS,
): Promise<OperatorPresence> {
  const { pods, obstacle, isForbidden } = await findOperatorPods(api, namespace);
  const homes = pods.length > 0 ? pods.map(({ metadata }) => metadata.namespace ?? '') : [namespace, USUAL_NAMESPACE];
  const names = new Set(pods.flatMap((pod) => flagOf(pod, 'lease-name') ?? []));
  const read = (): Promise<readonly Stored<Lease>[] | null> => findLeases(api, new Set(homes), names);
  const leases = await read();
  if (leases === null) return { kind: 'Unknown' };
  if (leases.length === 0) {
    // An operator without leader election has no Lease.
    return pods.length > 0 || isForbidden ? { kind: 'Unknown' } : { kind: 'Absent', why: obstacle ?? '' };
  }
  const held = leases.filter(({ spec }) => spec?.holderIdentity);
  if (held.some((lease) => Date.now() - renewedAtMs(lease) < RECENT_MS)) return { kind: 'Acts' };
  if (held.length > 0) {
    // The local clock may be wrong. A Lease that changes is being renewed, regardless of its timestamp.
    await sleep(renewalMs);
    const versions = new Set(leases.map(({ metadata }) => metadata.resourceVersion));
    if ((await read())?.some(({ metadata }) => !versions.has(metadata.resourceVersion))) return { kind: 'Acts' };
  }
  const newest = leases.reduce((a, b) => (renewedAtMs(a) > renewedAtMs(b) ? a : b));
  const { namespace: home, name } = newest.metadata;
  const age = formatAge(Math.max(0, Date.now() - renewedAtMs(newest)));
  return { kind: 'Absent', why: `the Lease ${home}/${name} was last renewed ${age} ago` };
}

/** @returns null if the user may not read the Leases */
async function findLeases(
  api: KubeApi,
  namespaces: ReadonlySet<string>,
  names: ReadonlySet<string>,
): Promise<readonly Stored<Lease>[] | null> {
  try {
    const lists = await Promise.all([...namespaces].map((namespace) => api.list(leaseKind, { namespace })));
    return lists
      .flatMap(({ items }) => items)
      .filter(({ metadata: { name } }) => (names.size > 0 ? names.has(name) : USUAL_NAME.test(name)));
  } catch (error) {
    if (isKubeError(error, 'Forbidden')) return null;
    throw error;
  }
}

function renewedAtMs({ spec }: Stored<Lease>): number {
  const { renewTime } = spec ?? {};
  return renewTime === undefined ? 0 : new Date(renewTime).getTime();
}
