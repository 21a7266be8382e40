/**
 * A histogram of seconds that is cheap to update and does not allocate. It replaces prom-client's histogram, which
 * looks up the bucket and the series by string keys for every observation.
 */
import type { Metric, Registry } from 'prom-client';

/** The default bucket upper bounds, ranging from an fsync on a fast disk to a request that times out. */
const BOUNDS: readonly number[] = [
  0.000_05, 0.000_1, 0.000_25, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

type Value = {
  readonly metricName: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
};

export class FastHistogram<L extends string = never> {
  readonly name: string;
  readonly help: string;
  readonly labelNames: readonly L[];
  readonly #bounds: readonly number[];
  readonly #series: TimingSeries[] = [];
  readonly #unlabelled: TimingSeries | null;

  /**
   * @param labelNames the label names; if empty, the histogram has one series, which is exported even before the first
   * observation
   * @param bounds the bucket upper bounds in ascending order
   */
  constructor(
    registry: Registry,
    name: string,
    help: string,
    labelNames: readonly L[],
    bounds: readonly number[] = BOUNDS,
  ) {
    this.name = name;
    this.help = help;
    this.labelNames = labelNames;
    this.#bounds = bounds;
    this.#unlabelled = labelNames.length > 0 ? null : this.#add({});
    // The registry uses only a metric's name and the result of `get`.
    registry.registerMetric(this as unknown as Metric<string>);
  }

  observe(this: FastHistogram<never>, seconds: number): void {
    this.#unlabelled?.observe(seconds);
  }

  /** Adds a series. The caller must keep it, and add each label set only once. */
  addSeries(labels: Readonly<Record<L, string>>): TimingSeries {
    return this.#add(labels);
  }

  get(): Promise<object> {
    const values = this.#series.flatMap((series) => series.values(this.name));
    return Promise.resolve({ name: this.name, help: this.help, type: 'histogram', aggregator: 'sum', values });
  }

  #add(labels: Readonly<Record<string, string>>): TimingSeries {
    const series = new TimingSeries(labels, this.#bounds);
    this.#series.push(series);
    return series;
  }
}

export class TimingSeries {
  readonly #labels: Readonly<Record<string, string>>;
  readonly #bounds: readonly number[];
  /** The count per bucket. The last one is for values above all bounds. */
  readonly #counts: Float64Array;
  /** The sum of all values. It is stored in a typed array, so that updates do not allocate. */
  readonly #sum: Float64Array = new Float64Array(1);

  constructor(labels: Readonly<Record<string, string>>, bounds: readonly number[]) {
    this.#labels = labels;
    this.#bounds = bounds;
    this.#counts = new Float64Array(bounds.length + 1);
  }

  observe(seconds: number): void {
    const bounds = this.#bounds;
    let at = 0;
    while (at < bounds.length && seconds > bounds[at]!) at++;
    this.#counts[at]! += 1;
    this.#sum[0]! += seconds;
  }

  values(name: string): Value[] {
    const labels = this.#labels;
    let count = 0;
    const buckets = [...this.#bounds.map(String), '+Inf'].map((le, at) => {
      count += this.#counts[at]!;
      return { metricName: `${name}_bucket`, labels: { le, ...labels }, value: count };
    });
    return [
      ...buckets,
      { metricName: `${name}_sum`, labels, value: this.#sum[0]! },
      { metricName: `${name}_count`, labels, value: count },
    ];
  }
}
