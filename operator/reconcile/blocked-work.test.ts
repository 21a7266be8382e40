import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NameTaken } from '../actions/ownership-proof.ts';
import { adviceOn } from '../actions/refusal.ts';
import type { ResourceWrite } from '../actions/resource-writes.ts';
import { refusalOf } from '../actions/resource-writes.ts';
import { annotations } from '../api/names.ts';
import { KubeError } from '../kube/errors.ts';
import { serviceKind } from '../kube/kinds.ts';
import type { KubeErrorCode } from '../kube/types.ts';
import { ClusterMemory } from './cluster-memory.ts';

function creation(hash = 'h1'): ResourceWrite {
  const metadata = { name: 'db', annotations: { [annotations.appliedHash]: hash } };
  return { verb: 'Create', kind: serviceKind, object: { metadata }, live: null, fields: [] };
}

function refuse(
  refusals: ClusterMemory['refusals'],
  resourceWrite: ResourceWrite,
  nowMs: number,
  errorMessage = 'no',
): string | undefined {
  const refusal = refusalOf(resourceWrite, new KubeError('Forbidden', errorMessage))!;
  return refusals.note(resourceWrite, refusal, nowMs)?.errorMessage;
}

test('refused writes are retried with a backoff of at most one minute', () => {
  const { refusals } = new ClusterMemory(() => 1);
  let nowMs = 0;
  const waits = [1, 2, 3, 4, 5, 6].map(() => {
    refuse(refusals, creation(), nowMs);
    const waitMs = refusals.retryInMs(creation(), nowMs);
    assert.equal(refusals.retryInMs(creation(), nowMs + waitMs - 1), 1);
    nowMs += waitMs;
    assert.equal(refusals.retryInMs(creation(), nowMs), 0);
    return waitMs;
  });
  assert.deepEqual(waits, [5000, 10_000, 20_000, 40_000, 60_000, 60_000]);
});

test('an eviction that fails on a second PodDisruptionBudget is not blamed on the API server', () => {
  const message = 'This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.';
  assert.match(adviceOn(new KubeError('ServerError', message))!, /^Delete your own PodDisruptionBudget/);
});

test('repeated failures update one entry, which keeps the time of the first', () => {
  const { refusals } = new ClusterMemory(() => 1);
  assert.equal(refuse(refusals, creation(), 1000), undefined);
  assert.equal(refuse(refusals, creation(), 15_000, 'not now'), 'no');
  assert.deepEqual(
    refusals.all.map(({ errorMessage, attempts, sinceMs }) => [errorMessage, attempts, sinceMs]),
    [['not now', 2, 1000]],
  );
});

test('a refusal is forgotten once the object is written, obsolete or changed', () => {
  const { refusals } = new ClusterMemory(() => 1);
  refuse(refusals, creation(), 0);
  assert.equal(refusals.keepOnly([creation()]), false);
  assert.equal(refusals.keepOnly([creation('h2')]), true);
  assert.deepEqual(refusals.all, []);
  refuse(refusals, creation(), 0);
  assert.equal(refusals.keepOnly([]), true);
  refuse(refusals, creation(), 0);
  assert.equal(refusals.clear(creation()), true);
  assert.equal(refusals.clear(creation()), false);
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
    refusalOf(creation(), new NameTaken('Service', { name: 'db' }, {}))!.errorMessage,
    /does not belong to this/,
  );
  assert.equal(refusalOf(creation(), new TypeError('a mistake')), null);
});

test('an internal API server error is not blamed on a webhook', () => {
  const adviceOn = (errorMessage: string): string | undefined =>
    refusalOf(creation(), new KubeError('ServerError', `create Service apps/db: ${errorMessage}`))?.advice;
  assert.match(adviceOn('Internal error occurred: failed calling webhook "policy.example": EOF')!, /webhook/);
  assert.doesNotMatch(adviceOn('etcdserver: leader changed')!, /webhook/);
});
