// @test {"suite": "core"}

/** The user controller with members that take seconds for each change. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { UserChange } from '../../operator/members/users.ts';
import { NAME } from './simulation/stored-cluster.ts';
import { UserWorld } from './user-world.ts';

const CHANGE_MS = 5000;

/** Provisions 20 RaftUsers beside `orders`, and calls `edit` during the first change. Returns the changes in order. */
async function provisionSlowly(t: TestContext, edit: (world: UserWorld) => void): Promise<readonly UserChange[]> {
  const world = new UserWorld();
  world.createUser('orders');
  await world.settle();
  for (let index = 0; index < 20; index++) world.createUser(`app-${index}`);
  const changes: UserChange[] = [];
  const apply = world.members.change.bind(world.members);
  t.mock.method(world.members, 'change', (change: UserChange) => {
    if (changes.push(change) === 1) edit(world);
    world.updateCaches();
    world.nowMs += CHANGE_MS;
    return apply(change);
  });
  await world.settle();
  return changes;
}

test('a revocation does not wait for the provisioning of other users, which still completes', async (t) => {
  const changes = await provisionSlowly(t, (world) => world.delete('RaftUser', 'orders'));
  const kinds = changes.map(({ kind }) => kind);
  assert.equal(kinds.indexOf('DeleteUser') * CHANGE_MS, 10_000);
  assert.equal(kinds.filter((kind) => kind === 'GiveRole').length, 20);
});

test('a deleted RaftCluster releases its worker', async (t) => {
  const changes = await provisionSlowly(t, (world) => world.delete('RaftCluster', NAME));
  assert.equal(changes.length * CHANGE_MS, 10_000);
});

test('a new RaftUser and status updates do not interrupt a slow reconciliation', async (t) => {
  let secretsAtNextRead: number | undefined;
  await provisionSlowly(t, (world) => {
    world.createUser('late');
    world.patch('RaftCluster', NAME, { status: { leader: 'c-0' } });
    const read = world.members.read.bind(world.members);
    t.mock.method(world.members, 'read', (prefix: string) => {
      secretsAtNextRead ??= world.store.list('Secret').length;
      return read(prefix);
    });
  });
  assert.equal(secretsAtNextRead, 21);
});
