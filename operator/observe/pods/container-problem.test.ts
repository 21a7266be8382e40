import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../decide/decide.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { whyUnresponsive } from '../../view/pod-diagnosis.ts';
import { ledInstances, podOf, settledOf } from '../testing/healthy.ts';
import { podView } from './pod-view.ts';

const running = { state: { running: {} }, ready: true, started: true };
const waiting = (reason: string) => ({ state: { waiting: { reason } } });
const crashing = (terminated: object) => ({ ...waiting('CrashLoopBackOff'), lastState: { terminated } });

/** @param init the init containers; the one named `proxy` is a sidecar */
function diagnosis(init: Record<string, object>, containers: Record<string, object>): string {
  const statuses = (of: Record<string, object>) =>
    Object.entries(of).map(([name, status]) => ({ name, image: `${name}:1`, ready: false, ...status }));
  const initContainers = Object.keys(init).map((name) => ({
    name,
    restartPolicy: name === 'proxy' ? 'Always' : undefined,
  }));
  const pod = {
    metadata: { name: 'db-2' },
    spec: { initContainers, containers: [{ name: 'member', image: 'quorate:1' }] },
    status: { phase: 'Running', initContainerStatuses: statuses(init), containerStatuses: statuses(containers) },
  };
  return whyUnresponsive({
    name: 'db-2',
    pod: podView(pod as never, 'NotKnown'),
    volume: null,
    error: null,
    warning: null,
  });
}

test('an init container that hangs or fails is named', () => {
  const member = { member: waiting('PodInitializing') };
  assert.equal(
    diagnosis({ proxy: running, vault: running }, member),
    'init container vault of pod db-2 has not finished',
  );
  assert.equal(
    diagnosis({ vault: waiting('ErrImagePull') }, member),
    'init container vault of pod db-2 cannot pull image vault:1',
  );
  assert.equal(
    diagnosis({ proxy: { ...running, ready: false, started: false } }, member),
    'init container proxy of pod db-2 is not ready',
  );
});

test('a crash is reported with its exit message, in the same words throughout the crash loop', () => {
  const exit = { exitCode: 3, message: 'starting\n2026-01-02T03:04:05Z no such file\n' };
  for (const agent of [crashing(exit), { state: { terminated: exit } }])
    assert.equal(
      diagnosis({}, { member: running, agent }),
      'container agent of pod db-2 exits with code 3: TIME no such file',
    );
  const own = { exitCode: 1, message: "/data holds etcd's data" };
  for (const member of [crashing(own), { state: { terminated: own } }])
    assert.equal(diagnosis({}, { member }), "container member of pod db-2 exits: /data holds etcd's data");
});

test("other containers are not blamed for the member's own failure", () => {
  const init = { setup: { state: { terminated: { exitCode: 0 } } }, proxy: running };
  assert.equal(
    diagnosis(init, { member: waiting('ImagePullBackOff'), agent: crashing({ exitCode: 1 }) }),
    'pod db-2 cannot pull image quorate:1: ImagePullBackOff',
  );
  assert.equal(
    diagnosis(init, { member: { ...running, ready: false }, agent: { ...running, ready: false } }),
    'db-2 is not responding yet',
  );
});

test('the plan names a sidecar that takes a healthy member out of the Service', () => {
  const containerProblem = diagnosis({}, { member: running, agent: { ...running, ready: false } });
  const instances = ledInstances([
    2,
    { pod: podOf(2, { isReady: false, containerProblem: { cause: 'Starting', message: containerProblem } }) },
  ]);
  assert.equal(
    decide(viewOf(settledOf({}, {}, { instances }))).plan.reason,
    'container agent of pod db-2 is not ready',
  );
});
