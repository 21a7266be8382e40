import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeError } from '../../kube/errors.ts';
import type { KubeApi, Scope } from '../../kube/types.ts';
import { type Warned, Warnings } from './warning-events.ts';

const nowMs = Date.parse('2026-01-02T12:00:00Z');
const minutesAgo = (minutes: number): string => new Date(nowMs - minutes * 60_000).toISOString();

function reading(respond: () => readonly object[]) {
  const asked: Scope[] = [];
  const clock = { ms: nowMs };
  const list = async (_: unknown, scope: Scope) => {
    asked.push(scope);
    return { items: respond(), resourceVersion: '1' };
  };
  const reader = new Warnings({ list } as unknown as Pick<KubeApi, 'list'>, { wallMs: () => clock.ms });
  const warnings = { of: async (object: Warned) => (await reader.of(object)).map(({ message }) => message) };
  return { asked, warnings, clock };
}

const event = (note: string, first: number, last: number) => ({
  metadata: { creationTimestamp: minutesAgo(first) },
  note,
  deprecatedLastTimestamp: minutesAgo(last),
});
const pod = { namespace: 'apps', by: { uid: 'u' } } as const;

test('the oldest current warning comes first, which keeps the status stable', async () => {
  const { warnings, asked, clock } = reading(() => [
    event('secret "b" not found', 5, 0),
    event('secret "a" not found', 6, 1),
    event('long over', 60, 30),
    { ...event('pod has unbound immediate PersistentVolumeClaims', 7, 7), reason: 'FailedScheduling' },
  ]);
  assert.deepEqual(await warnings.of(pod), ['secret "a" not found', 'secret "b" not found']);
  assert.deepEqual(asked, [{ namespace: 'apps', fieldSelector: 'regarding.uid=u' }]);
  await warnings.of(pod);
  assert.equal(asked.length, 1, 'passes come faster than Kubernetes warns');
  clock.ms += 10_000;
  await warnings.of(pod);
  assert.equal(asked.length, 2);
});

test('an operator that may not read events continues without warnings', async () => {
  const { warnings } = reading(() => {
    throw new KubeError('Forbidden', 'events are forbidden');
  });
  assert.deepEqual(await warnings.of(pod), []);
});

test('a warning keeps the name of its volume, although that contains a UID', async () => {
  const note = 'MountVolume.SetUp failed for volume "pvc-0b0e7a52-1234-4c6e-9d1f-5a7c3e2b8f10"';
  assert.deepEqual(await reading(() => [event(note, 1, 0)]).warnings.of(pod), [note]);
});

test('a volume warning ends once the kubelet has reached a later step, unless it recurs', async () => {
  const pulling = { ...event('Pulling image', 6, 6), type: 'Normal', reason: 'Pulling' };
  const sandbox = { ...event('no IP addresses', 6, 0), reason: 'FailedCreatePodSandBox' };
  const scheduled = { ...event('Assigned', 6, 6), type: 'Normal', reason: 'Scheduled' };
  for (const reason of ['FailedMount', 'FailedAttachVolume']) {
    const current = (lastMinutesAgo: number, other: object) =>
      reading(() => [{ ...event('disk', 8, lastMinutesAgo), reason }, other]).warnings.of(pod);
    assert.deepEqual(await current(7, pulling), []);
    assert.deepEqual(await current(7, sandbox), ['no IP addresses']);
    assert.deepEqual(await current(7, scheduled), ['disk']);
    assert.deepEqual(await current(1, pulling), ['disk']);
  }
});
