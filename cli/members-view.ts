/** Collects each member's own status, and formats it as table rows. */

import type { ApiMember } from '../client/api/membership.ts';
import type { ApiStatus } from '../client/api/status.ts';
import type { Client } from '../client/client.ts';
import type { EndpointStatus } from '../client/cluster/diagnostics.ts';
import { printable } from './terminal/printable.ts';
import { type Cell, formatBytes } from './terminal/table.ts';

export type MemberView = {
  readonly endpoint: string;
  readonly status: ApiStatus | null;
  /** Why the member is not ready or does not respond; null if it is healthy. */
  readonly problem: string | null;
};

/** A member that cannot be queried, because it has not connected to any member that responded. */
export type UnlocatedMember = {
  /** Empty if etcd's API added the member, and it has never started. */
  readonly name: string;
  readonly endpoint: null;
  readonly status: null;
  readonly problem: string;
};

const READINESS_TIMEOUT_MS = 3_000;

/** Checks that only `quorate etcd` has. A learner is healthy, and the status describes corruption better. */
const IGNORED_CHECKS: ReadonlySet<string> = new Set(['non_learner', 'data_corruption']);

/**
 * Queries the endpoints, and any other members that they know.
 *
 * @param areEndpointsGuessed whether the endpoints are only defaults, at which no member may exist
 */
export async function viewMembers(
  client: Client,
  areEndpointsGuessed = false,
): Promise<(MemberView | UnlocatedMember)[]> {
  const first = await client.statuses();
  const asked = areEndpointsGuessed ? withoutWrongGuesses(first) : first;
  // A member may know a URL that the members before it did not.
  for (let urls = unaskedUrls(asked); urls.length > 0; urls = unaskedUrls(asked))
    asked.push(
      ...(await Promise.all(urls.map(async (url) => ({ ...(await client.at(url).statuses())[0]!, endpoint: url })))),
    );
  return [...(await Promise.all(asked.map((one) => withProblem(client, one)))), ...unlocatedMembers(asked)];
}

const statusesIn = (asked: readonly EndpointStatus[]): ApiStatus[] =>
  asked.flatMap((one) => ('status' in one ? [one.status] : []));

const membersIn = (asked: readonly EndpointStatus[]): ApiMember[] =>
  statusesIn(asked).flatMap(({ members = [] }) => members);

/** Once a membership says which members exist, a silent endpoint outside it is not one of them. */
function withoutWrongGuesses(asked: EndpointStatus[]): EndpointStatus[] {
  const members = membersIn(asked);
  // Members that all advertise a URL such as http://0.0.0.0:2379 cannot be told apart by it.
  const areUrlsAmbiguous = members.some(
    (one) =>
      one.client_url !== undefined &&
      members.some(({ id, client_url }) => id !== one.id && client_url === one.client_url),
  );
  if (members.length === 0 || areUrlsAmbiguous) return asked;
  return asked.filter(
    (one) =>
      'status' in one ||
      one.error.code === 'unauthenticated' ||
      members.some(({ client_url }) => client_url === one.endpoint),
  );
}

function unaskedUrls(asked: readonly EndpointStatus[]): string[] {
  const known = new Set([
    ...asked.map(({ endpoint }) => endpoint),
    ...statusesIn(asked).map(({ client_url }) => client_url),
  ]);
  const listed = new Set(membersIn(asked).flatMap(({ client_url }) => client_url ?? []));
  return [...listed].filter((url) => !known.has(url));
}

function unlocatedMembers(asked: readonly EndpointStatus[]): UnlocatedMember[] {
  const members = membersIn(asked);
  const statuses = statusesIn(asked);
  const hasRow = ({ id, peer_address }: ApiMember): boolean =>
    members.some((listed) => listed.id === id && listed.client_url !== undefined) ||
    statuses.some((status) => status.member_id === id || status.peer_address === peer_address);
  const unlocated = [...new Map(members.map((member) => [member.id, member])).values()].filter((one) => !hasRow(one));
  // A user who lists every member's endpoint gets one row for each, so these rows already stand for those members.
  const unidentified = asked.filter(
    (one) => 'error' in one && !members.some(({ client_url }) => client_url === one.endpoint),
  );
  if (unidentified.length >= unlocated.length) return [];
  return unlocated.map(({ name, peer_address }) => ({
    name,
    endpoint: null,
    status: null,
    problem: `not connected at its peer address ${peer_address}, so its client URL is unknown`,
  }));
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

export function statusRows(views: readonly (MemberView | UnlocatedMember)[]): Cell[][] {
  const newestCommit = Math.max(0, ...views.map(({ status }) => status?.commit ?? 0));
  const members = views.flatMap(({ status }) => status?.members ?? []);
  return views.map((view) => {
    const { endpoint, status, problem } = view;
    const healthy = problem === null ? 'yes' : `no: ${problem}`;
    const knownName =
      view.endpoint === null
        ? view.name || null
        : (members.find(({ client_url }) => client_url === endpoint)?.name ?? null);
    if (status === null) return [knownName, endpoint, null, null, null, null, null, null, healthy];
    const { name, term, commit, applied, db_size_bytes: size } = status;
    const lag = applied === undefined ? null : newestCommit - applied;
    const figures = [term ?? null, commit ?? null, applied ?? null, lag, size === undefined ? null : formatBytes(size)];
    return [name, endpoint, roleOf(status), ...figures, healthy];
  });
}

/**
 * One line for each version, such as `version 0.11.0: m1, m2`, and for each cluster ID.
 * @param omitsSharedId whether to list the cluster IDs only if they differ
 */
export function summaryLines(
  statuses: readonly Pick<ApiStatus, 'name' | 'cluster_id' | 'version'>[],
  omitsSharedId = false,
): string[] {
  const listsIds = !omitsSharedId || new Set(statuses.flatMap(({ cluster_id: id }) => id ?? [])).size > 1;
  const facts = [
    ...statuses.flatMap(({ name, cluster_id: id }) =>
      id === undefined || !listsIds ? [] : { name, fact: `cluster ${id}` },
    ),
    ...statuses.map(({ name, version }) => ({ name, fact: `version ${version}` })),
  ];
  return linesByFact(facts);
}

/** One line per fact, with the members to which it applies. */
export function linesByFact(facts: readonly { readonly name: string; readonly fact: string }[]): string[] {
  return [...Map.groupBy(facts, ({ fact }) => fact)].map(([fact, members]) =>
    printable(`${fact}: ${[...new Set(members.map(({ name }) => name))].sort().join(', ')}`),
  );
}
