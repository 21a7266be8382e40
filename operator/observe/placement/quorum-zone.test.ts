import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configurationOf, instanceOf, memberOf, podOf } from '../testing/healthy.ts';
import { createNode } from '../testing/nodes.ts';
import { findQuorumZone } from './quorum-zone.ts';

const threeZones = ['a', 'b', 'c'].map((zone) => createNode(zone, zone));

function find(
  zones: readonly (string | undefined)[],
  nodes = threeZones,
  members = configurationOf(zones.length).members,
) {
  const instances = zones.map((zone, n) => instanceOf(n, { pod: podOf(n, { node: { ...podOf(n).node!, zone } }) }));
  return findQuorumZone(members, instances, { nodes: async () => nodes });
}

test('a zone with a quorum of the voters is found', async () => {
  assert.deepEqual(await find(['a', 'b', 'a']), { name: 'a', voters: ['db-0', 'db-2'] });
});

test('the best possible placement is not reported', async () => {
  for (const zones of ['a', 'aa', 'abc', 'aabc', 'aabbc']) assert.equal(await find(zones.split('')), undefined, zones);
  assert.equal(await find('aab'.split(''), threeZones.with(2, createNode('c', 'c', { status: {} }))), undefined);
});

test('learners and nodes without a zone do not count', async () => {
  const members = [0, 1, 2, 3, 4].map((n) => memberOf(n, { role: n < 3 ? 'Voter' : 'Learner' }));
  assert.equal(await find('abcaa'.split(''), threeZones, members), undefined);
  assert.equal(await find([undefined, undefined, 'a']), undefined);
});
