// @test {"suite": "core"}

/** Tests that a member stops at an entry in a newer format and leaves no request hanging. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_FORMAT } from '../../node/formats/data-formats.ts';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { scenario } from './scenario.ts';

test('a member that parks on a newer format responds to pending requests and can be stopped', () =>
  scenario({ founders: 1, machines: 1 }, async (scene) => {
    const machine = scene.leader()!;
    const { member } = machine;
    const outcome = await scene.ask(machine, (asked) =>
      asked.propose({ kind: 'RaiseFormat', format: NEWEST_FORMAT + 1 }, { timeoutMs: 1000, proposer: BY_MEMBER }),
    );
    assert.deepEqual(outcome, { code: 'outcome_unknown' });
    await scene.until('parked', () => member!.phase.state === 'Parked');
    let isStopped = false;
    void member!.stop().then(() => {
      isStopped = true;
    });
    await scene.until('stopped', () => isStopped);
  }));
