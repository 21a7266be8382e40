/** One RaftCluster as `kubectl quorate status NAME -o json` prints it, for programs: what the lines and the table of members say. */
import type { Condition, RaftCluster, RaftClusterStatus } from '../../operator/api/types.ts';
import type { OperatorPresence } from '../access/operator-presence.ts';
import type { MemberView } from './member-table.ts';

type ClusterJson = {
  readonly namespace: string;
  readonly name: string;
  readonly isReady: boolean;
  /** Null when nobody can tell. */
  readonly operatorActs: boolean | null;
  readonly plan: RaftClusterStatus['plan'] | null;
  readonly conditions: readonly Condition[];
  readonly members: readonly MemberView[];
  /** Members that the operator has not made, as in another region. */
  readonly outside: readonly MemberView[];
  /** Why members could not be asked. */
  readonly obstacles: readonly string[];
};

type Found = Pick<ClusterJson, 'isReady' | 'members' | 'outside' | 'obstacles'> & {
  readonly operator: OperatorPresence;
};

export function clusterJson({ metadata, status }: RaftCluster, found: Found): ClusterJson {
  const { isReady, operator, members, outside, obstacles } = found;
  const { namespace, name } = metadata;
  const { plan = null, conditions = [] } = status;
  const operatorActs = operator.kind === 'Unknown' ? null : operator.kind === 'Acts';
  return { namespace, name, isReady, operatorActs, plan, conditions, members, outside, obstacles };
}
