import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NameTaken } from '../actions/children.ts';
import { adviceOn, refusalOf } from '../actions/refusal.ts';
import type { ResourceWrite } from '../actions/resource-writes.ts';
import { annotations } from '../api/names.ts';
import { KubeError } from '../kube/errors.ts';
import { serviceKind } from '../kube/kinds.ts';
import type { KubeErrorCode } from '../kube/types.ts';
import { Refusals } from './refusals.ts';

function creation(hash = 'h1'): ResourceWrite {
  const metadata = { name: 'db', annotations: { [annotations.appliedHash]: hash } };
  return { verb: 'Create', kind: serviceKind, object: { metadata }, live: null, fields: [] };
}

function refuse(refusals: Refusals, resourceWrite: ResourceWrite, nowMs: number, words = 'no'): boolean {
  return refusals.note(resourceWrite, refusalOf(resourceWrite, new KubeError('Forbidden', words))!, nowMs);
}

test('refused writes are retried with a backoff of at most one minute', () => {
  const refusals = new Refusals(() => 1);
  let nowMs = 0;
  const waits = [1, 2, 3, 4, 5, 6].map(() => {
    refuse(refusals, creation(), nowMs);
    const waitMs = refusals.dueInMs(nowMs)!;
    assert.equal(refusals.isHeldBack(creation(), nowMs + waitMs - 1), true);
    nowMs += waitMs;
    assert.equal(refusals.isHeldBack(creation(), nowMs), false);
    return waitMs;
  });
  assert.deepEqual(waits, [5000, 10_000, 20_000, 40_000, 60_000, 60_000]);
});

test('an eviction that fails on a second PodDisruptionBudget is not blamed on the API server', () => {
  const message = 'This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.';
  assert.match(adviceOn(new KubeError('ServerError', message))!, /^Delete your own PodDisruptionBudget/);
});

test('only a changed refusal message requires a new decision', () => {
  const refusals = new Refusals(() => 1);
  assert.equal(refuse(refusals, creation(), 0), true);
  assert.equal(refuse(refusals, creation(), 5000), false);
  assert.equal(refuse(refusals, creation(), 15_000, 'not now'), true);
  assert.deepEqual(
    refusals.all.map(({ kind, name, task, words }) => `${task} ${kind} ${name}: ${words}`),
    ['create Service db: not now'],
  );
});

test('a refusal is forgotten once the object is written, obsolete or changed', () => {
  const refusals = new Refusals(() => 1);
  refuse(refusals, creation(), 0);
  assert.equal(refusals.keepOnly([creation()]), false);
  assert.equal(refusals.keepOnly([creation('h2')]), true);
  assert.equal(refusals.dueInMs(0), null);
  refuse(refusals, creation(), 0);
  assert.equal(refusals.keepOnly([]), true);
  refuse(refusals, creation(), 0);
  assert.equal(refusals.written(creation()), true);
  assert.equal(refusals.written(creation()), false);
});

test('an error that is not specific to the object ends the reconciliation', () => {
  const isRefusal = (code: KubeErrorCode) => refusalOf(creation(), new KubeError(code, 'x')) !== null;
  const ofOne: KubeErrorCode[] = [
    'Forbidden',
    'Unauthorized',
    'Invalid',
    'BadRequest',
    'KindNotServed',
    'ServerError',
    'Timeout',
  ];
  assert.ok(ofOne.every(isRefusal));
  const ofAll: KubeErrorCode[] = ['Conflict', 'NotFound', 'TooLate', 'Unreachable', 'TooManyRequests'];
  assert.ok(!ofAll.some(isRefusal));
  assert.match(
    refusalOf(creation(), new NameTaken('Service db exists but does not belong to this RaftCluster'))!.words,
    /does not belong to this/,
  );
  assert.equal(refusalOf(creation(), new TypeError('a mistake')), null);
});

test('an internal API server error is not blamed on a webhook', () => {
  const adviceOn = (words: string): string | undefined =>
    refusalOf(creation(), new KubeError('ServerError', `create Service apps/db: ${words}`))?.advice;
  assert.match(adviceOn('Internal error occurred: failed calling webhook "policy.example": EOF')!, /webhook/);
  assert.doesNotMatch(adviceOn('etcdserver: leader changed')!, /webhook/);
});
