/** Request metrics for the HTTP API and the etcd API, and the body of `GET /metrics`. */
import { collect, type MetricSources } from './collect.ts';
import type { CountSeries } from './fast-counter.ts';
import type { TimingSeries } from './fast-histogram.ts';
import type { Metrics } from './metrics.ts';
import { series } from './series-cache.ts';

export type HttpMetrics = {
  /** Counts a request. `route` is a template such as `/v1/kv/:key`, which bounds the cardinality. */
  observeRequest(method: string, route: string, status: number, seconds: number): void;
  /** All metrics in the Prometheus text format. */
  exposition(): Promise<{ readonly contentType: string; readonly text: string }>;
};

/** The latency and the counts per status code for one method of one route. */
type RouteSeries = { readonly seconds: TimingSeries; readonly codes: Map<number, CountSeries> };

export function httpMetrics(metrics: Metrics, sources: MetricSources): HttpMetrics {
  const routes = new Map<string, Map<string, RouteSeries>>();
  return {
    observeRequest: (method, route, status, seconds) => {
      const methods = series(routes, route, () => new Map<string, RouteSeries>());
      const responses = series(methods, method, () => ({
        seconds: metrics.httpRequestSeconds.addSeries({ method, route }),
        codes: new Map<number, CountSeries>(),
      }));
      responses.seconds.observe(seconds);
      series(responses.codes, status, () =>
        metrics.httpRequests.addSeries({ method, route, code: String(status) }),
      ).value += 1;
    },
    exposition: async () => {
      const sample = await collect(metrics, sources);
      const [own, etcd = ''] = await Promise.all([metrics.registry.metrics(), metrics.etcd?.exposition(sample)]);
      return { contentType: metrics.registry.contentType, text: own + etcd };
    },
  };
}

type ObserveCall = (path: string, code: string, seconds: number) => void;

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
