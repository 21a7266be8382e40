/**
 * Scenarios in which a wrongly confirmed read returns stale data, which the oracle reports. Random runs rarely reach
 * these interleavings.
 */
import assert from 'node:assert/strict';
import type { Message, RaftCore } from '../../../node/raft/types.ts';
import { BY_MEMBER } from '../../../node/store/cluster/auth/proposer.ts';
import { rangeOf } from '../../../node/store/commands/range-of.ts';
import type { MembershipChange } from '../../../node/store/types.ts';
import { readChecked } from '../actors/reads.ts';
import { putOf } from '../actors/writer.ts';
import { addLearner } from '../add-learner.ts';
import type { Machine } from '../machine/machine.ts';
import { ELECTION_TIMEOUT_MS, type Scenario, scenario } from '../scenario.ts';

const OPTIONS = { timeoutMs: ELECTION_TIMEOUT_MS, proposer: BY_MEMBER };

export type TrapName =
  | 'a minority of five'
  | 'a learner'
  | 'a removed follower'
  | 'a joint configuration'
  | 'a new leader'
  | 'a delayed request'
  | 'a delayed response'
  | 'a restarted follower'
  | 'overlapping rounds'
  | 'a revoked lease';

export const TRAPS: Readonly<Record<TrapName, () => Promise<void>>> = {
  'a minority of five': trap(5, async (scene, leader, follower) => {
    await writeWithout(scene, [leader, follower]);
    await read(scene, follower);
  }),
  'a learner': trap(
    3,
    async (scene, leader) => {
      const learner = scene.cluster.machines.at(-1)!;
      await addLearner(scene, learner);
      await writeWithout(scene, [leader, learner]);
      await read(scene, learner);
    },
    1,
  ),
  'a removed follower': trap(4, async (scene, leader, follower) => {
    const commit = raftOf(leader).status().commit;
    // The follower learns of its removal only after its read has begun.
    const commits = hold(scene, follower, (message) => 'commit' in message && message.commit > commit);
    changeMembership(scene, { kind: 'Remove', id: follower.memberId! });
    const hasApplied = (machine: Machine): boolean => raftOf(machine).status().configuration.voters.length === 3;
    await scene.until('the removal', () => scene.cluster.machines.filter(hasApplied).length === 3);
    await writeWithout(scene, [leader, follower]);
    await readDuring(scene, follower, commits);
  }),
  'a joint configuration': trap(5, async (scene, leader, follower) => {
    const others = scene.followers().slice(1);
    const { term, commit } = raftOf(leader).status();
    for (const other of others)
      hold(scene, other, (message) => message.term === term && 'commit' in message && message.commit > commit);
    const voters = [leader, follower, others[0]!].map(({ memberId }) => memberId!);
    changeMembership(scene, { kind: 'ReplaceVoters', voters });
    await scene.until('the joint configuration', () => raftOf(leader).status().configuration.leaving !== null);
    await writeWithout(scene, [leader, follower]);
    await read(scene, follower);
  }),
  'a new leader': trap(3, async (scene, leader, follower) => {
    const successor = scene.followers()[1]!;
    const { commit } = raftOf(leader).status();
    for (const other of scene.followers())
      hold(scene, other, (message) => 'commit' in message && message.commit > commit);
    await write(scene, leader);
    await scene.until('both followers have the write', () => scene.isSettled());
    hold(scene, successor, ({ kind }) => kind === 'AppendResponse');
    await elect(scene, [successor, follower]);
    await read(scene, follower);
  }),
  'a delayed request': trap(3, async (scene, leader, follower) => {
    await scene.propose({ kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 });
    await scene.until('all members have the lease', () => scene.isSettled());
    const requests = hold(scene, leader, ({ kind }) => kind === 'ReadIndexRequest');
    void read(scene, follower);
    await scene.until('the request', () => requests.length > 0);
    await writeWithout(scene, [leader]);
    const renewal = scene.ask(leader, (member) => member.keepAlive(7n, OPTIONS));
    await readDuring(scene, leader, requests);
    assert.ok('code' in (await renewal), 'a deposed leader renewed a lease');
  }),
  'a delayed response': trap(3, async (scene, leader, follower) => {
    const response = await holdResponse(scene, follower);
    hold(scene, follower, () => true);
    await write(scene, leader);
    await readDuring(scene, follower, [response]);
  }),
  'a restarted follower': trap(3, async (scene, leader, follower) => {
    // Background work also sends requests, so aim at the middle of several IDs.
    const responses: Message[] = [];
    while (responses.length < 5) responses.push(await holdResponse(scene, follower));
    follower.kill();
    follower.start();
    await scene.until('the restart', () => follower.member?.replica?.hasCaughtUp === true);
    for (let skipped = 0; skipped < 3; skipped++) await read(scene, follower);
    hold(scene, follower, () => true);
    await write(scene, leader);
    await readDuring(scene, follower, responses);
  }),
  'overlapping rounds': trap(3, async (scene, leader) => {
    scene.cluster.network.distanceMs = (from, to) => ([from, to].includes(leader.address) ? 10 : 0);
    await scene.sleep(ELECTION_TIMEOUT_MS);
    const responses = hold(scene, leader, ({ kind }) => kind === 'HeartbeatResponse');
    void read(scene, leader);
    await scene.sleep(40);
    await writeWithout(scene, [leader]);
    await readDuring(scene, leader, responses);
  }),
  'a revoked lease': trap(3, async (scene, leader, successor) => {
    const { world, observers } = scene.cluster;
    await scene.propose({ kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 });
    await scene.until('all members have the lease', () => scene.isSettled());
    await writeWithout(scene, [leader]);
    await scene.propose({ kind: 'LeaseRevoke', id: 7n }, {}, successor);
    await scene.sleep(1);
    const askedMs = world.nowMs;
    const renewal = await scene.ask(leader, (member) => member.keepAlive(7n, OPTIONS));
    if ('response' in renewal) observers.oracle.leaseHeld(7n, askedMs, renewal.response.ttlSeconds);
  }),
};

