/** SurvivesNodeLoss: whether the cluster keeps quorum if any one node fails. */

import { listed } from '../../api/sentence.ts';
import { type Finder, no, unknown, yes } from '../../procedures/finding.ts';

export const survivesNodeLoss: Finder = ({ cluster, observed: { configuration, criticalNode }, voters }) => {
  if (cluster.spec.replicas === 0) return no('Hibernating', 'There are no pods.');
  if (configuration === null)
    return unknown('NoQuorum', 'The voters are unknown until a quorum responds to the operator.');
  if (voters.names.length <= 2)
    return no('TooFewVoters', "With fewer than three voters, losing a voter's node loses quorum.");
  if (criticalNode === null) return yes('VotersApart', 'The cluster keeps quorum if any one node is lost.');
  const { name, voters: there, candidateNodes, lacksNodes } = criticalNode;
  const risk = `${listed(there)} run on node ${name}, whose loss would lose quorum.`;
  if (lacksNodes) return no('TooFewNodes', `${risk} Too few nodes can run a voter to avoid that: add nodes.`);
  const isMovable = Object.values(candidateNodes).some((nodes) => nodes.length > 0);
  const next = isMovable
    ? 'The operator moves one of them if another node has capacity.'
    : 'Their disks, spec.scheduling or the state of the nodes prevent moving any of them to another node.';
  return no('VotersShareNode', `${risk} ${next}`);
};
