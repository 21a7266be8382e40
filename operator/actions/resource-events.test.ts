import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endpointSliceKind, podDisruptionBudgetKind, serviceKind } from '../kube/kinds.ts';
import type { KubeObject, Stored } from '../kube/types.ts';
import type { ChildWrite } from './children.ts';
import {
  expiringCaEvent,
  leaderEvent,
  mutatedEvent,
  refusedWriteEvent,
  stalledEvent,
  writeEvents,
} from './resource-events.ts';
import type { ResourceWrite } from './resource-writes.ts';

const pod = (name: string) => ({ name, uid: 'u', resourceVersion: '1' });
const stored = (name: string) => ({ metadata: { name, uid: 'u', resourceVersion: '1' } }) as Stored<KubeObject>;

function child(
  verb: ChildWrite['verb'],
  kind: ChildWrite['kind'],
  name: string,
  fields: readonly string[] = [],
): ChildWrite {
  return { verb, kind, object: { metadata: { name } }, live: verb === 'Create' ? null : stored(name), fields };
}

/** One entry per kind of write. A missing kind does not compile. */
const writes: { readonly [Verb in ResourceWrite['verb']]: readonly ResourceWrite[] } = {
  Issue: [
    { verb: 'Issue', group: 'token', names: ['db-admin-token'] },
    { verb: 'Issue', group: 'peer', names: ['db-peer-ca', 'db-peer-tls'] },
  ],
  Create: [child('Create', serviceKind, 'db'), child('Create', podDisruptionBudgetKind, 'db')],
  Change: [child('Change', podDisruptionBudgetKind, 'db', ['spec.minAvailable'])],
  PutBack: [child('PutBack', serviceKind, 'db', ['spec.a', 'spec.b', 'spec.c', 'spec.d', 'spec.e'])],
  Delete: [child('Delete', serviceKind, 'db-read')],
  Label: [
    { verb: 'Label', pod: pod('db-0'), role: 'voter' },
    { verb: 'Label', pod: pod('db-1'), role: 'voter' },
    { verb: 'Label', pod: pod('db-2'), role: 'learner' },
    { verb: 'Label', pod: pod('db-3'), role: null },
  ],
  Detach: [{ verb: 'Detach', kind: serviceKind, object: stored('db') }],
  Annotate: [{ verb: 'Annotate', kind: serviceKind, object: stored('db'), patch: { labels: {}, annotations: {} } }],
};

test('each kind of write produces one event, regardless of the number of objects', () => {
  const reported = Object.entries(writes).map(([verb, done]) => {
    const notes = writeEvents(done);
    assert.equal(notes.length, 1, verb);
    assert.match(notes[0]!.reason, /^([A-Z][a-z]+)+$/);
    return `${notes[0]!.type} ${notes[0]!.message}`;
  });
  assert.deepEqual(reported, [
    'Normal Issued Secret db-admin-token, Secret db-peer-ca and Secret db-peer-tls.',
    'Normal Created Service db and PodDisruptionBudget db.',
    'Normal Updated PodDisruptionBudget db (spec.minAvailable).',
    'Warning Reverted external changes to Service db (spec.a, spec.b, spec.c and 2 more).',
    'Normal Deleted Service db-read: no longer needed.',
    'Normal Labeled pods for the PodDisruptionBudget: db-0, db-1 as voters, db-2 as a learner and db-3 as a non-member.',
    'Normal Applied deletion protection to Service db.',
    'Normal Applied commonMetadata to Service db.',
  ]);
});

test('the events of a reconciliation follow the write order, one per kind', () => {
  const reasons = writeEvents(Object.values(writes).flat()).map(({ reason }) => reason);
  assert.deepEqual(reasons, [
    'SecretsIssued',
    'ObjectsCreated',
    'ObjectsChanged',
    'ObjectsPutBack',
    'ObjectsDeleted',
    'PodsLabelled',
    'ObjectsChanged',
    'ObjectsChanged',
  ]);
});

test('the leader EndpointSlice update after an election produces no extra event', () => {
  assert.deepEqual(writeEvents([child('Change', endpointSliceKind, 'db-leader-ipv4', ['endpoints'])]), []);
  assert.deepEqual(leaderEvent('db-1'), { type: 'Normal', reason: 'LeaderChanged', message: 'db-1 is the leader.' });
});

test('the event for a refused write gives the object, the reason and advice', () => {
  const errorMessage = 'admission webhook "limits" denied the request: too many';
  const note = refusedWriteEvent({
    kind: 'PodMonitor',
    name: 'db',
    task: 'create',
    errorMessage,
    advice: 'Find the policy.',
  });
  assert.equal(note.type, 'Warning');
  assert.equal(note.message, `Could not create PodMonitor db: ${errorMessage}. Find the policy.`);
});

test('a stalled cluster gets one event per cause, unless an action already reports it', () => {
  const waiting = (status: 'True' | 'False', reason: string) => {
    const times = { observedGeneration: 1, lastTransitionTime: '2026-01-02T03:04:05Z' };
    return { conditions: [{ type: 'Stalled' as const, status, reason, message: 'Do this.', ...times }] };
  };
  const [well, full] = [waiting('False', 'NotStalled'), waiting('True', 'NoSpace')];
  assert.deepEqual(stalledEvent(well, full), { type: 'Warning', reason: 'NoSpace', message: 'Do this.' });
  assert.equal(stalledEvent({}, well), null);
  assert.equal(stalledEvent({}, { conditions: [{ ...full.conditions[0]!, type: 'Ready' }] }), null);
  assert.equal(stalledEvent(full, full), null);
  assert.equal(stalledEvent(full, waiting('True', 'CannotGrow'))?.reason, 'CannotGrow');
  assert.equal(stalledEvent(well, waiting('True', 'QuorumLost')), null);
});

test('the events for a reused object, a mutated object and an expiring CA name the object', () => {
  for (const [event, reason, names] of [
    [writeEvents([{ verb: 'Reuse', kind: 'Secret', names: ['a', 'b'] }])[0]!, 'ObjectsChanged', /Secret a.*Secret b/],
    [mutatedEvent([child('Create', serviceKind, 'db', ['a', 'b', 'c'])]), 'ObjectsAltered', /Service db \(a, b, c\)/],
    [mutatedEvent([child('Create', serviceKind, 'db')]), 'ObjectsAltered', /Service db\.$/],
    [expiringCaEvent('db', 'db-peer-ca', '2030-01-01'), 'CaExpiring', /db-peer-ca.*2030-01-01/],
  ] as const) {
    assert.equal(event.reason, reason);
    assert.match(event.message, names);
  }
});
