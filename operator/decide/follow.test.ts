/** Tests a cluster that follows another one, until it has taken over. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../api/types.ts';
import type { Deployment } from '../kube/kinds.ts';
import { childObjects } from '../resources/child-objects.ts';
import { nothingLive } from '../resources/testing/specs.ts';
import { statusOf } from '../status/status-of.ts';
import { answerOf, settledOf } from '../status/testing/healthy.ts';
import { viewOf } from './cluster-view.ts';
import { decide } from './decide.ts';

const SOURCE = '00000000000000ff';
const endpoints = ['https://10.0.1.1:2379', 'https://10.0.1.2:2379'];
const following: RaftClusterStatus['follow'] = { clusterID: SOURCE, state: 'Following' };

type Follow = NonNullable<NonNullable<RaftClusterSpecInput['bootstrap']>['follow']>;

function look(
  told: { readonly following?: string; readonly revision: number },
  status: Partial<RaftClusterStatus> = {},
  follow: Partial<Follow> | null = {},
  spec: RaftClusterSpecInput = {},
) {
  const bootstrap = follow === null ? {} : { bootstrap: { follow: { endpoints, ...follow } } };
  const observed = settledOf({ ...spec, ...bootstrap }, status);
  const slots = observed.slots.map((slot, ordinal) => ({
    ...slot,
    report: { kind: 'Answered' as const, status: answerOf(ordinal, told) },
  }));
  const view = viewOf({ ...observed, slots });
  const decision = decide(view);
  const pods = childObjects(observed.cluster, decision.desired, nothingLive).flatMap(({ kind, object }) =>
    kind.kind === 'Deployment' ? ((object as Deployment).spec?.template.spec ?? []) : [],
  );
  const { conditions } = statusOf(view, decision, observed.cluster.status);
  return { ...decision, pods, conditions };
}

test('a pod has the cluster follow, until that has taken over; then nothing has it follow again', () => {
  const before = look({ revision: 1 });
  assert.match(before.plan.reason, /does not follow https:\/\/10\.0\.1\.1:2379, https.* yet .*deployment\/db-follower/);
  assert.deepEqual(before.pods[0]?.containers[0]?.args, ['follow', endpoints.join(',')]);

  const begun = look({ revision: 9, following: SOURCE });
  assert.deepEqual(begun.action?.kind === 'Record' && begun.action.status, { follow: following });

  const ended = look({ revision: 9 }, { follow: following }, { mode: 'Switch' });
  const follow = { clusterID: SOURCE, state: 'TakenOver' } as const;
  assert.deepEqual(ended.action?.kind === 'Record' && ended.action.status, { follow });

  // A new leader may have it to apply yet that the cluster follows.
  assert.equal(look({ revision: 1 }, { follow: following }, { mode: 'Switch' }).action, null);

  const after = look({ revision: 10 }, { follow }, { mode: 'Switch' });
  assert.deepEqual([after.plan.action, after.pods], ['Steady', []]);
  // Somebody has made it a standby once more, by hand.
  const again = look({ revision: 10, following: SOURCE }, { follow }, { mode: 'Switch' });
  assert.deepEqual([again.action, again.pods], [null, []]);
});

test('a standby is well for as long as it follows, and says what it waits for', () => {
  const { plan, conditions } = look({ revision: 9, following: SOURCE }, { follow: following });
  assert.equal(
    plan.reason,
    `the cluster follows cluster ${SOURCE}, and takes no writes before spec.bootstrap.follow.mode is Switch`,
  );
  const statuses = Object.fromEntries(conditions?.map(({ type, status }) => [type, status]) ?? []);
  assert.partialDeepStrictEqual(statuses, { Ready: 'True', Progressing: 'True', Degraded: 'False', Stalled: 'False' });
});

test('whether users are needed is left to the source for as long as the cluster follows', () => {
  const actionWhile = (told: { readonly following?: string }) => {
    const says = { revision: 9, role: 'Leader', auth_enabled: false, ...told } as const;
    return look(says, { follow: following }, { mode: 'Switch' }, { authentication: 'Enabled' }).action;
  };
  assert.equal(actionWhile({ following: SOURCE }), null);
  assert.equal(actionWhile({})?.kind, 'Record');
});

test('a cluster takes over once it is written down whom it follows, so that nobody misses it', () => {
  const args = (status: Partial<RaftClusterStatus>) =>
    look({ revision: 1 }, status, { mode: 'Switch' }).pods[0]?.containers[0]?.args;
  assert.deepEqual(args({}), ['follow', endpoints.join(',')]);
  assert.deepEqual(args({ follow: following }), ['follow', endpoints.join(','), '--switch']);
});

test('the mode and the Secret say how it takes over', () => {
  const args = (follow: Partial<Follow>) =>
    look({ revision: 9, following: SOURCE }, { follow: following }, follow).pods[0]?.containers[0]?.args?.slice(2);
  assert.deepEqual(args({ mode: 'Switch' }), ['--switch']);
  assert.deepEqual(args({ mode: 'SwitchFrozen', secretName: 'etcd' }), [
    '--switch',
    '--frozen',
    '--source-credentials=/etc/quorate/source',
  ]);
});

test('a cluster with keys of its own is told that it cannot follow, and one that follows though nobody asked, that it does', () => {
  assert.match(look({ revision: 9 }).plan.reason, /keys of its own/);
  const byHand = look({ revision: 9, following: SOURCE }, {}, null);
  assert.match(byHand.plan.reason, /follows cluster 00000000000000ff, and takes no writes/);
  assert.deepEqual(byHand.pods, []);
});
