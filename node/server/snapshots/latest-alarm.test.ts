import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { systemClock } from '../../../platform/runtime/clock.ts';
import type { RaftCore } from '../../raft/types.ts';
import { BY_MEMBER } from '../../store/cluster/auth/proposer.ts';
import { encodeProposal } from '../../store/codec/codec.ts';
import type { AppliedState } from '../state/applied-state.ts';
import { LatestAlarm } from './latest-alarm.ts';

const EMPTY: Buffer = Buffer.alloc(0);
const MARK = encodeProposal({
  origin: 1,
  sequence: 1,
  timeMs: 0,
  idempotency: null,
  proposer: BY_MEMBER,
  command: { kind: 'MarkCorrupt', members: [1], isCorrupt: true },
});

/** Each entry fills a page. */
function setUp(log: readonly Buffer[]) {
  const raft = {
    term: 1,
    pageCount: 0,
    status: () => ({ lastIndex: log.length }),
    entriesFrom: (index: number) => {
      raft.pageCount += 1;
      return log.slice(index - 1, index).map((data) => ({ index, data }));
    },
  };
  const state = { appliedIndex: 0, store: null } as AppliedState;
  return { raft, alarm: new LatestAlarm(raft as unknown as RaftCore, state, systemClock) };
}

test('a scan reads one page per event loop iteration, and ends although the log grows', async () => {
  const log = [EMPTY, EMPTY, MARK];
  const { raft, alarm } = setUp(log);
  const isNamed = alarm.names([1]);
  for (const count of [1, 2, 3, 3]) {
    assert.equal(raft.pageCount, count);
    log.push(EMPTY);
    await setImmediate();
  }
  assert.deepEqual([await isNamed, await alarm.names([2])], [true, false]);
});

test('a scan forgets entries that another leader replaces meanwhile', async () => {
  const log = [MARK, EMPTY, EMPTY];
  const { raft, alarm } = setUp(log);
  const isNamed = alarm.names([1]);
  raft.term += 1;
  log.splice(0, 3, EMPTY);
  assert.equal(await isNamed, false);
});
