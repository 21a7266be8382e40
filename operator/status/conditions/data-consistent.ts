/** DataConsistent: whether the members' consistency checks found the same data. */

import { listed, verb } from '../../api/sentence.ts';
import { type Finder, no, unknown, yes } from './finding.ts';

export const dataConsistent: Finder = ({ observed: { comparison }, previous }) => {
  if (comparison.kind === 'Equal')
    return yes('Consistent', 'No consistency check has found a difference between the members.');
  // If no member responds, the last reported result still applies.
  const found = comparison.kind === 'Differs' ? comparison : previous.dataMismatch;
  if (found === undefined) return unknown('NotTold', 'No member has reported the result of a consistency check yet.');
  if (!found.isDecided) {
    return no(
      'NoQuorumAgrees',
      "The members' data differs, no majority agrees, and writes are rejected. Determine which member has the " +
        'correct data (runbook QuorateCorrupt). The operator makes no changes until then.',
    );
  }
  const { members } = found;
  return no(
    'MembersDiffer',
    `The data of ${listed(members)} differs from the majority's, and writes are rejected. The operator deletes ` +
      `nothing. Copy ${verb(members, 'its volume', 'their volumes')}, then replace ` +
      `${verb(members, 'the member', 'the members')} by deleting ` +
      `${listed(members.map((name) => `pvc/data-${name} and pod/${name}`))} (runbook QuorateCorrupt).`,
  );
};
