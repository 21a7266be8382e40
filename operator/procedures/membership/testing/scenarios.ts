import { ModeledCluster } from '../../../decide/testing/modeled-cluster.ts';
import { ScriptedCluster } from '../../../decide/testing/scripted-cluster.ts';
import type { Scenarios } from '../../../decide/testing/transcript.ts';
import { configurationOf } from '../../../observe/testing/healthy.ts';

export const scenarios: Scenarios = {
  'From one voter to three, and to four': (t) =>
    ModeledCluster.running(t, { replicas: 1 }).edit({ replicas: 3 }).edit({ replicas: 4 }),
  'From three voters to one, after a leader change': (t) =>
    ModeledCluster.running(t).suffer('delete pod c-0').edit({ replicas: 1 }),
  'A read replica is added and removed': (t) =>
    ModeledCluster.running(t, { replicas: 1 }).edit({ readReplicas: 1 }).edit({ readReplicas: 0 }),
  'A remaining voter is down': (t) =>
    ModeledCluster.running(t, { replicas: 5 }).suffer('stop node of c-1').edit({ replicas: 3 }),
  'A member drains before its removal': (t) =>
    new ScriptedCluster(t)
      .observe('A joint change is in progress', { configuration: { ...configurationOf(3), leaving: [1, 2] } })
      .observe('It ends, and the user removes a voter', { configuration: configurationOf(3), spec: { replicas: 2 } })
      .wait(19)
      .wait(1)
      .wait(40),
};
