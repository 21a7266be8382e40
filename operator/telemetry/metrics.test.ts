import assert from 'node:assert/strict';
import test from 'node:test';
import { prunedKinds } from '../decide/child-objects.ts';
import type { Cache, KubeErrorCode, KubeObject } from '../kube/types.ts';
import type { Caches } from '../observe/source.ts';
import type { Action } from '../plan/actions.ts';
import { collectCaches, collectClusters } from './collect-metrics.ts';
import { createOperatorMetrics } from './metrics.ts';

/** The compiler reports a name that is missing from the record. */
const namesOf = <Name extends string>(all: Record<Name, 0>): string[] => Object.keys(all);
const actionKinds = namesOf<Action['kind']>({
  Record: 0,
  Bootstrap: 0,
  AddLearner: 0,
  Join: 0,
  Promote: 0,
  SetVoters: 0,
  TransferLeader: 0,
  SetAuthentication: 0,
  SetFence: 0,
  DeleteSet: 0,
  RaiseRevision: 0,
  RemoveMember: 0,
  MarkVolume: 0,
  DeleteVolume: 0,
  ReleaseVolume: 0,
  ShieldVolumes: 0,
  GrowVolume: 0,
  ScaleSet: 0,
  EvictPod: 0,
  DeletePod: 0,
  RecoverQuorum: 0,
  DisposeVolume: 0,
  LetStop: 0,
  LeaveServices: 0,
  AddFinalizer: 0,
  MarkCluster: 0,
  RemoveFinalizer: 0,
  StopCascade: 0,
});
const errorCodes = namesOf<KubeErrorCode>({
  NotFound: 0,
  KindNotServed: 0,
  Conflict: 0,
  AlreadyExists: 0,
  Gone: 0,
  Invalid: 0,
  BadRequest: 0,
  TooManyRequests: 0,
  Unauthorized: 0,
  Forbidden: 0,
  ServerError: 0,
  Unreachable: 0,
  Timeout: 0,
  TooLate: 0,
  Aborted: 0,
});

test('the counters of rare events start at 0, and scrapes keep their counts', async () => {
  const metrics = createOperatorMetrics();
  const cluster = {
    metadata: { namespace: 'shop', name: 'db' },
    status: { conditions: [{ type: 'BackedUp', status: 'Unknown', reason: 'Pending' }] },
  };
  const scrape = async (): Promise<string[]> => {
    collectClusters(metrics, { clusters: { list: () => [cluster] } } as unknown as Caches, true, '');
    collectCaches(metrics, [{ kind: { kind: 'Pod' }, lastContactMs: 0 } as Cache<KubeObject>], 0);
    return (await metrics.registry.metrics()).split('\n');
  };
  const failedBackups = 'backup_runs_total{namespace="shop",name="db",outcome="Failed"}';
  const lines = await scrape();
  for (const series of [
    ...actionKinds.map((kind) => `acts_total{kind="${kind}",outcome="Failed"}`),
    ...errorCodes.map((code) => `reconcile_errors_total{error="${code}"}`),
    ...prunedKinds.map(({ kind }) => `child_writes_total{verb="PutBack",kind="${kind}"}`),
    'cache_failures_total{kind="Pod"}',
    failedBackups,
  ]) {
    assert.ok(lines.includes(`quorate_operator_${series} 0`), series);
  }
  metrics.backupRuns.inc({ namespace: 'shop', name: 'db', outcome: 'Failed' });
  assert.ok((await scrape()).includes(`quorate_operator_${failedBackups} 1`));
});

test("only the elected operator reports each cluster's desired and ready voters", async () => {
  const metrics = createOperatorMetrics();
  const cluster = { metadata: { namespace: 'shop', name: 'db' }, status: { voters: '3/5' } };
  const scrape = async (isLeader: boolean): Promise<string[]> => {
    collectClusters(metrics, { clusters: { list: () => [cluster] } } as unknown as Caches, isLeader, '');
    return (await metrics.clusterVoters.get()).values.map(({ labels, value }) => `${value} ${labels.state}`);
  };
  assert.deepEqual(await scrape(true), ['5 desired', '3 ready']);
  assert.deepEqual(await scrape(false), []);
});
