import assert from 'node:assert/strict';
import { test } from 'node:test';
import { trimPod } from '../../cache/trim-objects.ts';
import { decide } from '../../decide/decide.ts';
import type { Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import { podView } from '../../observe/pods/pod-view.ts';
import { ledInstances, peerOf, podOf, reportedStatusOf, settledOf, startMs } from '../../observe/testing/healthy.ts';
import type { Observed } from '../../observe/types.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { statusOf } from '../status-of.ts';

const HOUR_MS = 3_600_000;

function reasonsFor(observed: Observed) {
  const view = viewOf(observed);
  const { conditions = [] } = statusOf(view, decide(view), view.status);
  return ['MemorySufficient', 'Degraded', 'Ready'].map((type) => conditions.find((one) => one.type === type)?.reason);
}

/** The OOM kill as the operator reads it from a pod whose container has restarted since. */
function killedAt(ms: number) {
  const lastState = { terminated: { reason: 'OOMKilled', finishedAt: new Date(ms).toISOString() } };
  const pod = { metadata: { name: 'db-1' }, status: { containerStatuses: [{ name: 'member', lastState }] } };
  return { oomKilledMs: podView(pod as unknown as Stored<Pod>, 'NotKnown').oomKilledMs! };
}

test('a memory limit below 256Mi gets a warning, and the cluster stays ready', () => {
  const withLimit = (memory: string) => reasonsFor(settledOf({ resources: { limits: { memory } } }, {}));
  assert.deepEqual(withLimit('128Mi'), ['LimitTooLow', 'AsExpected', 'Healthy']);
  assert.deepEqual(withLimit('256Mi'), [undefined, 'AsExpected', 'Healthy']);
});

test('a limit that a LimitRange gave the pod gets the warning too', () => {
  const withPodLimit = (memory: string) => {
    const pod = {
      metadata: { name: 'db-1' },
      spec: { containers: [{ name: 'member', resources: { limits: { memory } } }] },
    };
    const memoryLimit = podView(trimPod(pod as unknown as Stored<Pod>), 'NotKnown').memoryLimit!;
    const instances = ledInstances([1, { pod: podOf(1, { memoryLimit }) }]);
    return reasonsFor(settledOf({ resources: { requests: { cpu: '100m' } } }, {}, { instances }))[0];
  };
  assert.equal(withPodLimit('128Mi'), 'LimitTooLow');
  assert.equal(withPodLimit('1Gi'), undefined);
});

test('an OOM kill is reported after the member is back: for an hour in Degraded, and for a day as a warning', () => {
  const instances = ledInstances([1, { pod: podOf(1, killedAt(startMs)) }]);
  const after = (hours: number) => reasonsFor(settledOf({}, {}, { instances, nowMs: startMs + hours * HOUR_MS }));
  assert.deepEqual(after(0.5), ['OOMKilled', 'OOMKilled', 'Healthy']);
  assert.deepEqual(after(23), ['OOMKilled', 'AsExpected', 'Healthy']);
  assert.deepEqual(after(24), [undefined, 'AsExpected', 'Healthy']);
});

test('a member that is OOMKilled again and again keeps its volume, and the plan asks for more memory', () => {
  const nowMs = startMs + HOUR_MS;
  const pod = podOf(1, { ...killedAt(nowMs - 60_000), isReady: false, waitingReason: 'CrashLoopBackOff' });
  const leader = reportedStatusOf(0, { peers: [peerOf(3)], last_index: 9 });
  const instances = ledInstances([0, { report: { kind: 'Responded', status: leader } }], [1, { pod, report: null }]);
  const members = [
    { name: 'db-1', role: 'Follower', ready: false, lostSince: new Date(startMs).toISOString() } as const,
  ];
  const { action, plan } = decide(viewOf(settledOf({}, { members }, { instances, nowMs })));
  assert.equal(action, null);
  assert.match(plan.reason, /OOMKilled.*spec\.resources\.limits\.memory/);
});
