import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fullReference, isRepository } from './image-reference.ts';

test('a name without a registry refers to Docker Hub, as on Kubernetes nodes', () => {
  assert.equal(fullReference('quorate', '1.2.3'), 'docker.io/library/quorate:1.2.3');
  assert.equal(fullReference('team/quorate', '1.2.3'), 'docker.io/team/quorate:1.2.3');
  for (const own of ['localhost/quorate', 'registry.example/quorate', 'registry:5000/team/quorate']) {
    assert.equal(fullReference(own, '1.2.3'), `${own}:1.2.3`);
  }
});

test('invalid repository names are rejected', () => {
  for (const name of ['quorate', 'registry.example:5000/team/quorate', 'a/b-c__d.e'])
    assert.ok(isRepository(name), name);
  for (const name of [
    '',
    'Quorate',
    'quorate:1.2.3',
    'quorate@sha256:00',
    'https://registry.example/quorate',
    'a//b',
  ]) {
    assert.ok(!isRepository(name), name);
  }
});
