/** The operator's NetworkPolicies beside policies that the operator did not create. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ownLabels } from '../../operator/api/names.ts';
import type { NetworkPolicy } from '../../operator/kube/kinds.ts';
import { type Caller, passes } from '../../operator/resources/testing/network.ts';
import { OperatorWorld } from './operator-world.ts';
import { NAME, NAMESPACE } from './simulation/stored-cluster.ts';

const DEFAULT = `${NAME}-default-access`;
const OWN = `${NAME}-own-traffic`;
const denyAll = { spec: { podSelector: {}, policyTypes: ['Ingress'] } };

async function settlePolicies(world: OperatorWorld): Promise<readonly string[]> {
  await world.settle();
  return world.store.list('NetworkPolicy').map(({ metadata }) => metadata.name.replace(/-[0-9a-f]{8}$/, ''));
}

test("the default policy gives way to a user's, which the operator never deletes", async () => {
  const world = new OperatorWorld({});
  assert.deepEqual(await settlePolicies(world), [DEFAULT]);
  const { ownerReferences } = world.get('NetworkPolicy', DEFAULT)!.metadata;
  world.create('NetworkPolicy', 'deny-all', denyAll, { ownerReferences });
  assert.deepEqual(await settlePolicies(world), ['deny-all', OWN]);
  world.store.delete('NetworkPolicy', NAMESPACE, 'deny-all');
  assert.deepEqual(await settlePolicies(world), [DEFAULT]);
});

test('policies that were restored without their owner are deleted when they are not needed', async () => {
  const world = new OperatorWorld({ authentication: 'Disabled' });
  for (const name of [DEFAULT, `${OWN}-0123abcd`])
    world.create('NetworkPolicy', name, denyAll, { labels: { 'quorate.dev/cluster': NAME } });
  assert.deepEqual(await settlePolicies(world), []);
});

test("a user's policy with the default policy's name stays", async () => {
  const world = new OperatorWorld({ authentication: 'Disabled' });
  world.create('NetworkPolicy', DEFAULT, denyAll);
  assert.deepEqual(await settlePolicies(world), [DEFAULT, OWN]);
});

const member = (more = {}) => ({
  namespace: NAMESPACE,
  labels: { ...ownLabels(NAME), 'quorate.dev/set': 'voters', ...more },
});
const application = { namespace: NAMESPACE, labels: { app: 'web' } };

async function settleNetwork(world: OperatorWorld) {
  await world.settle();
  const policies = world.store.list('NetworkPolicy') as readonly NetworkPolicy[];
  return (from: Caller, port: number, to = member()): boolean => passes(policies, from, to, port);
}

test('a policy that admits only Prometheus cuts off neither the peers nor the operator, and admits no client', async () => {
  const operator = { namespace: 'system', labels: { 'app.kubernetes.io/component': 'operator' } };
  for (const spec of [{}, { authentication: 'Enabled' }, { authentication: 'Disabled' }] as const) {
    const world = new OperatorWorld(spec);
    world.create('NetworkPolicy', 'scrape', { spec: { ...denyAll.spec, ingress: [{ ports: [{ port: 2381 }] }] } });
    const admits = await settleNetwork(world);
    assert.deepEqual([admits(member(), 2380), admits(operator, 2379), admits(application, 2379)], [true, true, false]);
  }
});

test("a member that the user's policy does not select keeps its clients", async () => {
  const world = new OperatorWorld({ authentication: 'Enabled' });
  const first = { 'statefulset.kubernetes.io/pod-name': `${NAME}-0` };
  world.create('Pod', `${NAME}-0`, { spec: { containers: [] } }, member(first));
  world.create('NetworkPolicy', 'quarantine', { spec: { ...denyAll.spec, podSelector: { matchLabels: first } } });
  const admits = await settleNetwork(world);
  assert.deepEqual(
    [admits(member(), 2380, member(first)), admits(application, 2379, member(first)), admits(application, 2379)],
    [true, false, true],
  );
});

test('AccessRestricted is not True beside a policy that admits everyone', async () => {
  const world = new OperatorWorld({ networkPolicy: { clientsFrom: [] } });
  world.create('NetworkPolicy', 'allow-all', { spec: { ...denyAll.spec, ingress: [{}] } });
  await world.settle();
  assert.notEqual(world.cluster.status().conditions!.find(({ type }) => type === 'AccessRestricted')!.status, 'True');
});
