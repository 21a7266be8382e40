/** Shorthand constructors for dashboard panels. */
import type { Color, Graph, Panel, Query, State } from './types.ts';

export const query = (legend: string, expr: string): Query => ({ expr, legend });

export const graph = (title: string, unit: string, description: string, ...queries: readonly Query[]): Graph => ({
  kind: 'graph',
  title,
  description,
  unit,
  queries,
});

/** A graph whose series appear only while they are not zero. */
export const sparseGraph: typeof graph = (...definition) => ({ ...graph(...definition), hidesZeros: true });

/**
 * A graph of events per fixed window, such as five minutes. Over a long period, the points are further apart than the
 * window, so each point shows the peak since the previous one.
 */
export const eventGraph: typeof graph = (title, unit, description, ...queries) =>
  sparseGraph(
    title,
    unit,
    description,
    ...queries.map(({ expr, ...rest }) => ({ ...rest, expr: `max_over_time((${expr})[$__interval:1m]) or ${expr}` })),
  );

export const withAlerts = <P extends Panel>(alerts: readonly string[], panel: P): P => ({ ...panel, alerts });

/** A state that applies to the series for which `when` is positive. */
export type Case = { readonly text: string; readonly color: Color; readonly when: string };

/** Selects the first case that applies to each group of series. Earlier cases have higher values. */
export function selectState(by: string, cases: readonly Case[]): { expr: string; states: State[] } {
  return {
    expr: cases.map(({ when }, index) => `${cases.length - index} * group by (${by}) ((${when}) > 0)`).join('\nor '),
    states: cases.map(({ text, color }, index) => ({ value: cases.length - index, text, color })),
  };
}
