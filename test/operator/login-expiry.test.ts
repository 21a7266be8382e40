/** How long the previous login of a RaftUser stays valid. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NAME } from './simulation/stored-cluster.ts';
import { available, START_MS, UserWorld } from './user-world.ts';

const DAY_MS = 86_400_000;
const SECRET = 'orders-quorate';

/** Deletes the Secret, and returns the login that it held. */
async function rotate(world: UserWorld): Promise<Record<string, string>> {
  const login = world.secret(SECRET);
  world.delete('Secret', SECRET);
  await world.settle();
  return login;
}

async function createUser(world: UserWorld): Promise<UserWorld> {
  world.createUser('orders');
  await world.settle();
  return world;
}

async function assertEndsInADay(world: UserWorld, login: Record<string, string>): Promise<void> {
  const end = new Date(START_MS + world.nowMs + DAY_MS).toISOString();
  assert.ok(world.readiness('orders')!.message.endsWith(`The previous login stays valid until ${end}.`));
  world.nowMs += DAY_MS - 1000;
  world.restartOperator();
  assert.equal(await world.settle(), 1000);
  assert.ok(world.admits('orders', login));
  world.nowMs += 1000;
  await world.settle();
  assert.deepEqual([world.admits('orders', login), world.admits('orders')], [false, true]);
  assert.doesNotMatch(JSON.stringify(world.get('RaftUser', 'orders')), /previous/);
}

test('the previous login ends a day after the rotation, after a crash at any write', async () => {
  for (let atWrite = 1; atWrite <= 20; atWrite++) {
    const world = await createUser(new UserWorld({ kind: 'Kill', atWrite }));
    await assertEndsInADay(world, await rotate(world));
  }
});

test('each rotation starts a new day, and so does an upgrade from an operator that recorded no time', async () => {
  const world = await createUser(new UserWorld());
  await rotate(world);
  world.nowMs += DAY_MS / 2;
  await assertEndsInADay(world, await rotate(world));
  const login = await rotate(world);
  world.patch('RaftUser', 'orders', { status: { previousLogin: null } });
  world.nowMs += 9 * DAY_MS;
  await world.settle();
  await assertEndsInADay(world, login);
});

test('a pause delays the day until there is a new Secret, but does not extend it', async () => {
  const world = await createUser(new UserWorld());
  const setPaused = async (paused: boolean): Promise<void> => {
    world.patch('RaftCluster', NAME, { spec: { paused } });
    await world.settle();
  };
  await setPaused(true);
  const login = await rotate(world);
  world.nowMs += 2 * DAY_MS;
  await setPaused(false);
  assert.ok(world.admits('orders', login));
  world.nowMs += DAY_MS;
  await setPaused(true);
  assert.ok(!world.admits('orders', login));
});

test('a login inherited at a switchover stays until the next rotation, after a crash at any write', async () => {
  const source = await createUser(new UserWorld());
  const inherited = source.secret(SECRET);
  for (let atWrite = 1; atWrite <= 12; atWrite++) {
    const follow = { clusterID: 'aa', state: 'Following' };
    const world = new UserWorld({ kind: 'Kill', atWrite }, {}, { ...available, follow });
    Object.assign(world.members, { users: new Map(source.members.users), roles: new Map(source.members.roles) });
    await createUser(world);
    world.patch('RaftCluster', NAME, { status: { follow: { state: 'TakenOver' } } });
    await world.settle();
    // An operator of an earlier release may have seen the switchover.
    if (atWrite === 12) world.patch('RaftUser', 'orders', { status: { previousLogin: null } });
    for (let day = 0; day < 2; day++) {
      world.nowMs += DAY_MS;
      await world.settle();
    }
    assert.ok(world.admits('orders', inherited));
    assert.match(world.readiness('orders')!.message, /valid until the next rotation/);
    const login = await rotate(world);
    assert.ok(!world.admits('orders', inherited));
    await assertEndsInADay(world, login);
  }
});
