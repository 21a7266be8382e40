/**
 * The output of `kubectl quorate status NAME -o json`: the summary lines and the member table in machine-readable form.
 */
import type { Condition, RaftCluster, RaftClusterStatus } from '../../operator/api/types.ts';
import type { OperatorPresence } from '../access/operator-presence.ts';
import type { MemberView } from './member-table.ts';

type ClusterJson = {
  readonly namespace: string;
  readonly name: string;
  readonly isReady: boolean;
  /** Null if unknown. */
  readonly operatorActs: boolean | null;
  readonly plan: RaftClusterStatus['plan'] | null;
  readonly conditions: readonly Condition[];
  readonly members: readonly MemberView[];
  /** Members that the operator did not create, for example in another region. */
  readonly outside: readonly MemberView[];
  /** Why members could not be queried. */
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
