import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Job, Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import type { BackupJob } from '../types.ts';
import { backupRun, type RaftBackupObject } from './backup-runs.ts';

const at = (minute: number): string => new Date(Date.UTC(2026, 2, 10, 3, minute)).toISOString();
const report = JSON.stringify({
  backup: {
    id: 'i',
    cluster_id: 'aa',
    revision: 7,
    taken_at: at(0),
    stored_bytes: 9,
    proof: { kind: 'compared' },
  },
  oldest_taken_at: at(0),
});

type State = Readonly<Record<string, object>>;
const podOf = (phase: string, command: State, others: Readonly<Record<string, State>> = {}, minute = 0): Pod =>
  ({
    metadata: { creationTimestamp: at(minute) },
    status: {
      phase,
      // The kubelet sorts them by name, so the command is not always the first.
      containerStatuses: Object.entries({ command, ...others })
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([name, state]) => ({ name, state })),
    },
  }) as unknown as Pod;

function jobWith(pods: readonly Pod[], conditions: readonly object[] = []): BackupJob {
  const metadata = { name: 'b', namespace: 'apps', uid: 'u', resourceVersion: '1', creationTimestamp: at(0) };
  const job = { apiVersion: 'batch/v1', kind: 'Job', metadata, status: { conditions } } as unknown as Stored<Job>;
  const run = { apiVersion: 'quorate.dev/v1', kind: 'RaftBackup', metadata } as Stored<RaftBackupObject>;
  return backupRun(run, job, pods).job!;
}

const proxy = { 'a-proxy': { running: {} } };

test('a backup ends when its command exits, even if a service mesh proxy keeps running', () => {
  const taken = jobWith([podOf('Running', { terminated: { exitCode: 0, message: report } }, proxy)]);
  assert.deepEqual([taken.outcome, taken.report?.backup.revision, taken.isActive], ['Complete', 7, true]);
  const message = 'quorate: no such bucket\n';
  const failed = jobWith([podOf('Running', { terminated: { exitCode: 1, message } }, proxy)]);
  assert.deepEqual([failed.outcome, failed.terminationMessage, failed.isActive], ['Failed', 'no such bucket', true]);
});

test('without a sidecar a failed attempt is retried, and a later success completes the Job', () => {
  const failed = podOf('Failed', { terminated: { exitCode: 1, message: 'quorate: no such bucket' } });
  assert.equal(jobWith([failed]).outcome, null);
  const taken = podOf('Succeeded', { terminated: { exitCode: 0, message: report } }, {}, 1);
  assert.deepEqual([jobWith([failed, taken]).outcome, jobWith([failed, taken]).isActive], ['Complete', false]);
});

test('a replacement for a pod on a dead node does not inherit its started state', () => {
  const lost = podOf('Running', { running: {} });
  const job = jobWith([lost, podOf('Pending', { waiting: { reason: 'ContainerCreating' } }, {}, 6)]);
  assert.deepEqual([job.hasStarted, job.startingSinceMs], [false, Date.parse(at(6))]);
});

test('the reason for a failed Job is reported as readable text', () => {
  const failedAs = (reason: string) => jobWith([], [{ type: 'Failed', status: 'True', reason }]).givenUpFor;
  assert.match(failedAs('DeadlineExceeded') ?? '', /did not finish within a day/);
  assert.match(failedAs('BackoffLimitExceeded') ?? '', /every attempt failed/);
});
