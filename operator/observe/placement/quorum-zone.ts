import type { ApiMember } from '../../../client/api/membership.ts';
import { nodeView } from '../pods/pod-view.ts';
import type { Source } from '../source.ts';
import type { ObservedInstance, QuorumZone } from '../types.ts';

/** With fewer zones or voters, no placement survives the loss of every zone. */
const MIN_SPREAD = 3;

/** The zone that holds a quorum of the voters, although ready nodes exist in enough zones to avoid that. */
export async function findQuorumZone(
  members: readonly ApiMember[],
  instances: readonly ObservedInstance[],
  source: Pick<Source, 'nodes'>,
): Promise<QuorumZone | undefined> {
  const voters = members.filter(({ role }) => role === 'Voter').map(({ name }) => name);
  if (voters.length < MIN_SPREAD) return undefined;
  const byZone = Map.groupBy(voters, (voter) => instances.find(({ name }) => name === voter)?.pod?.node?.zone);
  const [name, quorum = []] = [...byZone].find(([, { length }]) => length > voters.length / 2) ?? [];
  if (name === undefined) return undefined;
  const ready = (await source.nodes())
    .map((node) => nodeView(node.metadata.name, node))
    .filter(({ isReady }) => isReady);
  return new Set(ready.flatMap(({ zone }) => zone ?? [])).size >= MIN_SPREAD ? { name, voters: quorum } : undefined;
}
