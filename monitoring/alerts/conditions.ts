/** Queries for the RaftCluster conditions that the operator exports. */
import { series } from './series.ts';

/**
 * A query that returns 1 for each cluster whose condition has this status, and no series for the others. Only the
 * elected operator exports conditions; `max` removes duplicates during a leader change.
 * @param labels the label matchers to add to every selector; see `Alert.expr`
 * @param wanted the condition reasons that must not trigger the alert
 */
export function condition(
  type: string,
  status: 'True' | 'False' | 'Unknown',
  labels: string,
  wanted: readonly string[] = [],
): string {
  const matchers = [
    `type="${type}"`,
    `status="${status}"`,
    ...(wanted.length === 0 ? [] : [`reason!~"${wanted.join('|')}"`]),
  ];
  return `max by (namespace, name) (${series('quorate_operator_cluster_condition', labels, ...matchers)})`;
}
