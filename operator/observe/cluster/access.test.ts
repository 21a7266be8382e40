import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../../api/spec.ts';
import { clusterOf } from '../../resources/testing/specs.ts';
import { observeAccess } from './access.ts';

type Objects = { users?: readonly object[]; policies?: readonly object[]; pods?: readonly object[] };

function observeWith(spec: RaftClusterSpecInput, { users = [], policies = [], pods = [] }: Objects) {
  return observeAccess(clusterOf(spec), pods as never, {
    raftUsers: async (namespace) => (users as never[]).filter(({ metadata }) => metadata['namespace'] === namespace),
    networkPolicies: async () => policies as never,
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
    const user = { metadata: { name: 'orders', ...metadata }, spec };
    assert.equal((await observeWith({ users }, { users: [user] })).raftUser, found, JSON.stringify(user));
  }
});

test("another policy counts if it restricts the members' ingress, also before their pods exist", async () => {
  const pods = [{ metadata: { labels: { 'quorate.dev/set': 'voters', injected: 'yes' } } }];
  const select = (matchLabels: object) => ({ podSelector: { matchLabels }, policyTypes: ['Ingress'] });
  const notOurs = { key: 'app.kubernetes.io/name', operator: 'NotIn', values: ['quorate'] };
  for (const [spec, Voters, Readers] of [
    [select({}), 'theirs', 'theirs'],
    [select({ team: 'a' }), 'theirs', 'theirs'],
    [select({ 'quorate.dev/role': 'learner' }), null, 'theirs'],
    [select({ injected: 'yes' }), 'theirs', null],
    [select({ 'quorate.dev/cluster': 'other' }), null, null],
    [{ podSelector: { matchLabels: { team: 'a' }, matchExpressions: [notOurs] } }, null, null],
    [{ podSelector: {}, policyTypes: ['Egress'] }, null, null],
  ] as const) {
    const policies = [{ metadata: { name: 'theirs' }, spec }];
    const access = await observeWith({ podTemplate: { labels: { team: 'a' } } }, { policies, pods });
    assert.deepEqual(access.policies?.others, { Voters, Readers }, JSON.stringify(spec));
  }
});

test("the operator's own policies are told from a user's by their label", async () => {
  const viewOf = async (labels: object) => {
    const policies = ['db', 'db-default-access'].map((name) => ({ metadata: { name, labels }, spec: {} }));
    const { hasDefault, hasDeclared, others } = (await observeWith({}, { policies })).policies!;
    return [hasDefault, hasDeclared, others.Voters];
  };
  assert.deepEqual(await viewOf({ 'quorate.dev/cluster': 'db' }), [true, true, null]);
  assert.deepEqual(await viewOf({}), [false, false, 'db']);
});
