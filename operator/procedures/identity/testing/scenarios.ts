import { ModeledCluster } from '../../../decide/testing/modeled-cluster.ts';
import { everyVoter, justCreated, ScriptedCluster } from '../../../decide/testing/scripted-cluster.ts';
import type { Scenarios } from '../../../decide/testing/transcript.ts';
import { ledInstances, startMs, votersSet } from '../../../observe/testing/healthy.ts';

export const scenarios: Scenarios = {
  'The status is lost': (t) =>
    ModeledCluster.running(t).suffer('lose status').edit({ replicas: 0 }).suffer('lose status').edit({ replicas: 3 }),
  'A volume belongs to another cluster': (t) =>
    new ScriptedCluster(t)
      .observe('db-2 has another cluster ID', { voters: { 2: { volume: { clusterId: '00000000000000bb' } } } })
      .observe('The status is lost too', { status: { clusterID: undefined, hasFormed: undefined } }),
  'A new RaftCluster finds volumes': (t) =>
    new ScriptedCluster(t)
      .observe('They belong to another application', {
        ...justCreated,
        instances: ledInstances(),
        voters: everyVoter({
          pod: null,
          report: null,
          volume: { incarnation: null, clusterId: null, ownerUid: null, otherApplication: 'etcd' },
        }),
      })
      .observe('They were moved from another namespace', {
        instances: ledInstances(),
        voters: everyVoter({ pod: null, report: null, volume: { home: 'other/db', ownerUid: 'earlier' } }),
      })
      .observe('The spec restores a snapshot', {
        spec: { bootstrap: { restore: { url: 'https://example.com/snapshot' } } },
      }),
  'A deleted RaftCluster has left its StatefulSet': (t) =>
    new ScriptedCluster(t)
      .observe('It terminates', { sets: { Voters: { ...votersSet, isTerminating: true }, Readers: null } })
      .observe('It is gone, but its pods are not', {
        sets: { Voters: null, Readers: null },
        voters: everyVoter({ pod: { setUid: 'earlier', deletionDueMs: startMs } }),
      })
      .observe('It has another owner', {
        instances: ledInstances(),
        sets: { Voters: { ...votersSet, ownerUid: 'earlier' }, Readers: null },
      })
      .observe('It is orphaned', {
        sets: { Voters: { ...votersSet, ownerUid: null, madeForUid: 'earlier' }, Readers: null },
      }),
};
