import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../test/harness/until.ts';
import { buildReadiness } from '../server/health/effects.ts';
import { startWithFollower } from '../server/testing/test-cluster.ts';
import { describeService } from './service-status.ts';

test('a member without a leader names an incompatible peer in its readiness and its systemd status', async (t) => {
  const { follower, network } = await startWithFollower(t);
  const { member } = follower;
  network.links.set(follower.id, 'Partitioned');
  await until('the loss of the leader', () => {
    follower.aheadMs += 1000;
    return member.faults().some(({ kind }) => kind === 'NoLeader');
  });
  assert.match(describeService(member.faults()), /a majority of the voters/);

  network.refuse(follower.id, { code: 'FormatTooNew', message: 'member 1 runs 0.10.0' });
  assert.equal(describeService(member.faults()), 'Waiting for a leader: member 1 runs 0.10.0');
  assert.match(
    JSON.stringify(buildReadiness(member.faults(), 'ready')),
    /no leader known for \d+ ms: member 1 runs 0\.10\.0/,
  );
});
