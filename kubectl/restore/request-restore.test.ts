import assert from 'node:assert/strict';
import { test } from 'node:test';
import { annotations } from '../../operator/api/names.ts';
import { requestDigest } from '../../operator/api/restore-request.ts';
import { KubeError } from '../../operator/kube/errors.ts';
import type { KubeApi } from '../../operator/kube/types.ts';
import { clusterOf } from '../../operator/observe/testing/healthy.ts';
import { requestRestore } from './request-restore.ts';

/** @returns the number of reports, of at most 200, and the annotation that remains */
async function follow(status: object) {
  const cluster = clusterOf();
  let written: Record<string, string | null> = {};
  const api = {
    get: async () => ({ ...cluster, metadata: { ...cluster.metadata, annotations: written }, status }),
    patch: async (_kind: unknown, _name: unknown, patch: { metadata: { annotations: typeof written } }) => {
      written = patch.metadata.annotations;
    },
  } as unknown as KubeApi;
  let reports = 0;
  let problem = '';
  try {
    for await (const _ of requestRestore(api, cluster, 'request', async () => {}, assert.fail))
      if (++reports === 200) break;
  } catch (error) {
    problem = (error as Error).message;
  }
  return { reports, problem, annotation: written[annotations.restore] };
}

test('a request that the operator ignores is withdrawn, so that it cannot act later', async () => {
  const { reports, problem, annotation } = await follow({});
  assert.deepEqual([reports, annotation], [0, null]);
  assert.match(problem, /request was withdrawn.*CRDs/);
});

test('a restore that has started may take any time', async () => {
  const restore = { request: requestDigest('request'), step: 'Verifying' };
  assert.deepEqual(await follow({ restore }), { reports: 200, problem: '', annotation: 'request' });
});

test('an unreachable API server is shown', async () => {
  const get = () => Promise.reject(new KubeError('Unreachable', 'connection refused'));
  const api = { get, patch: async () => {} } as unknown as KubeApi;
  const causes: string[] = [];
  let polls = 0;
  const pause = async () => assert.ok(polls++ === 0, 'interrupted');
  await assert.rejects(
    requestRestore(api, clusterOf(), 'request', pause, (cause) => causes.push(cause)).next(),
    /interrupted/,
  );
  assert.deepEqual(causes, ['connection refused']);
});