function trap(
  founders: number,
  script: (scene: Scenario, leader: Machine, follower: Machine) => Promise<void>,
  spares = 0,
): () => Promise<void> {
  return () =>
    scenario({ founders, machines: founders + spares }, async (scene) => {
      // A new leader proposes entries of its own.
      await scene.sleep(ELECTION_TIMEOUT_MS);
      await script(scene, scene.leader()!, scene.followers()[0]!);
    });
}

function raftOf({ member }: Machine): RaftCore {
  return member!.replica!.raft;
}

/** Keeps the matching messages from a process, and collects them in the returned list. */
function hold({ cluster }: Scenario, { address }: Machine, matches: (message: Message) => boolean): Message[] {
  const events = cluster.network.at(address)!.events!;
  const receive = events.frame.bind(events);
  const held: Message[] = [];
  events.frame = (from, frame) => {
    if (frame.kind !== 'Raft') return receive(from, frame);
    held.push(...frame.messages.filter(matches));
    receive(from, { kind: 'Raft', messages: frame.messages.filter((message) => !matches(message)) });
  };
  return held;
}

function deliver(machine: Machine, messages: readonly Message[]): void {
  machine.process!.life.deliver(() => {
    for (const message of messages) raftOf(machine).step(message);
  });
}

async function holdResponse(scene: Scenario, follower: Machine): Promise<Message> {
  const responses = hold(scene, follower, ({ kind }) => kind === 'ReadIndexResponse');
  void read(scene, follower);
  await scene.until('the response', () => responses.length > 0);
  return responses[0]!;
}

function changeMembership(scene: Scenario, change: MembershipChange): void {
  void scene.ask(scene.leader()!, (member) => member.changeMembership(change, null, OPTIONS));
}

/** Partitions a majority and elects its first member, before the others notice. */
async function elect(scene: Scenario, majority: readonly Machine[]): Promise<void> {
  const { network, machines } = scene.cluster;
  for (const inside of majority) {
    for (const outside of machines.filter((machine) => !majority.includes(machine))) {
      network.block(inside.address, outside.address);
      network.block(outside.address, inside.address);
    }
    raftOf(inside).forgetLeader(raftOf(inside).leader);
  }
  raftOf(majority[0]!).campaign('Timeout');
  await scene.until('the election', () => raftOf(majority[0]!).role === 'Leader');
}

/** The write commits together with the new leader's first entry, before any inherited configuration takes effect. */
async function writeWithout(scene: Scenario, minority: readonly Machine[]): Promise<void> {
  const majority = scene.followers().filter((machine) => !minority.includes(machine));
  const successor = majority[0]!;
  const writeIndex = raftOf(successor).status().lastIndex + 2;
  const isEarly = (message: Message): boolean => message.kind === 'AppendResponse' && message.index < writeIndex;
  hold(scene, successor, isEarly);
  await elect(scene, majority);
  await write(scene, successor);
  assert.equal(raftOf(minority[0]!).role, 'Leader', 'the deposed leader must not have noticed');
}

async function write(scene: Scenario, machine: Machine): Promise<void> {
  const reply = await scene.ask(machine, (member) => member.propose(putOf('key', 'new', 0n), OPTIONS));
  assert.ok('response' in reply && reply.response.kind === 'Put', JSON.stringify(reply));
  scene.cluster.observers.oracle.learned(reply.response.revision);
}

function read({ cluster }: Scenario, machine: Machine): Promise<unknown> {
  return readChecked(cluster, machine, rangeOf({ key: Buffer.from('key'), rangeEnd: null }), {
    ...OPTIONS,
    consistency: 'linearizable',
  });
}

/** Delivers old messages while a new read waits. */
async function readDuring(scene: Scenario, machine: Machine, messages: readonly Message[]): Promise<void> {
  const reading = read(scene, machine);
  await scene.sleep(10);
  deliver(machine, messages);
  await reading;
}
