/**
 * A labeled counter that is cheap to increment. prom-client's own counter looks up its series by the label strings on
 * every call.
 */
import type { Metric, Registry } from 'prom-client';

export class FastCounter<L extends string> {
  readonly name: string;
  readonly help: string;
  readonly labelNames: readonly L[];
  readonly #series: CountSeries[] = [];

  constructor(registry: Registry, name: string, help: string, labelNames: readonly L[]) {
    this.name = name;
    this.help = help;
    this.labelNames = labelNames;
    // The registry uses only a metric's name and the result of `get`.
    registry.registerMetric(this as unknown as Metric<string>);
  }

  /** Adds a series. The caller must keep it, and add each label set only once. */
  addSeries(labels: Readonly<Record<L, string>>): CountSeries {
    const series = new CountSeries(labels);
    this.#series.push(series);
    return series;
  }

  get(): Promise<object> {
    const values = this.#series.map(({ labels, value }) => ({ labels, value }));
    return Promise.resolve({ name: this.name, help: this.help, type: 'counter', aggregator: 'sum', values });
  }
}

export class CountSeries {
  readonly labels: Readonly<Record<string, string>>;
  value = 0;

  constructor(labels: Readonly<Record<string, string>>) {
    this.labels = labels;
  }
}
