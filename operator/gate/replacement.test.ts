import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configurationOf, instanceOf, memberOf, settledOf, startMs, volumeOf } from '../observe/testing/healthy.ts';
import type { VolumeView } from '../observe/types.ts';
import { isoTime, viewOf } from '../view/cluster-view.ts';
import { assess } from './replacement.ts';

test('a member that missed the import from etcd is awaited until the user deletes its claim and its pod', () => {
  const member = memberOf(2, { incarnation: '' });
  const configuration = { ...configurationOf(3), members: [memberOf(0), memberOf(1), member] };
  const members = [{ name: 'db-2', role: 'Follower' as const, ready: false, lostSince: isoTime(startMs - 86_400_000) }];
  const verdictWith = (volume: VolumeView | null) => {
    const instances = [instanceOf(0), instanceOf(1), instanceOf(2, { pod: null, report: null, volume })];
    const view = viewOf(settledOf({}, { members }, { configuration, instances }));
    return assess(view, view.instances[2]!, member).kind;
  };
  assert.equal(verdictWith(volumeOf(2, { incarnation: null })), 'Await');
  assert.equal(verdictWith(null), 'Replace');
});
