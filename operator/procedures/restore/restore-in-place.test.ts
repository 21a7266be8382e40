/** The refusals and the rare turns of a restore. test/operator/simulation/administrator/ runs whole restores. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../../client/api/status.ts';
import type { RaftClusterStatus } from '../../api/types.ts';
import { decideBackups } from '../../backups/decide-backups.ts';
import { actionKey } from '../../decide/blocked-actions.ts';
import { decide } from '../../decide/decide.ts';
import { checkSafety } from '../../gate/gate.ts';
import {
  clusterId,
  configurationOf,
  instanceOf,
  ledInstances,
  podOf,
  reportedStatusOf,
  startMs,
  volumeOf,
  votersSet,
} from '../../observe/testing/healthy.ts';
import type { SetView } from '../../observe/types.ts';
import { backupJob } from '../../resources/backup-job.ts';
import { statusOf } from '../../status/status-of.ts';
import { externalBlocker, SOON_MS, skip, wait } from '../rule.ts';
import { liftFence } from './fence.ts';
import { restorer } from './objects/restorer.ts';
import { restoreInPlace } from './restore-in-place.ts';
import { requestedView, type Scene, target } from './testing/requested.ts';

function recorded(scene: Scene) {
  const { action } = decide(requestedView(scene));
  return action?.kind === 'Record' ? action.status.restore : undefined;
}

const withLeader = (change: Partial<ApiStatus>) =>
  ledInstances([0, { report: { kind: 'Responded', status: reportedStatusOf(0, change) } }]);
const fenced = (revision: number) =>
  withLeader({
    revision,
    following: '0000000000000001',
    replication: { state: 'Fenced', complete: true, epoch: 1, attempt: startMs },
  });
const withVolume = (change: object) => ({
  observed: { instances: ledInstances([1, { volume: volumeOf(1, change) }]) },
});

const refused: Readonly<Record<string, readonly [Scene, RegExp]>> = {
  'a paused cluster': [{ spec: { paused: true } }, /paused/],
  'a paused quorum recovery, which would never finish': [
    {
      spec: { paused: true },
      status: { quorumRecovery: { step: 'Recovering', nonce: 'n', survivors: [], lost: [], since: '' } },
    },
    /paused/,
  ],
  'a hibernating cluster': [{ spec: { replicas: 0 } }, /hibernating/],
  'a cluster without backups': [{ spec: { backup: undefined } }, /set spec.backup/],
  'a standby': [{ observed: { instances: withLeader({ following: 'ff' }) } }, /standby/],
  'a standby that does not respond': [{ spec: { bootstrap: { follow: { endpoints: ['http://a'] } } } }, /standby/],
  'a request for another cluster': [{ request: { replaces: 'ff' } }, /cluster ID has changed/],
  'older members': [{ status: { currentVersion: '0.12.0' } }, /upgrade them to 0.13.0/],
  'a failed template': [{ status: { failedTemplate: { hash: 'h', reason: 'r', message: 'm' } } }, /fix the spec/],
  'a claim that the operator cannot delete': [{ observed: { volumeObstacle: 'forbidden' } }, /forbidden/],
  'a borrowed volume': [withVolume({ ownerUid: null }), /never deletes volume data-db-1/],
  'a retained volume that a new member would mount': [withVolume({ isReleased: true }), /never deletes/],
  'a volume that has outgrown the spec': [withVolume({ requestedBytes: 2 ** 32 }), /raise spec.storage.size to 4Gi/],
  'a volume of another cluster': [withVolume({ clusterId: 'ff' }), /data-db-1 holds data of cluster ff/],
  'differing members': [
    { observed: { comparison: { kind: 'Differs', members: [], isDecided: false } } },
    /--skip-last-backup/,
  ],
  'a member that may run on an unready node': [
    { observed: { instances: ledInstances([1, { pod: podOf(1, { node: { ...podOf(1).node!, isReady: false } }) }]) } },
    /node node-1 is not ready/,
  ],
};

for (const [name, [scene, message]] of Object.entries(refused)) {
  test(`a restore is refused for ${name}, until the members have stopped`, () => {
    for (const step of [undefined, 'Verifying', 'Stopping'] as const) {
      const restore = recorded({ ...scene, ...(step && { step }) });
      assert.equal(restore?.step, 'Failed');
      assert.match(restore.message!, message);
    }
    assert.notEqual(recorded({ ...scene, step: 'Deleting' })?.step, 'Failed');
  });
}

test('a former standby, and a cluster with the fence of an earlier restore, can be restored', () => {
  const follow = { clusterID: 'ff', state: 'TakenOver' } as const;
  assert.equal(
    recorded({ spec: { bootstrap: { follow: { endpoints: ['http://a'] } } }, status: { follow } })?.step,
    'Verifying',
  );
  assert.equal(recorded({ observed: { instances: fenced(9) } })?.step, 'Verifying');
});

test('a request acts once, and not on a copy of the RaftCluster', () => {
  for (const step of ['Done', 'Failed'] as const) assert.equal(recorded({ step }), undefined);
  assert.equal(recorded({ request: { uid: 'original' } }), undefined);
});

test('a restore pod that cannot start yet is awaited, but not beyond the deadline', () => {
  const observed = { restorer: { kind: 'Failed', problem: 'no node' } } as const;
  assert.equal(recorded({ step: 'Verifying', observed }), undefined);
  const late = recorded({ step: 'Verifying', observed: { ...observed, nowMs: startMs + 600_000 } });
  assert.match(late!.message!, /after 600 seconds.*no node/);
});

test('a request that an older CRD cannot record does not keep the operator from its other work', () => {
  const key = actionKey(decide(requestedView()).action!);
  const problem = 'the CustomResourceDefinition is older';
  const blocked = [
    { key, kind: 'Record', task: 'record', cause: 'Failed', problem, advice: null, attempts: 1 },
  ] as const;
  const instances = ledInstances([1, { volume: volumeOf(1, { incarnation: null }) }]);
  assert.equal(decide(requestedView({ observed: { blocked, instances } })).action?.kind, 'MarkVolume');
});

test('writes continue while an earlier backup runs, because the last backup would wait for it', () => {
  const scene = { step: 'Verifying', observed: { runningBackup: 'db-nightly', nowMs: startMs + 600_000 } } as const;
  assert.equal(recorded(scene), undefined);
  assert.match(decide(requestedView(scene)).plan.blockers[0]!, /db-nightly/);
  assert.equal(recorded({ step: 'Verifying' })?.step, 'Fencing');
});

test('a RaftCluster that a tool such as Velero has recreated does not wait for volumes once it restores a backup', () => {
  const { plan, desired } = decide(
    requestedView({
      step: 'Bootstrapping',
      status: { hasFormed: undefined, clusterID: undefined },
      observed: {
        origin: { kind: 'Restored', missingSecrets: [] },
        nowMs: startMs + 600_000,
        sets: { Voters: null, Readers: null },
        instances: [],
        configuration: null,
      },
    }),
  );
  assert.deepEqual([plan.reason, desired.mayApply], ['the StatefulSet is being created', true]);
});

test('a restore fails if the members have started from other data than its target', () => {
  // Some provisioners give a new claim the directory of the deleted claim with its name.
  const endWith = (status: RaftClusterStatus) =>
    JSON.stringify(restoreInPlace(requestedView({ step: 'Bootstrapping', status })));
  assert.match(endWith({}), /"step":"Failed".*were not empty/);
  assert.match(endWith({ restored: { from: '/data/backups' } }), /"step":"Done"/);
});

test('a cluster that was imported from etcd is fenced under its etcd ID', () => {
  const configuration = { ...configurationOf(3), etcd_cluster_id: 'e7cd' };
  const { action } = decide(requestedView({ step: 'Fencing', observed: { configuration, isLastBackupReady: true } }));
  assert.match(JSON.stringify(action), /"kind":"Fence","cluster":"e7cd"/);
});

test('the members stop only if the last backup has the fenced revision', () => {
  const conditions = [
    { type: 'Complete', status: 'True' as const, reason: 'Proved', message: '', lastTransitionTime: '' },
  ];
  const stepWith = (revision: number, instances = fenced(9)) =>
    recorded({ step: 'BackingUp', observed: { instances, lastBackup: { conditions, clusterID: clusterId, revision } } })
      ?.step;
  assert.deepEqual(
    [stepWith(9), stepWith(8), stepWith(9, fenced(10)), stepWith(9, withLeader({ revision: 9 }))],
    ['Stopping', 'BackingUp', 'Failed', 'Failed'],
  );
});

test('a last backup that does not finish stops the writes only until the deadline', () => {
  const running = {
    type: 'Complete',
    status: 'False',
    reason: 'Running',
    message: 'No node.',
    lastTransitionTime: '',
  } as const;
  const after = (ms: number) =>
    recorded({
      step: 'BackingUp',
      observed: { instances: fenced(9), nowMs: startMs + ms, lastBackup: { conditions: [running] } },
    });
  assert.equal(after(599_000), undefined);
  assert.match(after(600_000)!.message!, /progressDeadlineSeconds.*No node/);
});

test('nothing is deleted while a member runs, a StatefulSet may start one, or no pod serves the target', () => {
  const stopped = ledInstances().map((instance) => ({ ...instance, pod: null, report: null }));
  const stepWith = (change: Scene['observed']) => {
    const sets = { Voters: { ...votersSet, replicas: 0 }, Readers: null };
    const observed = { sets, instances: stopped, configuration: null, ...change };
    return recorded({ step: 'Stopping', observed })?.step;
  };
  assert.equal(stepWith({}), 'Deleting');
  assert.equal(stepWith({ instances: ledInstances() }), undefined);
  assert.equal(
    stepWith({ sets: { Voters: { ...votersSet, replicas: 0, isObserved: false }, Readers: null } }),
    undefined,
  );
  assert.equal(stepWith({ restorer: null }), 'Stopping');
  const dispose = { kind: 'DisposeVolume', volume: volumeOf(0), ownerUid: 'cluster-uid' } as const;
  assert.match(checkSafety(requestedView({ step: 'Deleting' }), dispose)!, /is kept/);
});

test('a restore that waits for the members to stop names the pods that remain', () => {
  const blockersWith = (...running: readonly number[]) => {
    const instances = ledInstances().map((instance) => ({
      ...instance,
      pod: running.includes(instance.ordinal) ? instance.pod : null,
      report: null,
    }));
    const sets = { Voters: { ...votersSet, replicas: 0, isObserved: false }, Readers: null };
    return decide(requestedView({ step: 'Stopping', observed: { sets, instances, configuration: null } })).plan
      .blockers;
  };
  assert.deepEqual(blockersWith(0, 2), ['the members have not stopped: db-0, db-2']);
  assert.deepEqual(blockersWith(), ['the members have not stopped']);
});

test('both StatefulSets are deleted before the volumes, so that none keeps its former claim template', () => {
  const instances = ledInstances().map((instance) => ({ ...instance, pod: null, report: null }));
  const stopped = { ...votersSet, replicas: 0 };
  const deleted = (Voters: SetView | null, Readers: SetView | null) => {
    const observed = { sets: { Voters, Readers }, instances, configuration: null };
    const { action } = decide(requestedView({ step: 'Deleting', observed }));
    return action?.kind === 'DeleteSet' ? action.set : action?.kind;
  };
  assert.deepEqual(
    [deleted(stopped, stopped), deleted(null, stopped), deleted(null, null)],
    ['Voters', 'Readers', 'DisposeVolume'],
  );
});

test('after the deletion, the cluster never starts empty or from spec.bootstrap, and another target can be requested', () => {
  const status = { hasFormed: undefined, clusterID: undefined };
  const observed = { instances: [], configuration: null, sets: { Voters: null, Readers: null } };
  const scene = { step: 'Bootstrapping', status, observed } as const;
  const { spec } = requestedView({ ...scene, spec: { bootstrap: { etcd: {} } } });
  assert.deepEqual([spec.bootstrap?.etcd, spec.bootstrap?.restore?.archive?.clusterId], [undefined, clusterId]);
  const { plan, desired } = decide(requestedView({ ...scene, spec: { backup: undefined } }));
  assert.deepEqual([plan.blockers, desired.mayApply], [['set spec.backup again'], false]);

  const { restore } = requestedView(scene).status;
  const source = { clusterID: clusterId, revision: 9 };
  const revised = recorded({ ...scene, status: { ...status, restore }, request: { replaces: null, source } });
  assert.deepEqual([revised?.source, revised?.target, revised?.former], [source, undefined, restore!.former]);
});

test('the restore pod has the identity of a backup pod', () => {
  const { template } = restorer(requestedView({ step: 'Verifying' }).cluster, { image: 'i' })!.spec!;
  assert.equal(template.spec!.serviceAccountName, 'db-backup');
  assert.equal(template.metadata!.labels!['app.kubernetes.io/name'], 'quorate-backup');
});

test('a restore holds back scheduled backups, prunes nothing, and backs up the old and the new cluster', () => {
  const spec = { backup: { destination: { volume: { claimName: 'backups' } }, schedule: '0 3 * * *' } };
  const clusterAt = (step: NonNullable<Scene['step']>) => requestedView({ spec, step }).cluster;
  const steps = (step: NonNullable<Scene['step']>) => decideBackups(clusterAt(step), [], startMs).steps;
  assert.deepEqual(steps('Verifying'), []);
  for (const step of ['Fencing', 'BackingUp'] as const)
    assert.deepEqual(steps(step), [{ kind: 'Schedule', name: 'db-last', dueMs: null }]);
  assert.deepEqual(steps('Done'), [{ kind: 'Schedule', name: 'db-first-00000000', dueMs: startMs }]);
  const cluster = clusterAt('BackingUp');
  assert.doesNotMatch(
    JSON.stringify(backupJob(cluster, cluster.spec.backup!, 'i', { name: 'db-last', uid: 'u' })),
    /--keep/,
  );
});

const lastBackupAs = (reason: string, message = '', revision = 9) => ({
  conditions: [{ type: 'Complete', status: 'False' as const, reason, message, lastTransitionTime: '' }],
  clusterID: clusterId,
  revision,
});
const withFlag = { request: { skipsLastBackup: true } } as const;

/** Continues from a status that the operator has recorded. */
function resumed(restore: RaftClusterStatus['restore'], scene: Scene) {
  return recorded({ ...scene, status: { restore: restore! } });
}

