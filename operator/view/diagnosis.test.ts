import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ledInstances, podOf, settledOf, startMs, volumeOf } from '../observe/testing/healthy.ts';
import type { ObservedInstance, PodView } from '../observe/types.ts';
import type { Cause } from './causes.ts';
import { viewOf } from './cluster-view.ts';
import { diagnose } from './diagnosis.ts';

function findCause(pod: Partial<PodView>, instance: Partial<ObservedInstance> = {}): Cause {
  const instances = ledInstances([2, { pod: podOf(2, { isReady: false, ...pod }), report: null, ...instance }]);
  const view = viewOf(settledOf({}, {}, { instances }));
  return diagnose(view, view.instances[2]!).cause;
}

const unreadNode = podOf(2).node!;
const lostNode = { ...unreadNode, isReady: false };

test('a terminating pod protects its data only on a node that is known to be ready, and while its claim stays', () => {
  const held = { deletionDueMs: startMs, node: { ...unreadNode, readySinceMs: 0 } };
  assert.equal(findCause(held), 'Terminating');
  assert.equal(findCause(held, { volume: volumeOf(2, { isTerminating: true }) }), 'StopUnconfirmed');
  assert.equal(findCause({ ...held, node: unreadNode }), 'StopUnconfirmed');
  assert.equal(findCause({ ...held, node: lostNode }), 'NodeLost');
  assert.equal(findCause({ ...held, node: unreadNode, phase: 'Pending' }), 'Terminating', 'it never used its disk');
});

test('a symptom that protects the data precedes one that blames the disk', () => {
  const warning = { cause: 'DiskMount', message: '', sinceMs: 0, lastMs: startMs } as const;
  const opening = { kind: 'Unreachable', error: '', isOpening: true } as const;
  const cases: readonly (readonly [Partial<PodView>, Partial<ObservedInstance>, alone: Cause, afterOomKill: Cause])[] =
    [
      [{ waitingReason: 'CrashLoopBackOff' }, {}, 'Crashing', 'ContainerError'],
      [{ phase: 'Pending' }, { warning }, 'DiskFailing', 'PodWaiting'],
      [{}, { report: opening }, 'Opening', 'OpeningImpeded'],
      [{}, {}, 'Unresponsive', 'UnresponsiveImpeded'],
    ];
  for (const [pod, instance, alone, afterOomKill] of cases) {
    assert.equal(findCause(pod, instance), alone);
    assert.equal(findCause({ ...pod, oomKilledMs: startMs }, instance), afterOomKill);
  }
});

test('a mount error does not count against a local disk on another node', () => {
  const warning = { cause: 'DiskMount', message: '', sinceMs: 0, lastMs: startMs } as const;
  const volume = volumeOf(2, { disk: { kind: 'InNode', node: 'n9', isNodeGone: false, isPodElsewhere: true } });
  assert.equal(findCause({ phase: 'Pending' }, { warning, volume }), 'PodMisplaced');
  assert.equal(findCause({ phase: 'Pending', deletionDueMs: startMs }, { warning, volume }), 'Terminating');
});

test('a TLS handshake shows that a member outlives the readiness of its node', () => {
  const report = { kind: 'Unreachable', error: '', tlsFailure: 'Certificate' } as const;
  assert.equal(findCause({ node: lostNode }, { report }), 'NodeDisconnected');
});
