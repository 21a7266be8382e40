import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ChildWrite, childWrites } from '../actions/children.ts';
import { statefulSetKind } from '../kube/kinds.ts';
import type { KubeObject, Stored } from '../kube/types.ts';
import { WebhookMutations } from './webhook-mutations.ts';

const metadata = { name: 'db', namespace: 'apps' };

function write(live: Stored<KubeObject> | null, image = 'a'): ChildWrite | undefined {
  const container = { name: 'member', image, resources: { requests: { cpu: '100m' } } };
  const object = { metadata, spec: { template: { spec: { containers: [container] } } } } as KubeObject;
  return childWrites([{ kind: statefulSetKind, object }], [], () => live)[0];
}

/** The object as the API server stores it, with container defaults and a webhook's mutation. */
function stored({ object }: ChildWrite, mutation: object): Stored<KubeObject> {
  const [container] = (object as unknown as { spec: { template: { spec: { containers: object[] } } } }).spec.template
    .spec.containers;
  const containers = [{ ...container, terminationMessagePath: '/dev/termination-log', ...mutation }];
  const kept = { ...object, spec: { replicas: 3, template: { spec: { containers } } } };
  return { ...kept, metadata: { ...object.metadata, uid: 'u', resourceVersion: '1' } } as Stored<KubeObject>;
}

const autopilot = { resources: { requests: { cpu: '250m' } } };

test('a webhook mutation is reported once and accepted until the object changes in another way', () => {
  const mutations = new WebhookMutations();
  const creation = write(null)!;
  const live = stored(creation, autopilot);
  assert.equal(mutations.note({ write: creation, stored: live }), true);
  assert.equal(mutations.isKnown(write(live)!), true);
  const tampered = stored(creation, { ...autopilot, image: 'b' });
  assert.equal(mutations.isKnown(write(tampered)!), false);
  assert.equal(mutations.note({ write: write(tampered)!, stored: live }), false, 'it was told before');
});

test('a new desired state is written regardless of earlier mutations', () => {
  const mutations = new WebhookMutations();
  const creation = write(null)!;
  const live = stored(creation, autopilot);
  mutations.note({ write: creation, stored: live });
  assert.equal(mutations.isKnown(write(live, 'c')!), false);
});

test('an object that is stored unchanged is not reported', () => {
  const creation = write(null)!;
  assert.equal(new WebhookMutations().note({ write: creation, stored: stored(creation, {}) }), false);
});
