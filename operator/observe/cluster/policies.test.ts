import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../../api/spec.ts';
import { trimNetworkPolicy } from '../../cache/trim-objects.ts';
import { clusterOf } from '../../resources/testing/specs.ts';
import { blocksNamespace, viewPolicies } from './policies.ts';

const OURS = { 'quorate.dev/cluster': 'db' };
const NAME = 'kubernetes.io/metadata.name';

/** A policy as the operator's cache holds it. */
const policyOf = (spec: object, name = 'theirs', labels = {}) =>
  trimNetworkPolicy({ metadata: { name, labels }, spec } as never);
const voterOf = (labels: object) => ({ metadata: { labels: { ...OURS, 'quorate.dev/set': 'voters', ...labels } } });
const select = (matchLabels: object) => ({ podSelector: { matchLabels }, policyTypes: ['Ingress'] });
const inNamespace = (matchLabels: object) => ({ namespaceSelector: { matchLabels } });

function findOther(policy: object, spec: RaftClusterSpecInput = {}, pods: readonly object[] = []) {
  return viewPolicies(clusterOf(spec), [policyOf(policy)], pods as never).others[0];
}

test("another policy counts if it restricts the members' ingress, also before their pods exist", () => {
  const pods = [voterOf({ team: 'a', injected: 'yes', first: 'yes' }), voterOf({ team: 'a', injected: 'yes' })];
  const notOurs = { key: 'quorate.dev/cluster', operator: 'NotIn', values: ['db'] };
  for (const [policy, selects] of [
    [select({}), ['All', 'All']],
    [select({ team: 'a' }), ['All', 'All']],
    [select({ 'quorate.dev/role': 'learner' }), ['None', 'All']],
    [select({ injected: 'yes' }), ['All', 'None']],
    [select({ first: 'yes' }), ['Some', 'None']],
    [select({ 'quorate.dev/cluster': 'other' }), undefined],
    [{ podSelector: { matchLabels: { team: 'a' }, matchExpressions: [notOurs] } }, undefined],
    [{ podSelector: {}, policyTypes: ['Egress'] }, undefined],
  ] as const) {
    const other = findOther(policy, { podTemplate: { labels: { team: 'a' } } }, pods);
    assert.deepEqual(other && Object.values(other.selects), selects, JSON.stringify(policy));
  }
});

test('a policy that isolates only the backup pods counts, but admits no client to a member', () => {
  const policy = { ...select({ 'app.kubernetes.io/name': 'quorate-backup' }), ingress: [{}] };
  assert.equal(findOther(policy), undefined);
  const backup = { destination: { volume: { claimName: 'backups' } }, schedule: '0 3 * * *' };
  assert.equal(findOther(policy, { backup })?.admits, 'None');
});

test("the operator's own policies are told from a user's by their label", () => {
  const viewOf = (labels: object) => {
    const names = ['db', 'db-default-access', 'db-log-archiver', 'db-own-traffic-0123abcd'];
    const policies = names.map((name) => policyOf({}, name, labels));
    const { hasDefault, hasDeclared, others } = viewPolicies(clusterOf({}), policies, []);
    return [hasDefault, hasDeclared, others.length];
  };
  assert.deepEqual(viewOf(OURS), [true, true, 0]);
  assert.deepEqual(viewOf({}), [false, false, 4]);
});

test('the rules that lead to the client port determine whom a policy admits', () => {
  for (const [rule, admits] of [
    [{ ports: [{ port: 2381 }, { port: 'health' }, { port: 2379, protocol: 'UDP' }] }, 'None'],
    [{}, 'Everyone'],
    [{ ports: [{ port: 'client' }] }, 'Everyone'],
    [{ ports: [{ port: 2000, endPort: 3000 }] }, 'Everyone'],
    [{ ports: [{ protocol: 'TCP' }] }, 'Everyone'],
    [{ from: [{ namespaceSelector: {} }] }, 'Everyone'],
    [{ from: [{ ipBlock: { cidr: '0.0.0.0/0' } }] }, 'Everyone'],
    [{ from: [{ podSelector: {} }, inNamespace({ [NAME]: 'apps' })] }, 'SameNamespace'],
    [{ from: [{ podSelector: {} }, inNamespace({ [NAME]: 'shop' })] }, 'Outsiders'],
    [{ from: [inNamespace({ team: 'a' })] }, 'Outsiders'],
    [{ from: [{ namespaceSelector: {}, podSelector: { matchLabels: { app: 'web' } } }] }, 'Outsiders'],
    [{ from: [{ ipBlock: { cidr: '10.0.0.0/8' } }] }, 'Outsiders'],
    [{ ports: [{ port: 15_008 }] }, 'Outsiders'],
  ] as const)
    assert.equal(findOther({ ingress: [rule] })?.admits, admits, JSON.stringify(rule));
});

test("a namespace is blocked only if the operator's policy exists, and no policy may admit it", () => {
  const admitting = (...from: object[]) => ({
    ingress: [{ from, ports: [{ port: 2379 }] }, { ports: [{ port: 2381 }] }],
  });
  const declared = (...from: object[]) => policyOf(admitting({ podSelector: {} }, ...from), 'db', OURS);
  const shop = inNamespace({ [NAME]: 'shop' });
  for (const [policies, labels, isBlocked] of [
    [[declared()], {}, true],
    [[declared(inNamespace({ [NAME]: 'other' }))], null, true],
    [[declared(inNamespace({ team: 'a' }))], { team: 'b' }, true],
    [[declared(), policyOf({ ...admitting(shop), ...select({ app: 'web' }) })], {}, true],
    [[declared(inNamespace({ team: 'a' }))], { team: 'a' }, false],
    [[declared(inNamespace({ team: 'a' }))], null, false],
    [[declared(shop)], null, false],
    [[declared({ ipBlock: { cidr: '10.0.0.0/8' } })], {}, false],
    [[declared(), policyOf(admitting(shop))], {}, false],
    // A network plugin's own policy kinds may admit what a user's policy does not.
    [[policyOf({})], {}, false],
  ] as const) {
    const found = blocksNamespace(clusterOf({}), policies, [], { name: 'shop', labels });
    assert.equal(found, isBlocked, JSON.stringify([policies, labels]));
  }
});
