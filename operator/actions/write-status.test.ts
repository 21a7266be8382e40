import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterStatus } from '../api/types.ts';
import { clusterOf } from '../resources/testing/specs.ts';
import { leaseDeadlineOf } from './lease-deadline.ts';
import { MemoryApi } from './testing/memory-api.ts';
import { differs, fieldsNotKept, writeStatus } from './write-status.ts';

const deadline = leaseDeadlineOf({ isLeader: true, validUntilMs: 1000 }, { nowMs: () => 0 });

test('only changed fields are written, to the version that was read, and the next write uses the result', async (t) => {
  const cluster = clusterOf({}, { clusterID: 'c1', leader: 'db-0' });
  const api = new MemoryApi();
  const stored = { metadata: { resourceVersion: '8' }, status: { clusterID: 'c1' } };
  const { mock } = t.mock.method(api, 'patch', async () => stored);
  assert.equal(await writeStatus(cluster, { ...cluster.status }, api, deadline), null);
  const written = await writeStatus(cluster, { clusterID: 'c1', image: 'pruned' }, api, deadline);
  assert.deepEqual(
    mock.calls.map(({ arguments: [, ...request] }) => request),
    [
      [
        { namespace: 'apps', name: 'db' },
        { status: { leader: null, image: 'pruned' } },
        { subresource: 'status', uid: cluster.metadata.uid, resourceVersion: '7', notAfterMs: 1000 },
      ],
    ],
  );
  assert.deepEqual(written, { ...cluster, ...stored, metadata: { ...cluster.metadata, ...stored.metadata } });
});

test('new timestamps alone need no write', () => {
  const statusOf = (time: string, reason = 'Quorum', action = 'Steady'): RaftClusterStatus => ({
    conditions: [
      { type: 'Available', status: 'True', reason, message: '', observedGeneration: 1, lastTransitionTime: time },
    ],
    plan: { action, subject: '', reason: '', blockers: [], since: time },
  });
  assert.equal(differs(statusOf('earlier'), statusOf('later')), false);
  assert.equal(differs(statusOf('earlier'), statusOf('earlier', 'Other')), true);
  assert.equal(differs(statusOf('earlier'), statusOf('earlier', 'Quorum', 'Wait')), true);
});

test('pruned fields are found at any depth, and a removed field is not one', () => {
  const written = {
    kept: 1,
    pruned: 1,
    removed: undefined,
    list: [1],
    nested: { kept: 1, pruned: 1 },
    changed: { a: 1 },
  };
  const stored = { kept: 1, list: [], nested: { kept: 1 }, changed: 1 };
  assert.deepEqual(fieldsNotKept(written, stored), ['status.pruned', 'status.nested.pruned']);
});
