/** The default NetworkPolicy beside policies that the operator did not create. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OperatorWorld } from './operator-world.ts';
import { NAME, NAMESPACE } from './simulation/stored-cluster.ts';

const DEFAULT = `${NAME}-default-access`;
const denyAll = { spec: { podSelector: {}, policyTypes: ['Ingress'] } };

async function settlePolicies(world: OperatorWorld): Promise<readonly string[]> {
  await world.settle();
  return world.store.list('NetworkPolicy').map(({ metadata }) => metadata.name);
}

test("the default policy gives way to a user's, which the operator never deletes", async () => {
  const world = new OperatorWorld({});
  assert.deepEqual(await settlePolicies(world), [DEFAULT]);
  const { ownerReferences } = world.get('NetworkPolicy', DEFAULT)!.metadata;
  world.create('NetworkPolicy', 'deny-all', denyAll, { ownerReferences });
  assert.deepEqual(await settlePolicies(world), ['deny-all']);
  world.store.delete('NetworkPolicy', NAMESPACE, 'deny-all');
  assert.deepEqual(await settlePolicies(world), [DEFAULT]);
});

test('Disabled also deletes a default policy that was restored without its owner', async () => {
  const world = new OperatorWorld({ authentication: 'Disabled' });
  world.create('NetworkPolicy', DEFAULT, denyAll, { labels: { 'quorate.dev/cluster': NAME } });
  assert.deepEqual(await settlePolicies(world), []);
});

test("a user's policy with the default policy's name stays", async () => {
  const world = new OperatorWorld({ authentication: 'Disabled' });
  world.create('NetworkPolicy', DEFAULT, denyAll);
  assert.deepEqual(await settlePolicies(world), [DEFAULT]);
});
