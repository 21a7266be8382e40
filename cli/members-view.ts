/** Collects each member's own status, and formats it as table rows. */

import type { ApiStatus } from '../client/api/status.ts';
import type { Client } from '../client/client.ts';
import type { EndpointStatus } from '../client/cluster/diagnostics.ts';
import { type Cell, formatBytes } from './terminal/table.ts';

export type MemberView = {
  readonly endpoint: string;
  readonly status: ApiStatus | null;
  /** Why the member is not ready or does not respond; null if it is healthy. */
  readonly problem: string | null;
};

const READINESS_TIMEOUT_MS = 3_000;

/** Checks that only `quorate etcd` has. A learner is healthy, and the status describes corruption better. */
const IGNORED_CHECKS: ReadonlySet<string> = new Set(['non_learner', 'data_corruption']);

/** Queries the endpoints, and any other members that they know. */
export async function viewMembers(client: Client): Promise<MemberView[]> {
  const asked = await client.statuses();
  const known = new Set(
    asked.flatMap((one) => ('status' in one ? [one.status.client_url, one.endpoint] : [one.endpoint])),
  );
  const others = new Set(
    asked
      .flatMap((one) => ('status' in one ? (one.status.members ?? []) : []))
      .flatMap(({ client_url }) => client_url ?? []),
  );
  const more = [...others].filter((url) => !known.has(url)).map(async (url) => (await client.at(url).statuses())[0]!);
  return Promise.all([...asked, ...(await Promise.all(more))].map((one) => withProblem(client, one)));
}

/** Queries only the endpoints. */
export async function viewEndpoints(client: Client): Promise<MemberView[]> {
  return Promise.all((await client.statuses()).map((one) => withProblem(client, one)));
}

async function withProblem(client: Client, one: EndpointStatus): Promise<MemberView> {
  const { endpoint } = one;
  if ('error' in one && one.error.code === 'unauthenticated')
    return { endpoint, status: null, problem: `${one.error.message}; check --user` };
  if ('error' in one)
    return {
      endpoint,
      status: null,
      problem: one.error.message.replace(/^no member answered: /, '').replace(`${endpoint}: `, ''),
    };
  const { status } = one;
  if (status.state === 'Parked')
    return {
      endpoint,
      status,
      problem: `parked: ${status.reason}${status.message === undefined ? '' : `, ${status.message}`}`,
    };
  const problem = await findReadinessProblem(client.at(endpoint), status);
  return { endpoint, status, problem: problem ?? dataProblemOf(status) };
}

async function findReadinessProblem(member: Client, { leader = 0 }: ApiStatus): Promise<string | null> {
  const signal = AbortSignal.timeout(READINESS_TIMEOUT_MS);
  try {
    const { checks } = await member.readiness({ signal });
    const failed = checks.find(({ name, ok }) => !ok && !IGNORED_CHECKS.has(name));
    return failed === undefined ? null : (failed.message ?? failed.name);
  } catch (error) {
    if (!signal.aborted) return (error as Error).message;
    // The checks of `quorate etcd` include a read, which waits for a leader.
    return leader === 0 ? 'no leader is known' : `the readiness check took more than ${READINESS_TIMEOUT_MS / 1000} s`;
  }
}

function dataProblemOf(status: ApiStatus): string | null {
  if ((status.corrupt_members ?? []).length > 0)
    return 'data corruption detected: members have different keys, so writes are rejected';
  if (status.replication?.state === 'Diverged') return 'the standby has diverged from its source';
  return status.no_space === true ? 'the disk is nearly full' : null;
}

export function roleOf(status: ApiStatus): string {
  return status.state === 'Member' ? (status.role ?? status.state) : status.state;
}

export const statusHeaders: readonly string[] = [
  'MEMBER',
  'ENDPOINT',
  'ROLE',
  'TERM',
  'COMMIT',
  'APPLIED',
  'LAG',
  'DB SIZE',
  'HEALTHY',
];

export function statusRows(views: readonly MemberView[]): Cell[][] {
  const newestCommit = Math.max(0, ...views.map(({ status }) => status?.commit ?? 0));
  const members = views.flatMap(({ status }) => status?.members ?? []);
  return views.map(({ endpoint, status, problem }) => {
    const healthy = problem === null ? 'yes' : `no: ${problem}`;
    const knownName = members.find(({ client_url }) => client_url === endpoint)?.name ?? null;
    if (status === null) return [knownName, endpoint, null, null, null, null, null, null, healthy];
    const { name, term, commit, applied, db_size_bytes: size } = status;
    const lag = applied === undefined ? null : newestCommit - applied;
    const figures = [term ?? null, commit ?? null, applied ?? null, lag, size === undefined ? null : formatBytes(size)];
    return [name, endpoint, roleOf(status), ...figures, healthy];
  });
}
