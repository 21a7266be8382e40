/** The PromQL that the panels of the members dashboard share. Every aggregation keeps clusters apart. */
import { CLUSTER_LABEL, CLUSTER_LABELS, MEMBER_LABEL, MEMBER_LABELS } from '../../labels.ts';
import type { Query } from '../types.ts';

export const MEMBER = `{{${MEMBER_LABEL}}}`;
export const CLUSTER = `{{namespace}}/{{${CLUSTER_LABEL}}}`;

/** Selects all members of the selected clusters. A cluster's health must not depend on the member variable. */
export const clusterSeries = (metric: string, ...matchers: readonly string[]): string =>
  `${metric}{${['namespace=~"$namespace"', `${CLUSTER_LABEL}=~"$cluster"`, ...matchers].join(',')}}`;
/** Selects only the selected members. */
export const series = (metric: string, ...matchers: readonly string[]): string =>
  clusterSeries(metric, `${MEMBER_LABEL}=~"$member"`, ...matchers);
export const rate = (metric: string, ...matchers: readonly string[]): string =>
  `rate(${series(metric, ...matchers)}[$__rate_interval])`;
export const byMember = (expr: string): string => `sum by (${MEMBER_LABELS}) (${expr})`;
export const byCluster = (aggregation: 'sum' | 'max' | 'count' | 'group', expr: string): string =>
  `${aggregation} by (${CLUSTER_LABELS}) (${expr})`;

export const targets = clusterSeries('up', `${CLUSTER_LABEL}!=""`);
/** 1 for each selected cluster that has a scrape target, even if that is down. */
export const clusters = byCluster('group', targets);
/** 1 for each selected cluster of which a member responds. */
export const respondingClusters = byCluster('group', clusterSeries('quorate_info'));

/** The index can fall in a restart, which `rate` would show as if the whole log had been committed again. */
export const commitRate = `${rate('quorate_commit_index')} unless resets(${series('quorate_commit_index')}[$__rate_interval]) > 0`;

/**
 * Starts the legend with the cluster's name, but only if several clusters are selected. Legend templates have no
 * conditions, so the query adds the label `scope` in that case.
 */
export function nameClusters(query: Query): Query {
  const names = `label_join(${clusters}, "scope", "/", "namespace", "${CLUSTER_LABEL}") and on () count(${clusters}) > 1`;
  // Members that are scraped without a cluster label are not among `clusters`, but still get their graphs.
  return {
    ...query,
    expr: `(${query.expr})\n* on (${CLUSTER_LABELS}) group_left (scope) (${names} or ignoring (scope) ${byCluster('group', clusterSeries('up'))})`,
    legend: `{{scope}} ${query.legend}`,
  };
}
