import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeError } from '../kube/errors.ts';
import { childMeta } from '../resources/child-meta.ts';
import { clusterOf } from '../resources/testing/specs.ts';
import { createJob } from './create-job.ts';
import { leaseDeadlineOf } from './lease-deadline.ts';
import { NameTaken } from './ownership-proof.ts';
import { MemoryApi } from './testing/memory-api.ts';

const deadline = leaseDeadlineOf({ isLeader: true, validUntilMs: 1000 }, { nowMs: () => 0 });
const job = { metadata: childMeta(clusterOf(), 'db-test') };

test('a Job is created once, and a Job with only the labels is not adopted', async () => {
  const api = new MemoryApi();
  await createJob(job, api, deadline);
  assert.deepEqual(api.writes, [{ verb: 'create', object: 'Job/db-test', options: { notAfterMs: 1000 }, body: job }]);
  await assert.rejects(createJob(job, api, deadline), { code: 'AlreadyExists' });
  api.put('Job', { metadata: { ...job.metadata, ownerReferences: [] } });
  await assert.rejects(createJob(job, api, deadline), NameTaken);
});

test('a name is not reported as taken if the Job is gone again, or was refused for another reason', async (t) => {
  for (const code of ['AlreadyExists', 'Forbidden'] as const) {
    const api = new MemoryApi();
    if (code === 'Forbidden') api.put('Job', { metadata: { name: 'db-test' } });
    t.mock.method(api, 'create', () => Promise.reject(new KubeError(code, 'not created')));
    await assert.rejects(createJob(job, api, deadline), { code });
  }
});
