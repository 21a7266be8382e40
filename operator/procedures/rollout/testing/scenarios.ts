import { ModeledCluster } from '../../../decide/testing/modeled-cluster.ts';
import { everyVoter, ScriptedCluster } from '../../../decide/testing/scripted-cluster.ts';
import type { Scenarios } from '../../../decide/testing/transcript.ts';
import { BROKEN, TOO_MANY_CPUS } from '../../../decide/testing/world.ts';
import { configurationOf, instanceOf, ledInstances, startMs, votersSet } from '../../../observe/testing/healthy.ts';

const proven = { ...votersSet, proven: { hash: 'now', format: 1 } };
const templateHashes = { Voters: 'next', Readers: 'next' };

export const scenarios: Scenarios = {
  'A new image': (t) => ModeledCluster.running(t, { image: 'a', readReplicas: 1 }).edit({ image: 'b' }),
  'A broken image is reverted': (t) =>
    ModeledCluster.running(t, { image: 'a' }).edit({ image: BROKEN }).edit({ image: 'a' }),
  'No node fits the new template': (t) =>
    ModeledCluster.running(t, { replicas: 1 }).edit({ resources: { requests: { cpu: TOO_MANY_CPUS } } }),
  'A repair of a member that is down': (t) =>
    ModeledCluster.running(t, { image: 'a' })
      .suffer('inject a container that crashes, and delete pod c-1')
      .edit({ image: 'b' })
      .suffer('fix the webhook'),
  'The user updates the pods': (t) =>
    ModeledCluster.running(t, { image: 'a', updateStrategy: { type: 'Manual' } })
      .edit({ image: 'b' })
      .suffer('delete pod c-2'),
  'A Job tests the template of a single voter': (t) =>
    new ScriptedCluster(t)
      .observe('The template changes', {
        spec: { replicas: 1 },
        status: { target: { replicas: 1, readReplicas: 0, generation: 1 } },
        instances: [instanceOf(0)],
        configuration: configurationOf(1),
        sets: { Voters: { ...proven, replicas: 1 }, Readers: null },
        pdb: null,
        templateHashes,
        templateTest: { kind: 'NoPod' },
        afterSeconds: 60,
      })
      .observe('The Job waits for a node', { templateTest: { kind: 'AwaitsNode', otherwise: { kind: 'NoCapacity' } } })
      .observe('The Job fails', {
        templateTest: { kind: 'Failing', reason: 'ErrImagePull', message: 'the image does not exist' },
      })
      .observe('The Job passes', { templateTest: { kind: 'Passed' }, afterSeconds: 3600 }),
  'A trial fails, and is retried later': (t) =>
    new ScriptedCluster(t)
      .observe('The template changes', { sets: { Voters: proven, Readers: null }, templateHashes, afterSeconds: 60 })
      .observe('The StatefulSet has it, but the budget allows no eviction', {
        sets: { Voters: { ...proven, templateHash: 'next' }, Readers: null },
        pdb: { minAvailable: 2, disruptionsAllowed: 0 },
      })
      .observe('The new pod crashes', {
        pdb: { minAvailable: 2, disruptionsAllowed: 1 },
        voters: {
          2: {
            report: null,
            pod: {
              templateHash: 'next',
              createdMs: startMs + 60_000,
              readyChangedMs: startMs + 60_000,
              isReady: false,
              waitingReason: 'CrashLoopBackOff',
            },
          },
        },
      })
      .wait(29)
      .wait(200)
      .observe('The member returns to the proven template', {
        instances: ledInstances(),
        sets: { Voters: proven, Readers: null },
      })
      .wait(59)
      .wait(1),
  'The settings are invalid': (t) =>
    new ScriptedCluster(t).observe('The operator rejects them', {
      sets: { Voters: proven, Readers: null },
      templateHashes,
      settingsError: 'the election timeout is too short',
    }),
  'The operator is upgraded': (t) =>
    new ScriptedCluster(t, { maintenance: { windows: [{ start: '0 4 * * *', durationMinutes: 60 }] } })
      .observe('The window is closed', {
        operatorImage: 'quorate:1.1.0',
        operatorVersion: '1.1.0',
        rollingElsewhere: 'apps/other',
      })
      .wait(3600)
      .observe('The other cluster is done, but db-1 is down', {
        rollingElsewhere: null,
        voters: { 1: { report: null, pod: { isReady: false } } },
      })
      .observe('db-1 returns', { instances: ledInstances() }),
  'The members are too old': (t) =>
    new ScriptedCluster(t).observe('They run 0.5.0', { voters: everyVoter({ reports: { version: '0.5.0' } }) }),
  'Two voters share a node': (t) =>
    new ScriptedCluster(t)
      .observe('Another node appears', {
        criticalNode: {
          name: 'node-0',
          voters: ['db-0', 'db-1'],
          candidateNodes: { 'db-0': ['spare'], 'db-1': ['spare'] },
        },
      })
      .wait(60)
      .observe('The new pod returns to the same node', { voters: { 1: { pod: { uid: 'new' } } } })
      .wait(86_400),
};
