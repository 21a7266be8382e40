/** Tests which members wake: all that may have data, since nobody knows yet which of them make a quorum. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { VolumeView } from '../observe/types.ts';
import { settledOf, slotOf, volumeOf, votersSet } from '../status/testing/healthy.ts';
import { viewOf } from './cluster-view.ts';
import { decide } from './decide.ts';

const unknown = { configuration: null, configurationError: 'nobody answers' };
const asleep = (ordinal: number, change: Partial<VolumeView> = {}) =>
  slotOf(ordinal, { pod: null, report: null, volume: volumeOf(ordinal, change) });

test('volumes that a user brings back while the first members wake have theirs woken, too', () => {
  const status = { hibernation: { replicas: 1, readReplicas: 0 } };
  const slots = [slotOf(0, { report: null }), asleep(1), asleep(2)];
  const sizeAfter = (replicas: number): number => {
    const sets = { Voters: { ...votersSet, replicas }, Readers: null };
    const { action } = decide(viewOf(settledOf({}, status, { ...unknown, slots, sets })));
    return action?.kind === 'ScaleSet' ? action.replicas : replicas;
  };
  assert.deepEqual([sizeAfter(1), sizeAfter(3)], [3, 3]);
});

test('a founder wakes whose volume did not learn of its cluster before the RaftCluster was deleted', () => {
  const unmarked = { clusterId: null, memberId: null };
  const slots = [asleep(0), asleep(1, unmarked), asleep(2, { ...unmarked, incarnation: null })];
  const status = { hasFormed: false, clusterID: undefined };
  const sets = { Voters: null, Readers: null };
  const { action } = decide(viewOf(settledOf({}, status, { ...unknown, slots, sets })));
  assert.deepEqual(action?.kind === 'Record' && action.status.hibernation, { replicas: 3, readReplicas: 0 });
});
