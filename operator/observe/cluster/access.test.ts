import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../../api/spec.ts';
import { clusterOf } from '../../resources/testing/specs.ts';
import { observeAccess } from './access.ts';

function observeWith(spec: RaftClusterSpecInput, users: readonly object[]) {
  return observeAccess(clusterOf(spec), [], {
    raftUsers: async (namespace) => (users as never[]).filter(({ metadata }) => metadata['namespace'] === namespace),
    networkPolicies: async () => [],
    service: async () => 'Absent',
  });
}

test('only a RaftUser of this cluster from an allowed namespace counts', async () => {
  const users = { allowedNamespaces: [{ name: 'shop' }] };
  for (const [metadata, spec, found] of [
    [{ namespace: 'apps' }, { clusterName: 'db' }, 'apps/orders'],
    [{ namespace: 'shop' }, { clusterName: 'db', clusterNamespace: 'apps' }, 'shop/orders'],
    [{ namespace: 'intruder' }, { clusterName: 'db', clusterNamespace: 'apps' }, null],
    [{ namespace: 'shop' }, { clusterName: 'db' }, null],
    [{ namespace: 'apps' }, { clusterName: 'other' }, null],
    [{ namespace: 'apps', deletionTimestamp: 'now' }, { clusterName: 'db' }, null],
  ] as const) {
    const status = { conditions: [{ type: 'Ready', reason: 'AuthenticationPending' }] };
    const user = { metadata: { name: 'orders', ...metadata }, spec, status };
    assert.equal((await observeWith({ users }, [user])).raftUser, found, JSON.stringify(user));
  }
});
