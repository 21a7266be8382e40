// @test {"suite": "core"}

/** Tests which faults make a member report an outage, and thereby end the streams that require a leader. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Outage } from '../../node/server/replica/progress-monitor.ts';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { Watcher } from './actors/watcher.ts';
import { putOf } from './actors/writer.ts';
import { addLearner } from './add-learner.ts';
import { FOREVER_MS } from './liveness/permanent-faults.ts';
import type { Machine } from './machine/machine.ts';
import { slowDownEntry } from './machine/slow-entry.ts';
import { ELECTION_TIMEOUT_MS, type Scenario, scenario } from './scenario.ts';

const SIZE = { founders: 3, machines: 3, diskBytes: 1 << 26, slowLeaderHandover: 'off' } as const;
const OBSERVED_MS = 25 * ELECTION_TIMEOUT_MS;
const STALL_MS = OBSERVED_MS + 2 * ELECTION_TIMEOUT_MS;

function write(scene: Scenario, value: string): void {
  const options = { timeoutMs: 500, proposer: BY_MEMBER };
  void scene.ask(scene.leader() ?? scene.followers()[0]!, (member) => member.propose(putOf('k', value, 0n), options));
}

/** Keeps writing, and returns the outages that occurred, as `name outage`. */
async function observeOutages(scene: Scenario): Promise<string[]> {
  const { world, machines } = scene.cluster;
  const seen = new Set<string>();
  for (const untilMs = world.nowMs + OBSERVED_MS; world.nowMs < untilMs; await scene.sleep(100)) {
    write(scene, `${world.nowMs}`);
    for (const { name, member } of machines)
      if (member?.replica?.progress.outage) seen.add(`${name} ${member.replica.progress.outage}`);
  }
  return [...seen];
}

function blockOutput({ address }: Machine, scene: Scenario): void {
  scene.cluster.network.block(address, scene.leader()!.address);
}

/** A stalled engine blocks its member only once the write buffer is full. */
async function stallEngines(scene: Scenario, machines: readonly Machine[]): Promise<void> {
  for (const { disk } of machines) disk.stallEngine(2 * STALL_MS);
  for (let n = 0; machines.some(({ member }) => member!.replica!.state.batchAgeMs < 20); n++) {
    write(scene, `${n}`.padEnd(20_000));
    await scene.sleep(10);
  }
}

function dropEntries({ member }: Machine, { cluster }: Scenario): void {
  const { raft } = member!.replica!;
  const step = raft.step.bind(raft);
  const untilMs = cluster.world.nowMs + STALL_MS;
  raft.step = (message) => {
    if (message.kind !== 'AppendRequest' || cluster.world.nowMs > untilMs) step(message);
  };
}

async function hangInEntry(machine: Machine, scene: Scenario): Promise<void> {
  const toleratedMs = 60 * ELECTION_TIMEOUT_MS;
  slowDownEntry(machine, ({ kind }) => kind === 'Put', toleratedMs + STALL_MS);
  write(scene, 'hangs');
  await scene.sleep(toleratedMs);
  assert.equal(machine.member!.replica!.progress.outage, null);
}

function listFailedChecks({ member }: Machine): string[] {
  return member!.readiness().checks.flatMap(({ name, ok }) => (ok ? [] : [name]));
}

type Fault = (machine: Machine, scene: Scenario) => unknown;

const OUTAGES: readonly (readonly ['leader' | 'follower', string, Outage, Fault])[] = [
  ['follower', 'that only hears its leader', 'LeaderUnreachable', blockOutput],
  ['follower', 'that gets heartbeats but no entries', 'NoProgress', dropEntries],
  ['follower', 'that never finishes an entry', 'NoProgress', hangInEntry],
  ['follower', 'whose disk hangs', 'StorageStalled', ({ disk }) => disk.stall(STALL_MS)],
  ['leader', 'whose disk hangs', 'StorageStalled', ({ disk }) => disk.stall(STALL_MS)],
  ['follower', 'whose engine stalls', 'StorageStalled', (machine, scene) => stallEngines(scene, [machine])],
];
for (const [role, fault, outage, inject] of OUTAGES) {
  test(`a ${role} ${fault} is unready and ends its watches, until it recovers`, () =>
    scenario(SIZE, async (scene) => {
      const faulty = role === 'leader' ? scene.leader()! : scene.followers()[0]!;
      const healthy = scene.followers()[1]!;
      const endpoints = [faulty];
      const nextMachine = (): Machine => endpoints.pop() ?? healthy;
      const watcher = new Watcher(scene.cluster, 'patient', { nextMachine, maxSilenceMs: FOREVER_MS });
      watcher.isEager = true;
      void watcher.run();
      await scene.until('the watch is open', () => watcher.seenRevision > 0);

      await inject(faulty, scene);
      assert.deepEqual(await observeOutages(scene), [`${faulty.name} ${outage}`]);
      assert.equal(watcher.seenRevision, healthy.member!.position().revision);
      assert.equal(faulty.member!.readiness().ready, false);
      scene.heal();
      await scene.until(
        'it has recovered',
        () => faulty.member!.replica!.progress.outage === null && faulty.member!.readiness().ready,
      );
    }));
}

