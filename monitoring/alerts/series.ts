/** Builds PromQL selectors and quantile queries. */
import { CLUSTER_LABEL } from '../labels.ts';

/** @param labels the label matchers to add to the selector; see `Alert.expr` */
export function series(metric: string, labels: string, ...more: readonly string[]): string {
  const matchers = [labels, ...more].filter((matcher) => matcher !== '').join(',');
  return matchers === '' ? metric : `${metric}{${matchers}}`;
}

/** A histogram quantile over the last five minutes, grouped by the labels in `by`. */
export function quantile(q: number, histogram: string, labels: string, by: string, ...more: readonly string[]): string {
  return `histogram_quantile(${q}, sum by (${by}, le) (rate(${series(`${histogram}_bucket`, labels, ...more)}[5m])))`;
}

/** Selects a metric that other programs export too, but only from members. */
export function processSeries(metric: string, labels: string): string {
  return series(metric, labels, `${CLUSTER_LABEL}!=""`);
}
