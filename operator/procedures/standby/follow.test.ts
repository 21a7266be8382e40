/** Tests a standby cluster up to its switchover. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiReplication } from '../../../client/api/replication.ts';
import type { ApiStatus } from '../../../client/api/status.ts';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../../api/types.ts';
import { childObjects } from '../../decide/child-objects.ts';
import { decide } from '../../decide/decide.ts';
import type { Deployment } from '../../kube/kinds.ts';
import { reportedStatusOf, settledOf } from '../../observe/testing/healthy.ts';
import { nothingLive } from '../../resources/testing/specs.ts';
import { statusOf } from '../../status/status-of.ts';
import { viewOf } from '../../view/cluster-view.ts';

const SOURCE = '00000000000000ff';
const endpoints = ['https://10.0.1.1:2379', 'https://10.0.1.2:2379'];
const following: RaftClusterStatus['follow'] = { clusterID: SOURCE, state: 'Following' };
const awaiting: ApiReplication = { state: 'AwaitingSource', complete: false, epoch: 0 };

type Follow = NonNullable<NonNullable<RaftClusterSpecInput['bootstrap']>['follow']>;

function look(
  reported: Partial<ApiStatus>,
  status: Partial<RaftClusterStatus> = {},
  follow: Partial<Follow> | null = {},
  spec: RaftClusterSpecInput = {},
) {
  const bootstrap = follow === null ? {} : { bootstrap: { follow: { endpoints, ...follow } } };
  const observed = settledOf({ ...spec, ...bootstrap }, status);
  const instances = observed.instances.map((instance, ordinal) => ({
    ...instance,
    report: { kind: 'Responded' as const, status: reportedStatusOf(ordinal, reported) },
  }));
  const view = viewOf({ ...observed, instances });
  const decision = decide(view);
  const pods = childObjects(observed.cluster, decision.desired, nothingLive).flatMap(({ kind, object }) =>
    kind.kind === 'Deployment' ? ((object as Deployment).spec?.template.spec ?? []) : [],
  );
  const { conditions } = statusOf(view, decision, observed.cluster.status);
  return { ...decision, pods, conditions };
}

test('the follower pod runs until the cluster is promoted, and never again', () => {
  const before = look({ revision: 1 });
  assert.match(before.plan.reason, /does not follow https:\/\/10\.0\.1\.1:2379, https.* yet .*deployment\/db-follower/);
  assert.deepEqual(before.pods[0]?.containers[0]?.args, ['follow', endpoints.join(',')]);

  const begun = look({ revision: 9, following: SOURCE });
  assert.deepEqual(begun.action?.kind === 'Record' && begun.action.status, { follow: following });

  const ended = look({ revision: 9 }, { follow: following }, { mode: 'Switch' });
  const follow = { clusterID: SOURCE, state: 'TakenOver' } as const;
  assert.deepEqual(ended.action?.kind === 'Record' && ended.action.status, { follow });

  // A new leader may not have applied the entry that makes the cluster a standby.
  assert.equal(look({ revision: 1 }, { follow: following }, { mode: 'Switch' }).action, null);

  const after = look({ revision: 10 }, { follow }, { mode: 'Switch' });
  assert.deepEqual([after.plan.action, after.pods], ['Steady', []]);
  // A user has manually made the cluster a standby again.
  const again = look({ revision: 10, following: SOURCE }, { follow }, { mode: 'Switch' });
  assert.deepEqual([again.action, again.pods], [null, []]);
});

test('a standby that follows is healthy, and reports what it waits for', () => {
  const { plan, conditions } = look({ revision: 9, following: SOURCE }, { follow: following });
  assert.equal(
    plan.reason,
    `the cluster follows cluster ${SOURCE}, and rejects writes until spec.bootstrap.follow.mode is Switch`,
  );
  const statuses = Object.fromEntries(conditions?.map(({ type, status }) => [type, status]) ?? []);
  assert.partialDeepStrictEqual(statuses, { Ready: 'True', Progressing: 'True', Degraded: 'False', Stalled: 'False' });
});

test('the source decides on authentication while the cluster follows', () => {
  const actionWhile = (reported: Partial<ApiStatus>) => {
    const reports = { revision: 9, role: 'Leader', auth_enabled: false, ...reported } as const;
    return look(reports, { follow: following }, { mode: 'Switch' }, { authentication: 'Enabled' }).action;
  };
  assert.equal(actionWhile({ following: SOURCE }), null);
  assert.equal(actionWhile({ revision: 1, replication: awaiting }), null);
  assert.equal(actionWhile({})?.kind, 'SetAuthentication');
});

test('the switchover starts only after the source is recorded in the status', () => {
  const args = (status: Partial<RaftClusterStatus>) =>
    look({ revision: 1 }, status, { mode: 'Switch' }).pods[0]?.containers[0]?.args;
  assert.deepEqual(args({}), ['follow', endpoints.join(',')]);
  assert.deepEqual(args({ follow: following }), ['follow', endpoints.join(','), '--switchover']);
});

test('the mode and the Secret determine the arguments of the follower', () => {
  const args = (follow: Partial<Follow>) =>
    look({ revision: 9, following: SOURCE }, { follow: following }, follow).pods[0]?.containers[0]?.args?.slice(2);
  assert.deepEqual(args({ mode: 'Switch' }), ['--switchover']);
  assert.deepEqual(args({ mode: 'SwitchFrozen', secretName: 'etcd' }), [
    '--switchover',
    '--writers-stopped',
    '--source-credentials=/etc/quorate/source',
  ]);
});

test('the plan reports a cluster that cannot follow, and one that follows without the spec', () => {
  assert.match(look({ revision: 9 }).plan.reason, /has its own keys/);
  const byHand = look({ revision: 9, following: SOURCE }, {}, null);
  assert.match(byHand.plan.reason, /follows cluster 00000000000000ff, and rejects writes/);
  assert.deepEqual(byHand.pods, []);
});

/** The reasons of Ready and Degraded, and the message of Degraded. */
function conditionsOf(reported: Partial<ApiStatus>, status: Partial<RaftClusterStatus> = {}) {
  const { conditions = [] } = look(reported, status);
  const [ready, degraded] = ['Ready', 'Degraded'].map((type) => conditions.find((one) => one.type === type)!);
  return {
    reasons: [`${ready!.status} ${ready!.reason}`, `${degraded!.status} ${degraded!.reason}`],
    message: degraded!.message,
  };
}

