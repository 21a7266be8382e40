/** What administrators and disks do to a cluster on a bad day. Each simulated run ends with one of these incidents. */
import { sleep } from '../actors/calls.ts';
import type { Machine } from '../machine/machine.ts';
import type { Plan } from '../plan.ts';
import type { World } from '../world.ts';
import { REDIAL_MS, Site } from './site.ts';

export const INCIDENTS: Readonly<Record<string, (site: Site) => Promise<void>>> = {
  'old members return after a recovery': oldMembersReturn,
  'a member of a healthy cluster is recovered': needlessRecovery,
  'two members are recovered': twoSurvivors,
  'a wiped member bootstraps alone': wipedMember,
  'a cluster is cloned': clone,
  'a recovered copy takes the address of its original': copyAtOriginalAddress,
  'an unrelated cluster reuses an address': reusedAddress,
  'one disk is rolled back': rollBackOne,
  'all disks are rolled back': rollBackAll,
  'a block is damaged in an idle cluster': damagedBlock,
  'leaders change more often than scrubs are due': frequentElections,
};

/** @param name a key of `INCIDENTS` */
export function runIncident(world: World, plan: Plan, name: string): void {
  world.trace.add(`incident: ${name}`);
  world.count(name);
  let isOver = false;
  INCIDENTS[name]!(new Site(world, plan)).then(
    () => {
      isOver = true;
    },
    (error: Error) => world.fail(`the incident threw: ${error.stack}`),
  );
  while (!isOver && world.failure === null && world.scheduler.step());
  world.check(isOver || world.failure !== null, () => `the incident did not end: ${name}`);
}

async function oldMembersReturn(site: Site): Promise<void> {
  const { random, world } = site;
  const [survivor, ...others] = await site.form(random.pick([3, 3, 5]));
  site.crash(others);
  await site.recover(survivor);
  await site.write([survivor], 'recovered');
  const obstacle = random.pick(['None', 'Partition', 'SurvivorIsDown']);
  if (obstacle === 'Partition') site.isolate(survivor);
  if (obstacle === 'SurvivorIsDown') site.crash([survivor]);
  await site.start(others);
  if (obstacle === 'None') {
    for (const old of others)
      world.check(!(await site.accepts(old, 'fork')), () => `split brain: ${old.name} returned`);
  } else await site.write(others, 'fork');
  site.network.unblockAll();
  await site.start([survivor]);
  await site.expectOnly([survivor], 'recovered');
  await site.expectStoppedWith(random.pick(others), obstacle === 'None' ? 'original' : 'fork');
}

async function needlessRecovery(site: Site): Promise<void> {
  const [survivor, ...others] = await site.form(3);
  site.isolate(survivor);
  await site.write(others, 'later');
  await site.recover(survivor);
  if (site.random.chance(0.5)) site.crash([survivor]);
  site.network.unblockAll();
  await site.start([survivor]);
  await site.expectOnly(others, 'later');
  await site.expectStoppedWith(survivor, 'original');
}

async function twoSurvivors(site: Site): Promise<void> {
  const [first, second] = (await site.form(2)) as [Machine, Machine];
  site.isolate(first);
  await site.recover(first);
  await site.write([first], 'first');
  await site.recover(second);
  if (site.random.chance(0.5)) await site.write([second], 'second');
  site.network.unblockAll();
  await site.expectOnly([first], 'first');
  await site.expectStoppedWith(second, 'original');
}

async function wipedMember(site: Site): Promise<void> {
  const [wiped, ...others] = await site.form(3);
  const isPartitioned = site.random.chance(0.5);
  wiped.kill();
  wiped.wipe();
  if (isPartitioned) site.isolate(wiped);
  await site.bootstrap([wiped]);
  if (isPartitioned) await site.write([wiped], 'fork');
  else site.world.check(!(await site.accepts(wiped, 'fork')), () => `split brain: ${wiped.name} serves an empty store`);
  site.network.unblockAll();
  await site.expectOnly(others, 'original');
  await (isPartitioned ? site.expectStoppedWith(wiped, 'fork') : site.expectParked(wiped, 'ForeignCluster'));
}

