import { finalizer, foregroundFinalizer, orphanFinalizer } from '../../../api/types.ts';
import { ModeledCluster } from '../../../decide/testing/modeled-cluster.ts';
import { ScriptedCluster } from '../../../decide/testing/scripted-cluster.ts';
import type { Scenarios } from '../../../decide/testing/transcript.ts';
import { startMs, votersSet } from '../../../observe/testing/healthy.ts';

const deletionTimestamp = new Date(startMs).toISOString();

export const scenarios: Scenarios = {
  'The volumes are deleted': (t) =>
    ModeledCluster.running(t, { storage: { size: '1Gi', reclaimPolicy: 'Delete' } }).step(
      'The user deletes the RaftCluster',
      (world) => {
        world.isDeleting = true;
      },
    ),
  'The volumes are retained': (t) =>
    new ScriptedCluster(t)
      .observe('The user deletes the RaftCluster', {
        metadata: { deletionTimestamp },
        voters: { 1: { volume: { hasArgoCdProtection: false } } },
      })
      .observe('The deletion orphans the pods', { sets: { Voters: { ...votersSet, ownerUid: null }, Readers: null } })
      .observe('The finalizer is gone', { metadata: { finalizers: [] } }),
  'Deletion protection holds the deletion back': (t) =>
    new ScriptedCluster(t, { deletionProtection: true })
      .observe('A foreground deletion', {
        metadata: { deletionTimestamp, finalizers: [finalizer, foregroundFinalizer] },
      })
      .observe('An orphaning deletion', { metadata: { finalizers: [finalizer, orphanFinalizer] } })
      .observe('Only the finalizer of the operator remains', { metadata: { finalizers: [finalizer] } })
      .observe('The user lifts the protection', { spec: { deletionProtection: false } }),
  'The namespace is deleted': (t) =>
    new ScriptedCluster(t)
      .observe('The namespace terminates', { isNamespaceTerminating: true })
      .observe('Two pods terminate', {
        voters: { 1: { pod: { deletionDueMs: startMs } }, 2: { pod: { deletionDueMs: startMs } } },
      })
      .observe('The RaftCluster is deleted', { metadata: { deletionTimestamp } }),
};
