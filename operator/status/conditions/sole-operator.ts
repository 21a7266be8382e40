/**
 * SoleOperator: whether no other operator watches the RaftCluster. Two would undo each other's work, so one stands by.
 */
import { type Finder, no, yes } from '../../procedures/finding.ts';

export const soleOperator: Finder = ({ previous: { operator } }) =>
  operator?.other === undefined
    ? yes('NoOther', 'No other operator watches this RaftCluster.')
    : no(
        'OtherStandsBy',
        `Operator ${operator.name} manages this cluster. Operator ${operator.other.name} also watches it and ` +
          'is standing by. Uninstall one of them, or restrict each to its own namespace (scope=Namespace).',
      );
