import { ModeledCluster } from '../../../decide/testing/modeled-cluster.ts';
import { ScriptedCluster } from '../../../decide/testing/scripted-cluster.ts';
import type { Scenarios } from '../../../decide/testing/transcript.ts';

export const scenarios: Scenarios = {
  'A cluster hibernates and resumes with fewer voters': (t) =>
    ModeledCluster.running(t, { readReplicas: 1 }).edit({ replicas: 0 }).edit({ replicas: 2 }),
  'The image changes during hibernation': (t) =>
    ModeledCluster.running(t, { replicas: 1, image: 'a' })
      .edit({ replicas: 0 })
      .edit({ image: 'b' })
      .edit({ replicas: 1 }),
  'Hibernation would destroy the last copy': (t) =>
    ModeledCluster.running(t, { replicas: 1 }).suffer('delete claim of c-0').edit({ replicas: 0 }),
  'A paused cluster does not hibernate': (t) =>
    new ScriptedCluster(t).observe('The user pauses it, and sets no replicas', { spec: { paused: true, replicas: 0 } }),
};
