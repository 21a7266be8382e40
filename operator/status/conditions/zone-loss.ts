/** SurvivesZoneLoss: a warning that one zone holds a quorum. The status has this condition only while it is False. */
import { listed } from '../../api/sentence.ts';
import { type Finder, no } from '../../procedures/finding.ts';

export const survivesZoneLoss: Finder = ({ observed }) => {
  const { name, voters } = observed.quorumZone!;
  return no(
    'VotersShareZone',
    `${listed(voters)} run in zone ${name}, whose loss would lose quorum. To move a voter, make room in another zone, ` +
      'and delete its pod while all members are healthy. If its disk is zonal, delete its PersistentVolumeClaim too.',
  );
};
