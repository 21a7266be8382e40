import { actionKey } from '../../../decide/blocked-actions.ts';
import { ModeledCluster } from '../../../decide/testing/modeled-cluster.ts';
import { everyVoter, justCreated, ScriptedCluster } from '../../../decide/testing/scripted-cluster.ts';
import type { Scenarios } from '../../../decide/testing/transcript.ts';
import { instanceOf } from '../../../observe/testing/healthy.ts';

export const scenarios: Scenarios = {
  'An expansion that needs a restart': (t) =>
    ModeledCluster.running(t, { replicas: 2 }).edit({ storage: { size: '2Gi' } }),
  'A scale-down retains a volume': (t) =>
    ModeledCluster.running(t, { replicas: 2, storage: { size: '1Gi', scaleDownPolicy: 'Retain' } })
      .edit({ replicas: 1 })
      .edit({ replicas: 2 }),
  'The user deletes a claim': (t) => ModeledCluster.running(t).suffer('delete claim of c-2').suffer('delete pod c-2'),
  'An expansion fails': (t) =>
    new ScriptedCluster(t)
      .observe('The StorageClass forbids it', {
        spec: { storage: { size: '4Gi' } },
        voters: everyVoter({ volume: { canExpand: false } }),
      })
      .observe('The driver fails', {
        voters: everyVoter({ volume: { canExpand: true, requestedBytes: 2 ** 32, hasGrowthFailed: true } }),
      })
      .observe('The user asks for less', { spec: { storage: { size: '2Gi' } } }),
  'The volumes fill up': (t) =>
    new ScriptedCluster(t, { storage: { size: '1Gi', growTo: '8Gi' } })
      .observe('Half is free', {
        voters: everyVoter({ reports: { disk_size_bytes: 2 ** 30, disk_free_bytes: 2 ** 29 } }),
      })
      .observe('Little is free', { voters: everyVoter({ reports: { disk_free_bytes: 2 ** 26 } }) }),
  'The volumes are restored from copies': (t) =>
    new ScriptedCluster(t)
      .observe('The claims are copies', {
        voters: everyVoter({ reports: { revision: 9 }, volume: { isCopy: true, isOriginal: false } }),
      })
      .observe('The revision is raised', { voters: everyVoter({ reports: { revision: Number.MAX_SAFE_INTEGER } }) }),
  'A policy refuses an annotation': (t) =>
    new ScriptedCluster(t)
      .observe('A claim lacks the protection from Argo CD', {
        voters: { 1: { volume: { hasArgoCdProtection: false } } },
      })
      .observe('The write is refused', {
        blocked: [
          {
            key: actionKey({
              kind: 'ShieldVolumes',
              volumes: [{ name: 'data-db-1', uid: 'volume-1', resourceVersion: '1' }],
            }),
            kind: 'ShieldVolumes',
            task: 'protect data-db-1',
            cause: 'Refused',
            problem: 'denied',
            advice: 'Allow it.',
            attempts: 3,
          },
        ],
      }),
  'An earlier RaftCluster has left an unbound claim': (t) =>
    new ScriptedCluster(t).observe('The user recreates the RaftCluster', {
      ...justCreated,
      instances: [instanceOf(0, { pod: null, report: null })],
      voters: {
        0: { volume: { isBlank: true, phase: 'Pending', incarnation: null, clusterId: null, ownerUid: 'earlier' } },
      },
    }),
};
