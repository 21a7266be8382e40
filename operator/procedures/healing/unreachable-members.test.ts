import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../decide/decide.ts';
import { configurationOf, instanceOf, podOf, settledOf, startMs, votersSet } from '../../observe/testing/healthy.ts';
import { isoTime, viewOf } from '../../view/cluster-view.ts';

test('an unreachable leader hands over before an unreachable follower is replaced for a moment of unreadiness', () => {
  const lostSince = isoTime(startMs - 86_400_000);
  const members = ['db-0', 'db-1'].map((name) => ({ name, role: 'Follower' as const, ready: true, lostSince }));
  // db-0 has just been elected, and the probe of db-1 has not passed again yet.
  const instances = [
    instanceOf(0, { report: null, pod: podOf(0, { createdMs: 0 }) }),
    instanceOf(1, { report: null, pod: podOf(1, { createdMs: 0, isReady: false, readyChangedMs: startMs }) }),
    ...[2, 3, 4].map((ordinal) => instanceOf(ordinal)),
  ];
  const target = { generation: 1, replicas: 5, readReplicas: 0 };
  const sets = { Voters: { ...votersSet, replicas: 5 }, Readers: null };
  const observed = settledOf(
    { replicas: 5 },
    { members, target },
    { instances, sets, configuration: configurationOf(5) },
  );
  assert.partialDeepStrictEqual(decide(viewOf(observed)).action, { kind: 'TransferLeader' });
});
