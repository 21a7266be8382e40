/** Bootstraps and observes the members of a local cluster. */
import { type Client, createClient } from '../../client/client.ts';
import { formCluster } from '../../client/cluster/bootstrap.ts';
import { nodeFetch } from '../../client/node/node-fetch.ts';
import { type MemberView, viewEndpoints } from '../members-view.ts';
import type { PlannedMember } from './plan.ts';

export type LocalMember = { readonly plan: PlannedMember; readonly view: MemberView | null };

/** How long a cluster that has a leader waits for its other members, before it counts as ready without them. */
const FOLLOWER_WAIT_MS = 500;

/** Waits for all members, and bootstraps them unless they already form a cluster. */
export async function bootstrapMembers(plans: readonly PlannedMember[], signal: AbortSignal): Promise<void> {
  await formCluster(connect(plans), plans, { signal });
}

export async function viewLocalMembers(plans: readonly PlannedMember[]): Promise<LocalMember[]> {
  const views = plans.length === 0 ? [] : await viewEndpoints(connect(plans));
  return plans.map((plan) => ({ plan, view: views.find(({ endpoint }) => endpoint === plan.endpoint) ?? null }));
}

/** Ignores a deposed leader that has not yet learned of the newer term. */
export function leaderOf(members: readonly LocalMember[]): LocalMember | null {
  const termOf = ({ view }: LocalMember): number => view?.status?.term ?? 0;
  const newestTerm = Math.max(...members.map(termOf));
  return members.find((member) => member.view?.status?.role === 'Leader' && termOf(member) === newestTerm) ?? null;
}

/** Whether a cluster that has had a leader for this long is ready. Right after an election, followers may not serve yet. */
export function isReady(members: readonly LocalMember[], withLeaderMs: number): boolean {
  return members.every(({ view }) => view?.problem === null) || withLeaderMs >= FOLLOWER_WAIT_MS;
}

/** Names what keeps the cluster from being ready. Members that do not respond explain the problems of the others. */
export function describeWait(members: readonly LocalMember[]): string {
  const silent = members.filter(({ view }) => (view?.status ?? null) === null);
  const awaited = silent.length > 0 ? silent : members.filter(({ view }) => view?.problem !== null);
  const problems = awaited.map(({ plan, view }) => {
    // The member's own message names flags that `quorate up` does not have.
    const problem = view?.status?.reason === 'NoData' ? 'not bootstrapped' : (view?.problem ?? 'no response');
    return `${plan.name} at ${plan.endpoint} (${problem})`;
  });
  return problems.join(', ') || 'a leader';
}

function connect(plans: readonly PlannedMember[]): Client {
  return createClient({ endpoints: plans.map(({ endpoint }) => endpoint), fetch: nodeFetch() });
}
