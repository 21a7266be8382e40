/** test/operator/simulation/replace.test.ts checks the preconditions and the budget against a simulated API server. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeError } from '../../operator/kube/errors.ts';
import type { Requests } from '../../operator/kube/requests.ts';
import type { Kubernetes } from '../access/kubernetes.ts';
import { send } from './writes.ts';

const unused = { transferLeader: () => assert.fail('leadership was transferred') };

test("a claim's deletion follows one dry-run eviction of the observed pod", async () => {
  const calls: unknown[] = [];
  const json: Requests['json'] = async ({ path, body }, _, isFinal) => {
    const isRetried = isFinal?.(new KubeError('TooManyRequests', 'budget')) !== true;
    calls.push({ path, isRetried, ...JSON.parse(String(body!.content)).deleteOptions });
  };
  const api = { delete: async () => calls.push('deletion') };
  const kubernetes = { api, requests: { json }, namespace: 'apps' } as unknown as Kubernetes;
  const claim = { name: 'data-db-1', uid: 'claim', resourceVersion: '1' };
  await send(kubernetes, unused, {
    kind: 'DeleteClaim',
    member: 'db-1',
    claim,
    pod: { ...claim, name: 'db-1', uid: 'pod' },
  });
  const path = '/api/v1/namespaces/apps/pods/db-1/eviction?dryRun=All';
  assert.deepEqual(calls, [{ path, isRetried: false, dryRun: ['All'], preconditions: { uid: 'pod' } }, 'deletion']);
});