const secondsAgo = (seconds: number): string => new Date(settledOf({}, {}).nowMs - seconds * 1000).toISOString();

function standbyConditions(replication: Partial<ApiReplication>) {
  const base = { state: 'Following', complete: true, epoch: 1, active_at: secondsAgo(1) } as const;
  return conditionsOf(
    { revision: 9, following: SOURCE, replication: { ...base, ...replication } },
    { follow: following },
  );
}

test('a standby is not Ready until it has a complete copy', () => {
  assert.deepEqual(conditionsOf({ revision: 1, replication: awaiting }).reasons, [
    'False AwaitingSource',
    'False AsExpected',
  ]);
  assert.equal(conditionsOf({ revision: 1 }).reasons[0], 'False AwaitingSource', 'members of an older image');
  assert.deepEqual(standbyConditions({ state: 'Copying', complete: false }).reasons, [
    'False CopyingSource',
    'False AsExpected',
  ]);
  assert.deepEqual(standbyConditions({}).reasons, ['True Healthy', 'False AsExpected']);
  assert.deepEqual(standbyConditions({ state: 'Diverged', reason: 'key "a" differs' }).reasons, [
    'False StandbyDiverged',
    'True StandbyDiverged',
  ]);
});

test('a fenced cluster is Ready until it has been replaced', () => {
  const fenced = { state: 'Fenced', complete: true, epoch: 1 } as const;
  const reasonsOf = (replication: ApiReplication) =>
    conditionsOf({ revision: 9, following: SOURCE, replication }, { follow: { ...following, state: 'TakenOver' } })
      .reasons;
  assert.deepEqual(reasonsOf(fenced), ['True Healthy', 'False AsExpected']);
  assert.deepEqual(reasonsOf({ ...fenced, replaced: true }), ['False ClusterReplaced', 'False AsExpected']);
});

test('a standby is Degraded while its follower fails or does not run, but not during a short outage', () => {
  const problem = 'the source rejected the user name or password: check --source-user';
  const first = conditionsOf({ revision: 1, replication: { ...awaiting, problem } });
  assert.equal(first.reasons[1], 'True FollowerFailing');
  assert.match(
    first.message,
    /rejected the user name or password: in spec.bootstrap.follow.*kubectl logs deployment\/db-follower/,
  );
  const syncedAgo = (seconds: number) => ({ synced: { revision: 9, time: secondsAgo(seconds) } });
  assert.equal(standbyConditions({ problem, ...syncedAgo(10) }).reasons[1], 'False AsExpected');
  assert.equal(standbyConditions({ problem, ...syncedAgo(70) }).reasons[1], 'True FollowerFailing');
  assert.equal(
    standbyConditions({ active_at: secondsAgo(130), ...syncedAgo(130) }).reasons[1],
    'True FollowerNotRunning',
  );
  assert.equal(conditionsOf({ revision: 9 }).reasons[1], 'True CannotFollow');
});

test('a standby that loses spec.bootstrap before it reaches its source says how to continue', () => {
  assert.equal(
    look({ revision: 1, replication: awaiting }, {}, null).plan.reason,
    'the cluster was bootstrapped as a standby and rejects writes: restore spec.bootstrap.follow, or recreate the cluster',
  );
});

test('a standby that is pointed at another source records that one', () => {
  const { action } = look({ revision: 9, following: '00000000000000ee' }, { follow: following });
  assert.deepEqual(action?.kind === 'Record' && action.status.follow, { ...following, clusterID: '00000000000000ee' });
});

test("the follower reads the source's root password from a read-only file", () => {
  const [pod] = look({ revision: 1 }, {}, { rootPasswordSecretRef: { name: 'etcd', key: 'root' } }).pods;
  const { args, volumeMounts } = pod!.containers[0]!;
  const volume = pod!.volumes!.find(({ secret }) => secret?.secretName === 'etcd')!;
  const mount = volumeMounts!.find(({ name }) => name === volume.name)!;
  assert.deepEqual(volume.secret, {
    secretName: 'etcd',
    items: [{ key: 'root', path: 'password' }],
    defaultMode: 0o440,
  });
  assert.equal(mount.readOnly, true);
  assert.deepEqual(args!.slice(2), ['--source-user=root', `--source-password-file=${mount.mountPath}/password`]);
});
