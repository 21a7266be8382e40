/** The finding about a cluster whose members differ from its desired size. */
import type { ApiMember } from '../../../client/api/membership.ts';
import { parsePodName } from '../../api/names.ts';
import { listed, verb } from '../../api/sentence.ts';
import type { Facts } from '../facts.ts';
import { type Finding, no } from '../finding.ts';

export function scaling({ observed, cluster, voters }: Facts): Finding | null {
  const { replicas, readReplicas } = cluster.spec;
  if (voters.names.length < replicas)
    return no('ScalingOut', `${voters.names.length} of ${replicas} voters have joined.`);
  if (voters.names.length > replicas) {
    return no('ScalingIn', `Scaling down from ${voters.names.length} to ${replicas} voters.`);
  }
  const ofCluster = ({ name }: ApiMember): boolean => parsePodName(cluster.metadata.name, name) !== null;
  const learners =
    observed.configuration?.members.filter((member) => member.role === 'Learner' && ofCluster(member)).length ??
    readReplicas;
  if (learners < readReplicas) return no('ScalingOut', `${learners} of ${readReplicas} read replicas have joined.`);
  if (learners > readReplicas) {
    return no('ScalingIn', `Scaling down from ${learners} to ${readReplicas} learners.`);
  }
  const surplus = observed.instances
    .filter(({ set, ordinal, pod }) => pod !== null && ordinal >= (set === 'Voters' ? replicas : readReplicas))
    .map(({ name }) => name);
  return surplus.length === 0 ? null : no('ScalingIn', `${listed(surplus)} ${verb(surplus, 'is', 'are')} stopping.`);
}
