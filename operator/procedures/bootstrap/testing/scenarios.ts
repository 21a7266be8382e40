import { ModeledCluster } from '../../../decide/testing/modeled-cluster.ts';
import { everyVoter, justCreated, ScriptedCluster } from '../../../decide/testing/scripted-cluster.ts';
import type { Scenarios } from '../../../decide/testing/transcript.ts';
import { BROKEN } from '../../../decide/testing/world.ts';
import { configurationOf, emptyInstanceOf, ledInstances, votersSet } from '../../../observe/testing/healthy.ts';

const sets = { Voters: votersSet, Readers: null };

export const scenarios: Scenarios = {
  'Three voters and a read replica': (t) => ModeledCluster.create(t, { readReplicas: 1 }),
  'A cluster that is created without members': (t) => ModeledCluster.create(t, { replicas: 0 }).edit({ replicas: 1 }),
  'An image that does not start': (t) => ModeledCluster.create(t, { replicas: 1, image: BROKEN }).edit({ image: 'a' }),
  'Initial members fail before they accept the bootstrap record': (t) =>
    new ScriptedCluster(t)
      .observe('A new cluster has two empty members', { ...justCreated, sets, instances: [0, 1].map(emptyInstanceOf) })
      .observe('The third has a terminating volume', {
        instances: [0, 1, 2].map(emptyInstanceOf),
        voters: { 2: { volume: { isTerminating: true } } },
      })
      .observe('All three are empty', { instances: [0, 1, 2].map(emptyInstanceOf) })
      .observe('db-1 stops, and db-2 loses its data directory', {
        voters: { 1: { report: null }, 2: { reports: { incarnation: 'new' }, volume: { incarnation: 'new' } } },
      })
      .observe('Somebody scales the StatefulSet down', { sets: { ...sets, Voters: { ...votersSet, replicas: 2 } } }),
  'An import from etcd': (t) =>
    new ScriptedCluster(t)
      .observe('The claims do not exist', { ...justCreated, spec: { bootstrap: { etcd: { dataDirectory: 'data' } } } })
      .observe('etcd still runs', {
        instances: [0, 1, 2].map(emptyInstanceOf),
        voters: everyVoter({
          pod: null,
          report: null,
          volume: { incarnation: null, ownerUid: null, otherApplication: 'etcd' },
        }),
        importBlockers: ['etcd still runs'],
      })
      .observe('The members start', {
        importBlockers: [],
        sets,
        instances: [0, 1, 2].map(emptyInstanceOf),
        voters: {
          1: { report: { kind: 'Unreachable', error: 'opening', isOpening: true } },
          2: { report: null, pod: { exitMessage: 'permission denied', lacksFileAccess: true } },
        },
      }),
  'Velero restores the RaftCluster before its other objects': (t) =>
    new ScriptedCluster(t)
      .observe('Only the RaftCluster exists', {
        ...justCreated,
        origin: { kind: 'Restored', missingSecrets: ['db-ca'] },
      })
      .wait(300)
      .observe('The members return', {
        sets,
        instances: ledInstances(),
        configuration: configurationOf(3),
        origin: { kind: 'Unmarked' },
      }),
};