const HARMLESS: Record<string, (scene: Scenario, machines: readonly Machine[]) => unknown> = {
  'an election': (scene) => scene.leader()!.kill(),
  'a slow entry': (scene) => slowDownEntry(scene.followers()[0]!, ({ kind }) => kind === 'Put', STALL_MS),
  'a large entry on a narrow link': (scene) => {
    scene.cluster.network.congest(scene.leader()!.address, scene.followers()[0]!.address, 'Narrow');
    write(scene, 'takes 15 election timeouts'.padEnd(90_000));
  },
  'a follower that lags but advances': (scene) => {
    scene.followers()[0]!.disk.extraSyncMs = 1.8 * ELECTION_TIMEOUT_MS;
  },
  'a short disk stall': (scene) => scene.followers()[0]!.disk.stall(4 * ELECTION_TIMEOUT_MS),
  'a slow disk on every member': (_, machines) => {
    for (const { disk } of machines) disk.extraSyncMs = 0.8 * ELECTION_TIMEOUT_MS;
  },
  'a disk stall that stops all commits': (scene) => scene.followers().map(({ disk }) => disk.stall(STALL_MS)),
};
for (const [fault, inject] of Object.entries(HARMLESS)) {
  test(`${fault} is no outage`, () =>
    scenario(SIZE, async (scene) => {
      await scene.sleep(200);
      inject(scene, scene.cluster.machines);
      assert.deepEqual(await observeOutages(scene), []);
    }));
}

test('if all engines stall, no member concludes that the others serve', () =>
  scenario(SIZE, async (scene) => {
    await stallEngines(scene, scene.cluster.machines);
    for (const outage of await observeOutages(scene)) assert.match(outage, /NoLeader/);
    assert.ok(scene.cluster.machines.every(({ member }) => member!.replica!.state.isStalled));
  }));

test('a follower that returns from a partition stays unready until its snapshot is installed, also across an election', () =>
  scenario({ ...SIZE, maxLogBytes: 4_000 }, async (scene) => {
    const { network, world } = scene.cluster;
    const [behind, successor] = scene.followers() as [Machine, Machine];
    await scene.until('it has started', () => behind.member!.readiness().ready);
    for (const other of [scene.leader()!, successor]) scene.cut(behind, other);
    for (let n = 0; n < 50; n++) await scene.propose(putOf('k', `${n}`.padEnd(1_000), 0n));
    await scene.until('it is cut off', () => behind.member!.replica!.progress.outage === 'NoLeader');
    await scene.sleep(1_000);
    network.heldSnapshotReceivers.add(behind.address);
    scene.heal();
    await scene.until('it ends its streams', () => {
      assert.equal(behind.member!.readiness().ready, false);
      return behind.member!.replica!.progress.outage === 'NoProgress';
    });

    void scene.leader()!.member!.transferLeader(successor.memberId, { timeoutMs: 5_000, proposer: BY_MEMBER });
    for (const untilMs = world.nowMs + OBSERVED_MS; world.nowMs < untilMs; await scene.sleep(10))
      assert.deepEqual(
        [behind.member!.replica!.progress.outage, ...listFailedChecks(behind)],
        ['NoProgress', 'progress'],
      );
    network.heldSnapshotReceivers.clear();
    await scene.until('it is ready', () => behind.member!.readiness().ready);
    assert.equal(behind.member!.position().revision, successor.member!.position().revision);
  }));

test("a stall of the leader's disk does not make a member ready that is known to be behind", () =>
  scenario({ ...SIZE, founders: 1, machines: 2 }, async (scene) => {
    const { machines, world } = scene.cluster;
    const [leader, learner] = machines as [Machine, Machine];
    await addLearner(scene, learner);
    await scene.until('it has started', () => learner.member!.readiness().ready);
    dropEntries(learner, scene);
    write(scene, 'missed');
    await scene.until('it is out of service', () => learner.member!.replica!.progress.outage === 'NoProgress');
    const stallMs = 5 * ELECTION_TIMEOUT_MS;
    leader.disk.stall(stallMs);
    write(scene, 'stalls');
    for (const untilMs = world.nowMs + stallMs; world.nowMs < untilMs; await scene.sleep(10))
      assert.equal(learner.member!.readiness().ready, false);
  }));

test('a follower that missed nothing in a partition is soon ready under an idle leader', () =>
  scenario(SIZE, async (scene) => {
    const follower = scene.followers()[0]!;
    await scene.sleep(OBSERVED_MS);
    scene.cut(follower, scene.leader()!);
    await scene.until('it is cut off', () => follower.member!.replica!.progress.outage !== null);
    await scene.sleep(ELECTION_TIMEOUT_MS);
    scene.heal();
    await scene.until('it has a leader', () => follower.member!.replica!.progress.outage === null);
    await scene.sleep(ELECTION_TIMEOUT_MS / 3);
    assert.deepEqual(listFailedChecks(follower), []);
  }));

test('an idle follower stays ready, and calls its leader once in three seconds', () =>
  scenario(SIZE, async (scene) => {
    const { network, world } = scene.cluster;
    const follower = scene.followers()[0]!;
    await scene.sleep(OBSERVED_MS);
    let callCount = 0;
    network.onSent = (from, _to, frame) => {
      if (from === follower.address && frame.kind === 'Call' && frame.method === 'appliedIndex') callCount++;
    };
    for (const untilMs = world.nowMs + 15_000; world.nowMs < untilMs; await scene.sleep(100))
      assert.deepEqual(listFailedChecks(follower), []);
    assert.ok(callCount === 4 || callCount === 5, `${callCount} calls`);
  }));
