import { test } from 'node:test';
import type { TemplateTest } from '../../observe/types.ts';
import { rollingUpdate } from './rolling-update.ts';
import { ago, check, pod, type Situation, withQuorum } from './testing/situation.ts';

const rule = withQuorum(rollingUpdate);
const testing = 'TestingTemplate: Testing the new pod template in a Job, because a restart interrupts the service';
const trying = (name: string) => `TrialStarted: Trying the new pod template on ${name}`;

test('a Job tests the template before the first of at most two voters, and before each if it needs a larger node', () => {
  const updated = { pod: pod(0, 'now', 60) };
  check(rule, { voters: 2, observed: { templateTest: { kind: 'NoPod' } } }, [
    [{}, testing],
    [{ voters: 3 }, trying('db-2')],
    [{ instances: [updated] }, trying('db-1')],
    [{ instances: [updated], set: { hasRaisedRequest: true } }, testing],
    [{ reader: {} }, trying('db-read-0')],
    [{ reader: updated }, testing],
  ]);
});

test('the rollout skips a test that cannot run, but not one that runs or fails', () => {
  const waiting =
    'the rollout is waiting for the Job that tests the new pod template (if this persists, check its pod and spec.scheduling.schedulerName)';
  const after = (seconds: number, templateTest: TemplateTest, refusedKind?: string): Situation => {
    const refusal = { name: 'db-test', task: 'create', errorMessage: 'denied', advice: '' } as const;
    const refused = refusedKind === undefined ? [] : [{ ...refusal, kind: refusedKind }];
    return { rollout: { testingSince: ago(seconds) }, observed: { templateTest, refused } };
  };
  check(rule, { voters: 1 }, [
    [after(1, { kind: 'NoPod' }, 'Job'), trying('db-0')],
    [after(1, { kind: 'NoPod' }, 'PodMonitor'), waiting],
    [after(29, { kind: 'NoCapacity' }), waiting],
    [after(30, { kind: 'NoCapacity' }), trying('db-0')],
    [after(119, { kind: 'NoPod' }), waiting],
    [after(120, { kind: 'NoPod' }), trying('db-0')],
    [after(119, { kind: 'StandInRunning' }), waiting],
    [after(120, { kind: 'StandInRunning' }), trying('db-0')],
    [after(9000, { kind: 'Running' }), waiting],
    [
      after(9000, { kind: 'Failing', reason: 'ErrImagePull', message: 'no such image' }),
      'the pod template has failed its test (no such image): fix the cause, or revert the spec',
    ],
  ]);
});
