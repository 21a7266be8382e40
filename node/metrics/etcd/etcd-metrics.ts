/** A member's metrics under etcd's names. This directory is loaded only if they are enabled. */
import { Registry } from 'prom-client';
import type { ApiVersion } from '../../../client/types.ts';
import { NO_MEMBER } from '../../raft/types.ts';
import type { EtcdMetrics, MetricsObserver } from '../types.ts';
import { EtcdCallMeter } from './call-meter.ts';
import { etcdCollector } from './collect.ts';
import { declareEtcdMetrics, type EtcdSeries } from './metrics.ts';

export type EtcdMetricsOptions = {
  /** `extensive` adds the duration of calls, like etcd's `--metrics`. */
  readonly level: 'basic' | 'extensive';
  readonly version: ApiVersion;
};

export function createEtcdMetrics({ level, version }: EtcdMetricsOptions): EtcdMetrics {
  const registry = new Registry();
  const metrics = declareEtcdMetrics(registry);
  metrics.serverVersion.set({ server_version: version.etcdserver }, 1);
  metrics.clusterVersion.set({ cluster_version: version.etcdcluster.replace(/\.\d+$/, '') }, 1);
  const collect = etcdCollector(metrics);
  return {
    calls: new EtcdCallMeter(metrics, level === 'extensive'),
    observer: (next) => etcdObserver(metrics, next),
    exposition: (sample) => {
      collect(sample);
      return registry.metrics();
    },
  };
}

function etcdObserver(metrics: EtcdSeries, next: MetricsObserver): MetricsObserver {
  let lastLeaderTerm = 0;
  return {
    ...next,
    raftEvent: (event) => {
      next.raftEvent(event);
      if (event.kind !== 'RoleChanged' || event.leader === NO_MEMBER || event.term === lastLeaderTerm) return;
      lastLeaderTerm = event.term;
      metrics.leaderChanges.inc();
    },
    logAppended: (seconds, entries, bytes) => {
      next.logAppended(seconds, entries, bytes);
      metrics.walFsyncSeconds.observe(seconds);
    },
    wroteOut: (seconds) => {
      next.wroteOut(seconds);
      metrics.backendCommitSeconds.observe(seconds);
    },
  };
}
