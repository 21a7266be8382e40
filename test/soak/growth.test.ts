// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { growingResources, type Resource, type Sample } from './growth.ts';

const steady: Sample = {
  heapMiB: 50,
  buffersMiB: 40,
  openFiles: 60,
  dataFiles: 30,
  watches: 3,
  cpuMicrosecondsPerRequest: 50,
};

function check(resource: Resource, values: readonly number[]): Resource[] {
  return growingResources(values.map((value) => ({ ...steady, [resource]: value })));
}

test('continued growth of any resource is found despite noise', () => {
  for (const resource of Object.keys(steady) as Resource[]) {
    assert.deepEqual(check(resource, [50, 60, 300, 70, 130, 120, 190, 250]), [resource]);
  }
});

test('a warm-up, a single step and spikes are not growth', () => {
  assert.deepEqual(check('heapMiB', [10, 40, 70, 80, 81, 82, 82, 83]), []);
  assert.deepEqual(check('heapMiB', [50, 50, 50, 50, 50, 50, 90, 90]), []);
  assert.deepEqual(check('heapMiB', [50, 50, 50, 100, 50, 150, 50, 200]), []);
});
