import type { RaftBackupStatus } from '../../../api/backup.ts';
import { locationDigest } from '../../../api/backup.ts';
import { annotations } from '../../../api/names.ts';
import { encodeRestoreRequest } from '../../../api/restore-request.ts';
import { raftClusterSpec } from '../../../api/spec.ts';
import { everyVoter, justCreated, ScriptedCluster } from '../../../decide/testing/scripted-cluster.ts';
import type { Scenarios, Transcript } from '../../../decide/testing/transcript.ts';
import {
  clusterId,
  configurationOf,
  emptyInstanceOf,
  ledInstances,
  startMs,
  votersSet,
} from '../../../observe/testing/healthy.ts';

const backup = { destination: { volume: { claimName: 'backups' } } };
const serving = {
  kind: 'Serving',
  url: 'http://restorer',
  state: { timeline: 1, revision: 7, asOf: 'Monday', pod: 'restorer' },
} as const;

function requested(skipsLastBackup: boolean, requestedAt = 'today') {
  const request = {
    uid: 'cluster-uid',
    replaces: clusterId,
    source: { clusterID: clusterId },
    skipsLastBackup,
    requestedAt,
  };
  return { metadata: { annotations: { [annotations.restore]: encodeRestoreRequest(request) } } };
}

function lastBackup(reason: 'Proved' | 'Failed'): RaftBackupStatus {
  const status = reason === 'Proved' ? 'True' : 'False';
  return {
    clusterID: clusterId,
    revision: 9,
    conditions: [{ type: 'Complete', status, reason, message: 'its Job has ended', lastTransitionTime: '' }],
  };
}

/** A restore up to the point at which the cluster rejects writes. */
function fenced(transcript: Transcript): ScriptedCluster {
  const replication = { state: 'Fenced', complete: true, epoch: 1, attempt: startMs } as const;
  return new ScriptedCluster(transcript, { backup })
    .observe('The user requests a restore', { ...requested(false), voters: everyVoter({ reports: { revision: 9 } }) })
    .observe('The target is verified while another backup runs', { restorer: serving, runningBackup: 'db-nightly' })
    .observe('That backup ends', { runningBackup: undefined })
    .observe('The pod of the last backup runs', { isLastBackupReady: true })
    .observe('The leader reports the fence', {
      voters: everyVoter({ reports: { following: '0000000000000001', replication } }),
    });
}

export const scenarios: Scenarios = {
  'A restore in place': (t) =>
    fenced(t)
      .observe('The last backup is verified', { lastBackup: lastBackup('Proved') })
      .observe('The members have stopped', {
        sets: { Voters: { ...votersSet, replicas: 0 }, Readers: null },
        configuration: null,
        voters: everyVoter({ pod: null, report: null }),
      })
      .observe('The StatefulSet is gone', { sets: { Voters: null, Readers: null } })
      .observe('The claims terminate', { voters: everyVoter({ volume: { isTerminating: true } }) })
      .observe('The claims are gone', { instances: [] })
      .observe('Empty members have fetched the snapshot', {
        sets: { Voters: { ...votersSet, snapshot: serving.url }, Readers: null },
        instances: [0, 1, 2].map(emptyInstanceOf),
        voters: everyVoter({ pod: { snapshot: serving.url, fetched: { cluster_id: clusterId, revision: 7 } } }),
      })
      .observe('The restored cluster serves', {
        status: { hasFormed: true, clusterID: clusterId },
        instances: ledInstances(),
        configuration: configurationOf(3),
      }),
  'The last backup fails': (t) =>
    t.mute(() => fenced(t)).observe('Its Job fails', { lastBackup: lastBackup('Failed') }),
  'The last backup precedes the fence': (t) =>
    t
      .mute(() => fenced(t))
      .observe('It has an older revision', { lastBackup: { ...lastBackup('Proved'), revision: 8 } }),
  'The target cannot be restored': (t) =>
    new ScriptedCluster(t, { backup })
      .observe('The user requests a restore', requested(false))
      .wait(600)
      .observe('The user requests another', { ...requested(true), restorer: { kind: 'Restoring' } })
      .observe('The restore pod fails', { restorer: { kind: 'Failed', problem: 'wrong key', hasExited: true } }),
  'A restore without a quorum is withdrawn': (t) =>
    new ScriptedCluster(t, { backup })
      .observe('The user skips the last backup', {
        ...requested(true),
        restorer: serving,
        configuration: null,
        voters: everyVoter({ report: null, pod: { isReady: false } }),
      })
      .observe('The restore pod is replaced', { restorer: { kind: 'Starting' } })
      .observe('The user withdraws the request', { metadata: { annotations: {} } }),
  'A restore is refused': (t) =>
    new ScriptedCluster(t)
      .observe('There is no destination', requested(false, 'Monday'))
      .observe('The cluster is paused', { ...requested(false, 'Tuesday'), spec: { backup, paused: true } })
      .observe('A volume is larger than the spec', {
        ...requested(false, 'Wednesday'),
        spec: { paused: false },
        voters: { 1: { volume: { requestedBytes: 2 ** 31, capacityBytes: 2 ** 31 } } },
      })
      .observe('A quorum recovery runs', {
        ...requested(false, 'Thursday'),
        status: { quorumRecovery: { step: 'Withdrawing', nonce: 'n', survivors: [], lost: [], since: '' } },
      })
      .observe('The cluster hibernates', { ...requested(false, 'Friday'), spec: { replicas: 0 } }),
  'A new RaftCluster finds its own backups': (t) =>
    new ScriptedCluster(t, { backup })
      .observe('The destination is unreadable', {
        ...justCreated,
        backupCheck: { kind: 'Pending', problem: 'access denied' },
      })
      .observe('The check leaves no report', { backupCheck: { kind: 'Unreported' } })
      .observe('It finds backups', {
        backupCheck: {
          kind: 'Done',
          found: {
            location: locationDigest(raftClusterSpec.parse({ backup }).backup!),
            clusters: [{ clusterID: clusterId, from: 'Monday', until: 'Friday' }],
            overlap: false,
          },
        },
      })
      .observe('The user wants them restored', { spec: { backup: { ...backup, ifBackupsExist: 'Restore' } } })
      .observe('The restore pod fails', { restorer: { kind: 'Failed', problem: 'wrong key' } })
      .observe('It tries again', { restorer: { kind: 'Restoring' } }),
};
