import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commandContainer } from '../../api/names.ts';
import type { KubeApi } from '../../kube/types.ts';
import { settledOf } from '../testing/healthy.ts';
import { readFollowerExit } from './follower-exit.ts';

function podOf(kind: string, states: object, phase = 'Running') {
  const ownerReferences = [{ kind, controller: true }];
  const containerStatuses = [{ name: commandContainer, ...states }];
  return { metadata: { ownerReferences }, status: { phase, containerStatuses } };
}

test("the follower's exit is read after its restart too, and is not confused with that of a Job or an evicted pod", async () => {
  const items = [
    podOf('Job', { state: { terminated: { exitCode: 1, finishedAt: '2027-01-02T00:00:00Z' } } }),
    podOf('ReplicaSet', { state: { terminated: { exitCode: 0, finishedAt: '2027-01-03T00:00:00Z' } } }, 'Failed'),
    podOf('ReplicaSet', {
      state: { running: {} },
      lastState: { terminated: { exitCode: 0, finishedAt: '2027-01-01T00:00:00Z' } },
    }),
  ];
  const api = { list: async () => ({ items }) } as unknown as KubeApi;
  const read = (awaitsFence: boolean) =>
    readFollowerExit(settledOf({}, { follow: { clusterID: 'ff', state: 'TakenOver', awaitsFence } }).cluster, api);
  assert.deepEqual(await read(true), { atMs: Date.parse('2027-01-01T00:00:00Z'), hasSucceeded: true });
  assert.equal(await read(false), undefined);
});
