/** A member's metrics under etcd's names. This directory is loaded only if they are enabled. */
import { Registry } from 'prom-client';
import type { ApiVersion } from '../../../client/api/status.ts';
import { NO_MEMBER } from '../../raft/types.ts';
import type { Result } from '../../store/types.ts';
import type { EtcdMetrics, MetricsObserver } from '../types.ts';
import { EtcdCallMeter } from './call-meter.ts';
import { etcdCollector } from './collect.ts';
import { declareEtcdMetrics, type EtcdSeries } from './metrics.ts';

export type EtcdMetricsOptions = {
  /** `extensive` adds the duration of calls, like etcd's `--metrics`. */
  readonly level: 'basic' | 'extensive';
  readonly version: ApiVersion;
  /** 0, the default, counts no batch as slow. */
  readonly slowApplyMs?: number;
};

export function createEtcdMetrics({ level, version, slowApplyMs = 0 }: EtcdMetricsOptions): EtcdMetrics {
  const registry = new Registry();
  const metrics = declareEtcdMetrics(registry);
  metrics.serverVersion.set({ server_version: version.etcdserver }, 1);
  metrics.clusterVersion.set({ cluster_version: version.etcdcluster.replace(/\.\d+$/, '') }, 1);
  const collect = etcdCollector(metrics);
  return {
    calls: new EtcdCallMeter(metrics, level === 'extensive'),
    observer: (next) => etcdObserver(metrics, slowApplyMs, next),
    exposition: (sample) => {
      collect(sample);
      return registry.metrics();
    },
  };
}

function etcdObserver(metrics: EtcdSeries, slowApplyMs: number, next: MetricsObserver): MetricsObserver {
  let lastLeaderTerm = 0;
  let isLeader = false;
  const countOperations = operationCounter(metrics);
  return {
    ...next,
    raftEvent: (event) => {
      next.raftEvent(event);
      if (event.kind === 'RoleChanged') isLeader = event.role === 'Leader';
      if (event.kind !== 'RoleChanged' || event.leader === NO_MEMBER || event.term === lastLeaderTerm) return;
      lastLeaderTerm = event.term;
      metrics.leaderChanges.inc();
    },
    logAppended: (seconds, entries, bytes) => {
      next.logAppended(seconds, entries, bytes);
      metrics.walFsyncSeconds.observe(seconds);
    },
    batchApplied: (seconds, entries, results) => {
      next.batchApplied(seconds, entries, results);
      countOperations(results);
      if (slowApplyMs > 0 && seconds * 1000 >= slowApplyMs) metrics.slowApplies.inc();
      // A membership change always ends its batch.
      const command = isLeader && results.at(-1)?.kind === 'Membership' ? entries.at(-1)?.proposal?.command : undefined;
      if (command?.kind === 'ChangeMembership' && command.change.kind === 'Promote') metrics.learnerPromotions.inc();
    },
    wroteBack: (seconds) => {
      next.wroteBack(seconds);
      metrics.backendCommitSeconds.observe(seconds);
    },
  };
}

/** Counts results instead of commands, because only they show which branch of a transaction ran. */
function operationCounter(metrics: EtcdSeries): (results: readonly (Result | null)[]) => void {
  const puts = metrics.puts.addSeries({});
  const deletes = metrics.deletes.addSeries({});
  const txns = metrics.txns.addSeries({});
  const count = (result: Result | null): void => {
    if (result?.kind === 'Put' || (result?.kind === 'Increment' && !result.isLimited)) puts.value += 1;
    else if (result?.kind === 'DeleteRange') deletes.value += 1;
    else if (result?.kind === 'Txn') result.results.forEach(count);
  };
  return (results) => {
    for (const result of results) {
      if (result?.kind === 'Txn') txns.value += 1;
      count(result);
    }
  };
}
