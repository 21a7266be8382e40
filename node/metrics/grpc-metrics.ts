/** Request metrics for the etcd API. */
import type { CountSeries } from './fast-counter.ts';
import type { TimingSeries } from './fast-histogram.ts';
import type { Metrics } from './metrics.ts';
import { series } from './series-cache.ts';

export type ObserveCall = (path: string, code: string, seconds: number) => void;

/** Counts etcd API calls. Only paths of existing methods are passed in, which bounds the cardinality. */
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
