import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../decide/decide.ts';
import {
  configurationOf,
  instanceOf,
  ledInstances,
  memberOf,
  reportedStatusOf,
  settledOf,
  volumeOf,
} from '../../observe/testing/healthy.ts';
import type { Observed, ObservedInstance, VolumeView } from '../../observe/types.ts';
import { statusOf } from '../../status/status-of.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { type InstanceChange, type Scene, testViews } from '../testing/rule-cases.ts';
import { originalLocation } from './moved-cluster.ts';

const unformed = { hasFormed: false, clusterID: undefined };
const silent = { configuration: null, configurationError: 'no member has a leader' };

/** A RaftCluster that finds only this number of volumes. */
function finding(count: number, volume: Partial<VolumeView>): Observed {
  const instances = Array.from({ length: count }, (_, ordinal) =>
    instanceOf(ordinal, { pod: null, report: null, volume: volumeOf(ordinal, { ownerUid: 'former', ...volume }) }),
  );
  return settledOf({}, unformed, { instances, ...silent });
}

test('volumes from another namespace or name are rejected with advice before pods start on them', () => {
  const observed = finding(3, { home: 'shop/db' });
  const decision = decide(viewOf(observed));
  assert.deepEqual([decision.action, decision.desired.mayApply], [null, false]);
  assert.match(decision.plan.blockers.join(), /they belong to RaftCluster shop\/db .* apply the RaftCluster there/);
  const { conditions = [] } = statusOf(viewOf(observed), decision, observed.cluster.status);
  assert.equal(conditions.find(({ type }) => type === 'Stalled')?.reason, 'MembersMoved');
});

test('volumes are adopted in their original location, and a single member is adopted anywhere', () => {
  for (const observed of [finding(3, {}), finding(3, { home: null }), finding(1, { home: 'shop/db' })]) {
    const { action } = decide(viewOf(observed));
    assert.ok(action?.kind === 'Record' && action.status.hasFormed === true);
  }
});

test('the origin of volumes marked by an earlier release comes from their members', () => {
  const members = configurationOf(3).members.map((member) => ({
    ...member,
    peer_address: memberOf(member.id - 1).peer_address.replace('.apps.', '.shop.'),
  }));
  const listing = (listed: typeof members) =>
    ledInstances(
      ...[0, 1, 2].map((ordinal) => {
        const status = reportedStatusOf(ordinal, { members: listed, leader: 0, role: 'Follower' });
        return [ordinal, { report: { kind: 'Responded', status } }] as [number, Partial<ObservedInstance>];
      }),
    );
  const reasonOf = (instances: ReturnType<typeof ledInstances>) =>
    decide(viewOf(settledOf({}, {}, { instances, ...silent }))).plan.reason;
  assert.equal(reasonOf(listing(members)), 'the members cannot reach each other under this name and namespace');
  assert.match(reasonOf(listing(configurationOf(3).members)), /^a linearizable read failed/);
});

const both = (change: InstanceChange): Scene => ({
  status: unformed,
  observed: silent,
  changes: { 'db-0': change, 'db-1': change },
});
const elsewhere = { home: 'shop/db' };

function listedAt(domain: string): Scene {
  const members = [0, 1].map((ordinal) => memberOf(ordinal, { peer_address: `db-${ordinal}.${domain}:2380` }));
  return { ...both({ reports: { members } }), status: {} };
}

testViews(originalLocation, {
  'two volumes from elsewhere are a moved cluster': [both({ volume: elsewhere }), 'shop/db'],
  'empty volumes from elsewhere are not a moved cluster': [both({ volume: { ...elsewhere, clusterId: null } }), null],
  'retained volumes from elsewhere are not a moved cluster': [
    both({ volume: { ...elsewhere, isReleased: true } }),
    null,
  ],
  'members that have a quorum are not a moved cluster': [{ ...both({ volume: elsewhere }), observed: {} }, null],
  'a peer address with a cluster domain reveals the original location': [
    listedAt('old-peers.shop.svc.cluster.local'),
    'shop/old',
  ],
  'a peer address of another form reveals no location': [listedAt('example.com'), null],
});
