/** Series with one sample per minute, and whether an alert fires on them. */

export type AlertCase = {
  readonly alert: string;
  /** The evaluation time in minutes, for both sets of series. */
  readonly atMinutes: number;
  /** Series on which the alert fires, in promtool's format: labeled name and values. */
  readonly firing: Readonly<Record<string, string>>;
  /** Series that come as close as possible to firing the alert without firing it. */
  readonly quiet: Readonly<Record<string, string>>;
  /** Labels of the firing alert, other than its name and severity. */
  readonly labels: Readonly<Record<string, string>>;
};
