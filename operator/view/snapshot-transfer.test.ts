import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../client/api/status.ts';
import { ledInstances, peerOf, podOf, reportedStatusOf, settledOf, startMs } from '../observe/testing/healthy.ts';
import type { PodView } from '../observe/types.ts';
import { MAX_TRANSFER_HOURS } from './causes.ts';
import { instanceNamed, isoTime, viewOf } from './cluster-view.ts';
import { isReceivingSnapshot, snapshotSeenMs } from './snapshot-transfer.ts';

type Scene = {
  readonly peer?: Partial<ReturnType<typeof peerOf>>;
  readonly pod?: Partial<PodView>;
  readonly report?: Partial<ApiStatus>;
  readonly seenMs?: number;
};

/** The leader sends a snapshot to the third member. */
function transfer({ peer, pod, report, seenMs }: Scene) {
  const peers = [peerOf(2), { ...peerOf(3), state: 'Snapshot', ...peer } as const];
  const instances = ledInstances(
    [0, { report: { kind: 'Responded', status: reportedStatusOf(0, { peers }) } }],
    [
      2,
      { pod: podOf(2, { isReady: false, ...pod }), report: { kind: 'Responded', status: reportedStatusOf(2, report) } },
    ],
  );
  const seen = seenMs === undefined ? {} : { snapshotSeenAt: isoTime(seenMs) };
  const members = [{ name: 'db-2', role: 'Follower', ready: false, ...seen } as const];
  const view = viewOf(settledOf({}, { members }, { instances }));
  return [view, instanceNamed(view, 'db-2')!] as const;
}

test('a transfer counts only while it can make progress', () => {
  const limitMs = startMs - MAX_TRANSFER_HOURS * 3_600_000;
  assert.ok(isReceivingSnapshot(...transfer({ pod: { readyChangedMs: limitMs + 1 } })));
  assert.ok(isReceivingSnapshot(...transfer({ pod: { readyChangedMs: limitMs, isReady: true } })));
  for (const scene of [
    { pod: { readyChangedMs: limitMs } },
    { pod: { phase: 'Pending' } },
    { pod: { deletionDueMs: startMs } },
    { report: { state: 'Parked' } },
    { report: { incarnation: 'another' } },
    { peer: { last_contact_ms: null } },
    { peer: { state: 'Probe' } },
  ] as const)
    assert.equal(isReceivingSnapshot(...transfer(scene)), false, JSON.stringify(scene));
});

test('the time of a transfer is refreshed every 30 seconds, and stays when the transfer ends', () => {
  const ended = { peer: { state: 'Replicate' } } as const;
  assert.equal(snapshotSeenMs(...transfer({})), startMs);
  assert.equal(snapshotSeenMs(...transfer({ seenMs: startMs - 29_000 })), startMs - 29_000);
  assert.equal(snapshotSeenMs(...transfer({ seenMs: startMs - 30_000 })), startMs);
  assert.equal(snapshotSeenMs(...transfer({ ...ended, seenMs: startMs - 60_000 })), startMs - 60_000);
  assert.equal(snapshotSeenMs(...transfer(ended)), 0);
});
