/** The part of the metrics that the etcd API fills. */
import type { CountSeries } from './fast-counter.ts';
import type { TimingSeries } from './fast-histogram.ts';
import type { Metrics } from './metrics.ts';
import { series } from './series-cache.ts';

export type ObserveCall = (path: string, code: string, seconds: number) => void;

/** Counts calls of the etcd API. Only paths of existing methods come here, so the number of series stays bounded. */
export function grpcMetrics(metrics: Metrics): ObserveCall {
  const known = new Map<string, { readonly timer: TimingSeries; readonly counts: Map<string, CountSeries> }>();
  return (path, code, seconds) => {
    const { timer, counts } = series(known, path, () => ({
      timer: metrics.grpcRequestSeconds.addSeries({ method: path.slice(1) }),
      counts: new Map(),
    }));
    timer.observe(seconds);
    series(counts, code, () => metrics.grpcRequests.addSeries({ method: path.slice(1), code })).value += 1;
  };
}
