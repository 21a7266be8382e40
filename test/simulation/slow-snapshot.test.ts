import assert from 'node:assert/strict';
import { test } from 'node:test';
import { putOf } from './actors/writer.ts';
import { scenario } from './scenario.ts';

const MAX_LOG_BYTES = 4_000;
const VALUE_BYTES = 200;

test('one snapshot is enough, though more is written while it is installed than the log holds at other times', () =>
  scenario({ founders: 3, machines: 3, maxLogBytes: MAX_LOG_BYTES }, async (scene) => {
    const leader = scene.leader()!;
    const behind = scene.cluster.machines.find((machine) => machine !== leader)!;
    const firstIndex = (): number => leader.member!.replica!.raftStatus().firstIndex;
    let puts = 0;
    const write = async (bytes: number): Promise<void> => {
      for (let written = 0; written < bytes; written += VALUE_BYTES) {
        const put = putOf('key', String(puts++).padEnd(VALUE_BYTES, '.'), 0n);
        assert.ok('answer' in (await scene.ask(leader, (member) => member.propose(put, { timeoutMs: 5_000 }))));
      }
    };
    behind.kill();
    await write(2 * MAX_LOG_BYTES);
    behind.start();
    await scene.until('the snapshot is being installed', () => behind.mirror.isInstalling);
    behind.disk.stall(1_000);
    await write(3 * MAX_LOG_BYTES);
    assert.ok(behind.mirror.isInstalling, 'the writes took longer than the snapshot');
    await scene.until('it has caught up', () => scene.isSettled());
    assert.equal(scene.cluster.world.counts.get('snapshot Installed'), 1);

    const before = firstIndex();
    await write(VALUE_BYTES);
    await scene.until('the cut that was put off', () => firstIndex() > before);
  }));