async function clone(site: Site): Promise<void> {
  const originals = await site.form(3);
  await sleep(site.world, REDIAL_MS);
  const disruptions = (): number => site.timesLogged('peer_connected') + site.timesLogged('peer_disconnected');
  const before = disruptions();
  const copies = originals.slice(0, site.random.integer(1, 3)).map((original) => copyOf(site, original));
  await site.start(copies);
  await site.expectOnly(originals, 'original');
  await site.recover(copies[0]!);
  await site.write([copies[0]!], 'test');
  await site.expectOnly([...originals, copies[0]!], 'original');
  site.world.check(disruptions() === before, () => 'a copy has disrupted the connections of a healthy cluster');
}

async function copyAtOriginalAddress(site: Site): Promise<void> {
  const [original, ...others] = await site.form(3);
  const copy = copyOf(site, original);
  site.isolate(copy);
  await site.start([copy]);
  await site.recover(copy);
  await site.write([copy], 'test');
  copy.kill();
  original.kill();
  original.disk.restore(copy.disk.image());
  await site.start([original]);
  await site.expectOnly(others, 'original');
  await site.expectStoppedWith(original, 'test');
}

async function reusedAddress(site: Site): Promise<void> {
  const [gone, ...others] = await site.form(3);
  gone.kill();
  const unrelated = site.addMachine(gone.address);
  await site.bootstrap([unrelated]);
  await site.write([unrelated], 'original');
  await site.expectOnly([...others, unrelated], 'original');
}

async function rollBackOne(site: Site): Promise<void> {
  const machines = await site.form(3);
  const [victim, ...others] = machines;
  const image = victim.disk.image();
  await site.write(machines, 'later');
  // An entry that only the victim and one other member hold could be lost, and that member would rightly park.
  const lastIndexes = () => new Set(machines.map(({ member }) => member?.replica?.raft.status().lastIndex));
  await site.until('all members have the same log', () => lastIndexes().size === 1);
  victim.kill();
  victim.disk.restore(image);
  await site.start([victim]);
  // Only a leader that has received the lost acknowledgments can notice. Any other leader sends the entries again.
  const isParked = (): boolean => victim.member?.phase.state === 'Parked';
  await site.until('the member parks or catches up', async () => isParked() || site.accepts(victim, 'probe'));
  await site.expectOnly(isParked() ? others : machines, 'later');
  if (isParked()) await site.expectParked(victim, 'Damaged');
}

async function rollBackAll(site: Site): Promise<void> {
  const machines = await site.form(site.random.pick([1, 3, 3, 3]));
  const images = [];
  for (const machine of machines) {
    images.push(machine.disk.image());
    await site.write(machines, `after ${machine.name}`);
  }
  site.crash(machines);
  for (const [at, machine] of machines.entries()) machine.disk.restore(images[at]!);
  const early = machines.length === 1 || site.random.chance(0.3) ? [] : machines.slice(0, -1);
  await site.start(early);
  await site.write(early, 'fork');
  await site.start(machines.slice(early.length));
  // The member with the newest image may know of commits that a quorum of the others has lost.
  const running = (): Machine[] => machines.filter(({ member }) => member?.phase.state !== 'Parked');
  await sleep(site.world, REDIAL_MS);
  await site.expectOnly(running(), 'original');
  site.world.check(running().length > machines.length / 2, () => 'a rollback of all disks has stopped the cluster');
  for (const { name } of machines) {
    const found = await Promise.all(running().map((machine) => site.has(machine, `after ${name}`)));
    site.world.check(new Set(found).size === 1, () => `the members disagree on the key 'after ${name}'`);
  }
  const newest = machines.at(-1)!;
  if (!running().includes(newest)) await site.expectStoppedWith(newest, `after ${machines.at(-2)!.name}`);
}

async function damagedBlock(site: Site): Promise<void> {
  const [victim, ...others] = await site.form(site.random.pick([1, 3]));
  await sleep(site.world, REDIAL_MS);
  victim.damageRow(site.random);
  await site.expectParked(victim, 'Damaged');
  await site.expectOnly(others, 'original');
}

async function frequentElections(site: Site): Promise<void> {
  const machines = await site.form(site.random.pick([1, 3]));
  await site.until('both checks of a scrub finish', async () => {
    // After a power loss, the next leader would wait on a dead connection, and not last until its retry.
    machines.find(({ member }) => member?.replica?.leader.isSelf)?.kill();
    await site.start(machines);
    await sleep(site.world, 2 * REDIAL_MS);
    return site.timesLogged('scrub_finished') > 0 && site.timesLogged('blocks_verified') >= machines.length;
  });
}

function copyOf(site: Site, original: Machine): Machine {
  const copy = site.addMachine();
  copy.disk.restore(original.disk.image());
  return copy;
}
