/** Queries all members concurrently for their status, and one of them for the Raft configuration. */

import type { ApiCluster } from '../../../client/api/membership.ts';
import type { ApiStatus } from '../../../client/api/status.ts';
import { classifyConnectionError } from '../../../client/calls/connection-errors.ts';
import type { Members } from '../../members/types.ts';
import type { MemberReport, ObservedInstance } from '../types.ts';
import type { UnqueriedInstance } from './instances.ts';

/** After this much silence, the health port is queried too, so that a hung member costs one timeout instead of two. */
const HEDGE_AFTER_MS = 200;

export async function queryMembers(
  members: Members,
  instances: readonly UnqueriedInstance[],
  usesTls: boolean,
): Promise<readonly ObservedInstance[]> {
  return Promise.all(
    instances.map(async (instance) => ({
      ...instance,
      report: instance.pod?.phase === 'Running' ? await queryMember(members, instance.name, usesTls) : null,
    })),
  );
}

export async function queryMember(members: Members, name: string, usesTls = false): Promise<MemberReport> {
  let isOpening: Promise<boolean> | undefined;
  const hedge = setTimeout(() => {
    isOpening ??= members.isOpening(name);
  }, HEDGE_AFTER_MS);
  try {
    const status = await members.status(name);
    if (status.name === name) return { kind: 'Responded', status };
    // The address of a deleted pod may have been reused.
    return { kind: 'Unreachable', error: `another member, ${status.name}, responds at its address` };
  } catch (error) {
    isOpening ??= members.isOpening(name);
    if (await isOpening) return { kind: 'Unreachable', error: 'it is still opening its data', isOpening: true };
    const cause = classifyConnectionError(error);
    const isTlsFailure = cause === 'Certificate' || (cause === 'Closed' && usesTls);
    return { kind: 'Unreachable', error: (error as Error).message, ...(isTlsFailure && { tlsFailure: cause }) };
  } finally {
    clearTimeout(hedge);
  }
}

export type ConfigurationReading =
  | { readonly configuration: ApiCluster; readonly configurationError: null }
  | { readonly configuration: null; readonly configurationError: string };

/**
 * Reads the configuration linearizably, from the cluster with the ID in the status. If the status has none, uses the
 * only ID that the members report.
 *
 * @param clusterId the ID in the status
 */
export async function readConfiguration(
  members: Members,
  instances: readonly ObservedInstance[],
  clusterId: string | undefined,
): Promise<ConfigurationReading> {
  const candidates = instances.flatMap(({ name, report }) =>
    report?.kind === 'Responded' && report.status.state === 'Member' ? [{ name, status: report.status }] : [],
  );
  const ids = new Set(candidates.map(({ status }) => status.cluster_id));
  if (clusterId === undefined && ids.size > 1) return none('the members report different cluster IDs');
  const wanted = clusterId ?? [...ids][0];
  const ours = candidates.filter(({ status }) => status.cluster_id === wanted);
  if (wanted === undefined || ours.length === 0) return none('no member of the cluster responds');
  // Without a known leader, a linearizable read would block.
  if (!ours.some(({ status }) => (status.leader ?? 0) !== 0)) return none('no member has a leader');
  const names = ours.sort((a, b) => rank(b.status) - rank(a.status)).map(({ name }) => name);
  try {
    const configuration = await members.cluster(names);
    if (configuration.cluster_id === wanted) return { configuration, configurationError: null };
    return none(`the members report cluster ID ${configuration.cluster_id}, not ${wanted}`);
  } catch (error) {
    return none((error as Error).message);
  }
}

/**
 * Ranks the members to query. The leader comes first, because it need not forward the request. If two claim leadership,
 * the later term wins.
 */
function rank({ role, term, leader }: ApiStatus): number {
  return (role === 'Leader' ? 2 ** 40 : (leader ?? 0) !== 0 ? 2 ** 39 : 0) + Math.min(term ?? 0, 2 ** 38);
}

function none(configurationError: string): ConfigurationReading {
  return { configuration: null, configurationError };
}
