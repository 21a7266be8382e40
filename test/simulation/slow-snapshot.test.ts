import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { putOf } from './actors/writer.ts';
import { type Scenario, scenario } from './scenario.ts';

const MAX_LOG_BYTES = 4_000;
const VALUE_BYTES = 200;

test('one snapshot suffices when writes during its installation exceed the normal log retention', () =>
  scenario({ founders: 3, machines: 3, maxLogBytes: MAX_LOG_BYTES }, async (scene) => {
    const leader = scene.leader()!;
    const behind = scene.cluster.machines.find((machine) => machine !== leader)!;
    const firstIndex = (): number => leader.member!.replica!.raft.status().firstIndex;
    const write = writerOf(scene);
    behind.kill();
    await write(2 * MAX_LOG_BYTES);
    behind.start();
    await scene.until('the snapshot is being installed', () => behind.mirror.isInstalling);
    behind.disk.stall(1_000);
    const before = firstIndex();
    await write(3 * MAX_LOG_BYTES);
    assert.ok(behind.mirror.isInstalling, 'the writes took longer than the snapshot');
    await scene.until('it has caught up', () => scene.isSettled());
    assert.equal(scene.cluster.world.counts.get('snapshot Installed'), 1);

    await scene.until('the cut that was put off', () => firstIndex() > before);
  }));

test('a member of a large store needs no snapshot when writes during its restart exceed the normal log retention', () =>
  scenario({ founders: 3, machines: 3, maxLogBytes: MAX_LOG_BYTES }, async (scene) => {
    const leader = scene.leader()!;
    const unavailable = scene.cluster.machines.find((machine) => machine !== leader)!;
    const write = writerOf(scene);
    await write(30 * MAX_LOG_BYTES);
    await scene.until('all have the store', () => scene.isSettled());
    unavailable.kill();
    await write(2 * MAX_LOG_BYTES);
    unavailable.start();
    await scene.until('it has caught up', () => scene.isSettled());
    assert.equal(scene.cluster.world.counts.get('snapshot Installed'), undefined);
  }));

test('an idle leader learns that a follower has its snapshot, although the confirmation was lost', () =>
  scenario({ founders: 3, machines: 3, maxLogBytes: MAX_LOG_BYTES }, async (scene) => {
    const leader = scene.leader()!;
    const behind = scene.cluster.machines.find((machine) => machine !== leader)!;
    const stateOf = (machine: typeof leader) => machine.member!.replica!.state;
    behind.kill();
    await writerOf(scene)(2 * MAX_LOG_BYTES);
    // The leader's last entry records the time of these writes.
    await scene.sleep(11_000);
    behind.start();
    await scene.until('the snapshot is being installed', () => behind.mirror.isInstalling);
    scene.cut(leader, behind);
    scene.cluster.network.reset(leader.address, behind.address);
    await scene.until('it is installed', () => stateOf(behind).appliedIndex === stateOf(leader).appliedIndex);
    await scene.sleep(1_000);
    scene.heal();
    await scene.until('the leader knows', () => scene.isSettled());
  }));

/** Returns a function that writes the given number of bytes through the leader. */
function writerOf(scene: Scenario): (bytes: number) => Promise<void> {
  const leader = scene.leader()!;
  let puts = 0;
  return async (bytes) => {
    for (let written = 0; written < bytes; written += VALUE_BYTES) {
      const put = putOf('key', String(puts++).padEnd(VALUE_BYTES, '.'), 0n);
      assert.ok(
        'response' in
          (await scene.ask(leader, (member) => member.propose(put, { timeoutMs: 5_000, proposer: BY_MEMBER }))),
      );
    }
  };
}

test('a forwarded write that arrives inside a snapshot is not submitted again to the next leader', () =>
  scenario({ founders: 3, machines: 3, maxLogBytes: MAX_LOG_BYTES }, async (scene) => {
    const { network, world } = scene.cluster;
    const leader = scene.leader()!;
    const behind = scene.followers()[0]!;
    const options = { timeoutMs: 30_000, proposer: BY_MEMBER };
    network.block(leader.address, behind.address);
    const reply = scene.ask(behind, (member) => member.propose(putOf('k', 'once', 0n), options));
    await scene.until('the write is committed', () => scene.cluster.observers.oracle.model.revision === 2);
    scene.cut(leader, behind);
    for (let n = 0; n < 100; n++) await scene.propose(putOf('k', `${n}`.padEnd(1_000), 0n));
    await scene.sleep(1_000);
    scene.heal();
    await scene.until('the snapshot is installed', () => world.counts.has('snapshot Installed') && scene.isSettled());
    await scene.ask(leader, (member) => member.transferLeader(null, options));
    assert.deepEqual(await reply, { code: 'outcome_unknown' });
  }));
