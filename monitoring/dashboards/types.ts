/** A dashboard definition: panels and their queries, without positions or styling. */

/** Green is healthy, orange needs attention, red affects clients, and the others are neutral. */
export type Color = 'green' | 'orange' | 'red' | 'blue' | 'gray';

export type Query = {
  readonly expr: string;
  /** A Grafana legend template, such as `{{pod}}`. */
  readonly legend: string;
  readonly color?: Color;
};

/** A value that is shown as a text. */
export type State = { readonly value: number; readonly text: string; readonly color: Color };

/** A color for the values from `from` up to the next threshold. */
export type Threshold = { readonly from: number; readonly color: Color };

type PanelBase = {
  readonly title: string;
  /** What the panel shows and how to interpret it. */
  readonly description: string;
  /** The alerts on what the panel shows. */
  readonly alerts?: readonly string[];
};

export type Graph = PanelBase & {
  readonly kind: 'graph';
  /** A Grafana unit ID: `s`, `bytes`, `ops`, `percentunit`, `none`. */
  readonly unit: string;
  readonly queries: readonly Query[];
  readonly hidesZeros?: boolean;
  /** Whether the values are whole numbers that change in steps. */
  readonly isDiscrete?: boolean;
  readonly max?: number;
};

/** Shows the current value of each series. */
export type Tile = PanelBase & {
  readonly kind: 'tile';
  readonly query: Query;
  /** By default, legends appear only if there are several series. With `legend`, the value only selects the color. */
  readonly shows?: 'legend' | 'legendAndValue';
  readonly thresholds?: readonly Threshold[];
  readonly states?: readonly State[];
};

export type Column = { readonly title: string } & (
  | { readonly label: string; readonly link?: { readonly title: string; readonly url: string } }
  | { readonly expr: string; readonly unit?: string; readonly states?: readonly State[] }
);

/** Has one line for each set of labels, in descending order of the column `sortBy`. */
export type Table = PanelBase & {
  readonly kind: 'table';
  readonly columns: readonly Column[];
  readonly sortBy: string;
};

export type Panel = Graph | Tile | Table;

export type Row = { readonly title: string; readonly panels: readonly Panel[] };

export type Variable = {
  readonly name: string;
  readonly label: string;
  /** The query for the variable's values, such as `label_values(metric, label)`. */
  readonly query: string;
};

export type Dashboard = {
  readonly uid: string;
  readonly title: string;
  readonly description: string;
  readonly variables: readonly Variable[];
  /** Each marks all graphs at the times when its query has a result. */
  readonly annotations: readonly { readonly name: string; readonly query: Query }[];
  /** The lines of the first screen. */
  readonly overview: readonly (readonly Panel[])[];
  /** The collapsed rows below the overview. */
  readonly rows: readonly Row[];
};