test('writes stop only once the pod of the last backup runs, and until then the status says why', () => {
  const lastBackup = lastBackupAs('Running', 'The backup pod cannot start: exceeded quota.');
  const view = requestedView({ step: 'Fencing', observed: { lastBackup } });
  const decision = decide(view);
  assert.equal(decision.action, null);
  assert.match(decision.plan.blockers[0]!, /db-last, has not started, so writes continue: .*exceeded quota/);
  const available = statusOf(view, decision, view.status).conditions!.find(({ type }) => type === 'Available');
  assert.equal(available?.status, 'True');
  const late = recorded({ step: 'Fencing', observed: { lastBackup, nowMs: startMs + 600_000 } });
  assert.partialDeepStrictEqual(late, { step: 'Failed' });
  const { action } = decide(requestedView({ step: 'Fencing', observed: { lastBackup, isLastBackupReady: true } }));
  assert.equal(action?.kind, 'SetFence');
});

test('only the pod of the last backup waits for the fence', () => {
  const { cluster } = requestedView({ step: 'Fencing' });
  const jobOf = (name: string) => JSON.stringify(backupJob(cluster, cluster.spec.backup!, 'i', { name, uid: 'u' }));
  assert.match(jobOf('db-last'), /QUORATE_AWAIT_FENCE_SECONDS","value":"600"/);
  assert.doesNotMatch(jobOf('other'), /AWAIT_FENCE/);
});

test('a last backup from before the fence is repeated once', () => {
  const observed = { instances: fenced(9), lastBackup: lastBackupAs('Proved', '', 8) };
  const second = recorded({ step: 'BackingUp', observed });
  assert.match(second!.former!.lastBackup!, /^db-last-[0-9a-f]{8}$/);
  assert.match(resumed(second, { observed })!.message!, /may lack writes/);
});

test('with --skip-last-backup, a quorum before the members stop gets a last backup', () => {
  const noQuorum = { ...withFlag, observed: { configuration: null } };
  const verifying = recorded(noQuorum);
  assert.equal(resumed(verifying, withFlag)?.step, 'Fencing');
  const stopping = resumed(verifying, noQuorum);
  assert.deepEqual([stopping?.step, stopping?.former?.lastBackup], ['Stopping', undefined]);
  assert.match(resumed(stopping, withFlag)!.former!.lastBackup!, /^db-last-/);
  const sets = { Voters: { ...votersSet, replicas: 0 }, Readers: null };
  assert.equal(resumed(stopping, { ...withFlag, observed: { sets } }), undefined);
});

test('with --skip-last-backup, a failed or overdue last backup is neither offered nor tried again', () => {
  for (const step of ['Fencing', 'BackingUp'] as const) {
    for (const observed of [{ lastBackup: lastBackupAs('Failed') }, { nowMs: startMs + 600_000 }]) {
      const stopping = recorded({ ...withFlag, step, observed });
      assert.deepEqual([stopping?.step, stopping?.former?.lastBackup], ['Stopping', undefined]);
      assert.equal(decide(requestedView({ ...withFlag, status: { restore: stopping! } })).action?.kind, 'ScaleSet');
    }
  }
});

test('the revision of a backup in an earlier destination is not reused', () => {
  const backup = { scope: { id: 'earlier', changes: 1, earlierRevision: 5000 } };
  assert.equal(recorded({ status: { backup } })?.former?.revision, 5000);
});

const outcomeOf = (scene: Scene) => restoreInPlace(requestedView(scene));
const waitFor = (blocker: string) => wait('the cluster is being restored', [blocker], { requeueAfterMs: SOON_MS });
const withoutPods = ledInstances().map((instance) => ({ ...instance, pod: null, report: null }));
const withoutLeader = ledInstances([0, { report: null }]);

test('a restore is not refused for a volume or a node that cannot affect the new members', () => {
  const onNode = (change: object) => ({ pod: podOf(1, { node: { ...podOf(1).node!, isReady: false, ...change } }) });
  const retained = instanceOf(3, { pod: null, report: null, volume: volumeOf(3, { isReleased: true }) });
  for (const instances of [
    ledInstances([1, { pod: null, report: null, volume: null }]),
    ledInstances([1, { volume: volumeOf(1, { isTerminating: true, ownerUid: null }) }]),
    [...ledInstances(), retained],
    ledInstances([1, onNode({ exists: false })]),
    ledInstances([1, onNode({ isOutOfService: true })]),
  ])
    assert.equal(recorded({ observed: { instances } })?.step, 'Verifying');
});

test('with --skip-last-backup, members whose data differs stop without a last backup', () => {
  const scene = { ...withFlag, observed: { comparison: { kind: 'Differs', members: [], isDecided: false } } } as const;
  const stopping = resumed(recorded(scene), scene);
  assert.deepEqual([stopping?.step, stopping?.former?.lastBackup], ['Stopping', undefined]);
  assert.partialDeepStrictEqual(outcomeOf({ ...scene, status: { restore: stopping } }), {
    action: { kind: 'ScaleSet', replicas: 0 },
  });
});

test('a missing StatefulSet does not count as a quorum that has returned', () => {
  const noQuorum = { ...withFlag, observed: { configuration: null } };
  const restore = resumed(recorded(noQuorum), noQuorum);
  const observed = { sets: { Voters: null, Readers: null } };
  assert.deepEqual(
    outcomeOf({ ...withFlag, status: { restore }, observed }),
    waitFor('the members have not stopped: db-0, db-1, db-2'),
  );
});

test('a restore pod that reports no state has not verified the target', () => {
  for (const restorer of [null, { kind: 'Serving', url: 'http://p' }] as const)
    assert.deepEqual(
      outcomeOf({ step: 'Verifying', observed: { restorer } }),
      externalBlocker('the restore pod has not started'),
    );
});

test('at every later step, another restore pod must restore the verified timeline and revision', () => {
  const pinned = { clusterID: clusterId, timeline: 1, revision: 7 };
  const observed = { restorer: { kind: 'Serving', url: 'http://q', state: { ...target, pod: 'q' } } } as const;
  for (const step of ['Fencing', 'BackingUp', 'Stopping', 'Deleting', 'Bootstrapping'] as const) {
    const restore = requestedView({ step }).status.restore!;
    const isPinnedAgain = (source: typeof restore.source): boolean => {
      const status = { hasFormed: step !== 'Bootstrapping', restore: { ...restore, source } };
      const outcome = outcomeOf({ status, observed });
      if (outcome.kind !== 'Action' || outcome.action.kind !== 'Record') return false;
      assert.deepEqual(outcome.action.status, { restore: { ...restore, source: pinned } });
      return true;
    };
    const sources = [{ ...pinned, revision: 8 }, { ...pinned, timeline: 2 }, pinned];
    assert.deepEqual(sources.map(isPinnedAgain), [true, true, false], step);
  }
});

test("only this restore's own, complete fence counts as stopped writes", () => {
  const fencing = (change: object) => {
    const replication = { state: 'Fenced', complete: true, epoch: 1, attempt: startMs, ...change } as const;
    const instances = withLeader({ revision: 9, following: '0000000000000001', replication });
    return outcomeOf({ step: 'Fencing', observed: { instances, isLastBackupReady: true } });
  };
  assert.partialDeepStrictEqual(fencing({}), { action: { status: { restore: { step: 'BackingUp' } } } });
  for (const change of [{ attempt: startMs - 1 }, { state: 'Following' }])
    assert.partialDeepStrictEqual(fencing(change), { action: { change: { kind: 'Fence', attempt: startMs } } });
});

test('the fence of a switchover is not lifted', () => {
  const replication = { state: 'Fenced', complete: true, epoch: 1, attempt: 5 } as const;
  const liftWith = (following: string) => {
    const view = requestedView({ step: 'Failed', observed: { instances: withLeader({ following, replication }) } });
    return liftFence({ ...view, configuration: configurationOf(3) });
  };
  assert.equal(liftWith('00000000000000ff'), skip);
  assert.partialDeepStrictEqual(liftWith('0000000000000001'), { action: { change: { kind: 'Unfence', attempt: 5 } } });
});

test('writes also stop if the last backup has finished before the fence', () => {
  assert.partialDeepStrictEqual(outcomeOf({ step: 'Fencing', observed: { lastBackup: lastBackupAs('Proved') } }), {
    action: { kind: 'SetFence' },
  });
});

test('the fence needs a quorum and its leader, and the blocker suggests the flag only if it is missing', () => {
  const problem = 'no quorum has stopped the writes';
  for (const change of [{ configuration: null }, { instances: withoutLeader }]) {
    const scene = { step: 'Fencing', observed: { isLastBackupReady: true, ...change } } as const;
    assert.deepEqual(
      outcomeOf(scene),
      waitFor(`${problem}: to restore without a last backup, pass --skip-last-backup`),
    );
    assert.deepEqual(outcomeOf({ ...scene, ...withFlag }), waitFor(problem));
  }
});

test('a verified last backup counts only if it is of this cluster, and a leader confirms the fence', () => {
  const lastBackup = lastBackupAs('Proved');
  const foreign = { instances: fenced(9), lastBackup: { ...lastBackup, clusterID: 'ff' } };
  assert.equal(recorded({ step: 'BackingUp', observed: foreign })?.step, 'BackingUp');
  const observed = { instances: withoutLeader, lastBackup };
  assert.deepEqual(outcomeOf({ step: 'BackingUp', observed }), waitFor('no leader responds'));
  assert.partialDeepStrictEqual(recorded({ step: 'BackingUp', observed: { ...observed, nowMs: startMs + 600_000 } }), {
    step: 'Failed',
    message: 'after 600 seconds (spec.progressDeadlineSeconds), no leader responds',
  });
});

test('the members are not stopped while no pod serves the verified state', () => {
  const restore = {
    ...requestedView({ step: 'Stopping' }).status.restore!,
    source: { clusterID: clusterId, ...target },
  };
  const scene = { status: { restore }, observed: { restorer: null } };
  assert.deepEqual(outcomeOf(scene), waitFor('no restore pod serves the verified state'));
  const sets = { Voters: { ...votersSet, replicas: 0 }, Readers: null };
  assert.deepEqual(
    outcomeOf({ ...scene, observed: { restorer: null, sets, instances: withoutPods } }),
    waitFor('no restore pod serves the verified state'),
  );
});

test('the deletion awaits terminating volumes, and leaves retained ones alone', () => {
  const deleting = (volume: ReturnType<typeof volumeOf> | null) => {
    const instances = [instanceOf(0, { pod: null, report: null, volume })];
    return outcomeOf({ step: 'Deleting', observed: { sets: { Voters: null, Readers: null }, instances } });
  };
  assert.deepEqual(deleting(volumeOf(0, { isTerminating: true })), waitFor('volume data-db-0 is being deleted'));
  for (const volume of [null, volumeOf(0, { isReleased: true })])
    assert.partialDeepStrictEqual(deleting(volume), { action: { status: { restore: { step: 'Bootstrapping' } } } });
});

test('the status forgets everything about the deleted cluster', () => {
  const observed = { sets: { Voters: null, Readers: null }, instances: [], configuration: null };
  const outcome = outcomeOf({ step: 'Deleting', observed });
  assert.ok(outcome.kind === 'Action' && outcome.action.kind === 'Record');
  const removed = Object.entries(outcome.action.status).filter(([, value]) => value === undefined);
  assert.equal(
    removed.map(([field]) => field).join(' '),
    'clusterID hasFormed founding restored members dataFormat hibernation rollout replacing leaving lastMove ' +
      'quorumRecovery dataMismatch volumeGrowth',
  );
});

test('a restore is done only once the new cluster has a quorum and the required authentication', () => {
  const scene = { step: 'Bootstrapping', status: { restored: { from: 'backups' } } } as const;
  const withAuthentication = (auth_enabled: boolean) =>
    outcomeOf({ ...scene, spec: { authentication: 'Enabled' }, observed: { instances: withLeader({ auth_enabled }) } });
  assert.equal(outcomeOf({ ...scene, observed: { configuration: null } }), skip);
  assert.equal(withAuthentication(false), skip);
  assert.partialDeepStrictEqual(withAuthentication(true), { action: { event: { reason: 'RestoreFinished' } } });
});

test('the restore pod verifies the state in an init container, which reports the result and serves nothing', () => {
  const { spec } = restorer(requestedView({ step: 'Verifying' }).cluster, { image: 'i' })!.spec!.template;
  const [server, verifier] = [spec!.containers[0]!, spec!.initContainers![0]!];
  assert.deepEqual(server.args, [...verifier.args!, '--serve=2380', '--token-file=/etc/quorate/admin/token']);
  assert.deepEqual(verifier.env, [...server.env!, { name: 'QUORATE_REPORT_FILE', value: '/dev/termination-log' }]);
});
