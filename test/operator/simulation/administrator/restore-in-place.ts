/** Restores a cluster from its own backups while an application writes, and then loses its namespace. */
import assert from 'node:assert/strict';
import { REVISION_GAP, restoredRevision } from '../../../../node/formats/revision-clock.ts';
import { annotations } from '../../../../operator/api/names.ts';
import { encodeRestoreRequest, requestDigest } from '../../../../operator/api/restore-request.ts';
import type { RestoreSource, RestoreStatus } from '../../../../operator/api/restore-status.ts';
import { apiVersion } from '../../../../operator/api/types.ts';
import { raftClusterKind } from '../../../../operator/observe/cluster-kind.ts';
import { ModelBackups, type State } from '../model-backups.ts';
import { memberPods } from '../pods.ts';
import { NAME, NAMESPACE } from '../stored-cluster.ts';
import { type AdminStage, createCluster, deleteNamespace, readyReason } from './stage.ts';

const backup = { destination: { s3: { bucket: 'backups' } } };
/** Far ahead of the revision clock, as after a quorum recovery of a restored cluster. */
const AHEAD = 100_000_000_000_000;
const MAX_STEPS = 1500;

const mishaps = [
  'none',
  'withdrawal',
  'lost restore pod',
  'running backup',
  'failed backup',
  'missed target',
  'lost quorum',
  'returning quorum',
  'refused pod',
  'older image',
] as const;

export async function restoreInPlace(stage: AdminStage): Promise<void> {
  const { store, cluster, members, trace, pick, editSpec, settle } = stage;
  const destination = new ModelBackups(stage);
  editSpec({ backup, readReplicas: pick([0, 1]) });
  await settle();
  const former = cluster.status().clusterID!;
  const raft = members.rafts.get(former)!;
  raft.isAuthEnabled = pick([true, false]);
  raft.revision = 100;
  const target = destination.takeBackup();
  raft.revision = pick([200, AHEAD]);
  await settle();

  const mishap = pick(mishaps);
  const skipsLastBackup = mishap === 'lost quorum' || mishap === 'returning quorum' || pick([false, false, true]);
  const preventsBackup = mishap === 'lost quorum' || mishap === 'failed backup' || mishap === 'refused pod';
  trace.push(`administrator: restores the cluster in place (${mishap}${skipsLastBackup ? ', with the flag' : ''})`);
  const watched = watchRestore(stage, destination, skipsLastBackup && preventsBackup);
  destination.ignoresFence = mishap === 'older image';
  if (mishap === 'refused pod') refuseBackupPods(stage, destination, () => raft.fence !== undefined);
  if (mishap === 'returning quorum') loseQuorumBriefly(stage, destination);
  destination.failsBackups = mishap === 'failed backup';
  if (mishap === 'running backup' && !skipsLastBackup) runEarlierBackup(stage, () => raft.fence !== undefined);
  if (mishap === 'lost quorum') {
    for (const directory of members.directories.values()) directory.isDamaged = true;
    // The last known revision precedes a quorum recovery.
    const lastProved = { revision: Math.max(1, raft.revision - REVISION_GAP) };
    store.patch(raftClusterKind.kind, NAMESPACE, NAME, { status: { backup: { lastProved } } });
  }
  const source = { clusterID: former, ...(mishap === 'missed target' && { revision: 150 }) };
  const at = pick(['Verifying', 'Fencing', 'BackingUp', 'Stopping', 'Deleting', 'Bootstrapping'] as const);
  let isStruck = false;
  const end = await runRestore(stage, source, skipsLastBackup, ({ step }) => {
    if (step !== at || isStruck) return;
    isStruck = true;
    if (mishap === 'withdrawal') annotate(stage, null);
    if (mishap === 'lost restore pod') destination.loseRestorePod();
  });
  watched.stopWriting();
  await settle();

  const isTooLate = at === 'Deleting' || at === 'Bootstrapping';
  const mustFail =
    (preventsBackup && !skipsLastBackup) ||
    mishap === 'missed target' ||
    (mishap === 'withdrawal' && isStruck && !isTooLate);
  assert.equal(end.step, mustFail ? 'Failed' : 'Done', end.message);
  if (mustFail) {
    assert.equal(cluster.status().clusterID, former, 'a failed restore has replaced the cluster');
    assert.equal(raft.fence, undefined, 'writes do not resume');
  } else {
    const { clusterID, founding } = cluster.status();
    assert.notEqual(clusterID, former);
    assert.equal(end.former?.lastBackup === undefined, preventsBackup, 'the undo is offered or withheld wrongly');
    assert.deepEqual(watched.restoredState(), target, 'the cluster has another state than the requested one');
    assert.ok(restoredRevision(target.revision, founding!.restored_at_ms!) > raft.revision, 'revisions are reused');
    // Damaged members do not report whether authentication was on.
    if (mishap !== 'lost quorum')
      assert.equal(members.rafts.get(clusterID!)!.isAuthEnabled === true, raft.isAuthEnabled);
  }
  watched.end();
  await recoverFromDisaster(stage, destination);
}

/** The last backup would wait for this one, so writes must continue until it ends. */
function runEarlierBackup({ store, onEveryStep }: AdminStage, isFenced: () => boolean): void {
  const metadata = { namespace: NAMESPACE, name: 'earlier' };
  const status = { conditions: [{ reason: 'Running', message: '' }] };
  store.create({ apiVersion, kind: 'RaftBackup', metadata, spec: { clusterName: NAME }, status });
  let remainingSteps = 100;
  onEveryStep(() => {
    if (remainingSteps === 0) return;
    assert.ok(!isFenced(), 'writes stop while an earlier backup runs');
    if (--remainingSteps === 0) store.delete('RaftBackup', NAMESPACE, metadata.name);
  });
}

/** The cluster must serve, and the status must show the cause, until the deadline. */
function refuseBackupPods(stage: AdminStage, destination: ModelBackups, isFenced: () => boolean): void {
  destination.refusesBackupPods = true;
  stage.editSpec({ progressDeadlineSeconds: 120 });
  let isExplained = false;
  stage.onEveryStep(() => {
    assert.ok(!isFenced(), 'writes stop although the last backup cannot start');
    const { restore, plan } = stage.cluster.status();
    isExplained ||= plan?.blockers.some((blocker) => blocker.includes('exceeded quota')) === true;
    if (restore?.message?.includes('last backup')) assert.ok(isExplained, 'the wait has not shown its cause');
  });
}

/** The members return, and accept writes, while the restore pod verifies the target. */
function loseQuorumBriefly({ cluster, members, onEveryStep }: AdminStage, destination: ModelBackups): void {
  const directories = [...members.directories.values()];
  const former = cluster.status().clusterID!;
  for (const directory of directories) directory.isDamaged = true;
  destination.isSlow = true;
  let stepsWithQuorum = 0;
  onEveryStep(() => {
    if (!destination.isSlow || cluster.status().restore?.step !== 'Verifying') return;
    for (const directory of directories) directory.isDamaged = false;
    if (members.hasQuorum(former) && ++stepsWithQuorum === 10) destination.isSlow = false;
  });
}

/** GitOps applies the manifest to an empty namespace. */
async function recoverFromDisaster(stage: AdminStage, destination: ModelBackups): Promise<void> {
  const { store, cluster, trace, pick, settle } = stage;
  const { bootstrap: _, ...spec } = cluster.spec();
  const newest = destination.takeBackup();
  const ifBackupsExist = pick(['Stop', 'Restore']);
  trace.push(`administrator: loses the namespace (${ifBackupsExist})`);
  await deleteNamespace(stage);
  const watched = watchRestoredState(stage, destination);
  createCluster(stage, { ...spec, backup: { ...backup, ifBackupsExist } });
  await stage.proceed(40);
  await settle();
  if (ifBackupsExist === 'Stop') {
    assert.equal(readyReason(stage), 'BackupsExist');
    assert.deepEqual([memberPods(store), store.list('PersistentVolumeClaim')], [[], []], 'a member has started');
    await runRestore(stage, { clusterID: newest.clusterId }, false, () => {});
    await settle();
  }
  assert.deepEqual(watched(), newest, 'the cluster does not have its latest state');
}

async function runRestore(
  stage: AdminStage,
  source: RestoreSource,
  skipsLastBackup: boolean,
  onStep: (restore: RestoreStatus) => void,
): Promise<RestoreStatus> {
  const { store, cluster } = stage;
  const { uid } = store.get(raftClusterKind.kind, NAMESPACE, NAME)!.metadata;
  const replaces = cluster.status().clusterID ?? null;
  const request = encodeRestoreRequest({ uid, replaces, source, skipsLastBackup, requestedAt: '' });
  annotate(stage, request);
  stage.crashAfterEveryAction(true);
  for (let step = 0; step < MAX_STEPS; step++) {
    await stage.proceed(1);
    const { restore } = cluster.status();
    if (restore?.request !== requestDigest(request)) continue;
    onStep(restore);
    if (restore.step !== 'Done' && restore.step !== 'Failed') continue;
    stage.crashAfterEveryAction(false);
    return restore;
  }
  throw new Error(`the restore does not end: ${JSON.stringify(cluster.status().plan)}`);
}

function annotate({ store }: AdminStage, request: string | null): void {
  store.patch(raftClusterKind.kind, NAMESPACE, NAME, { metadata: { annotations: { [annotations.restore]: request } } });
}

/** Writes to the current cluster whenever it accepts writes, and checks the restore's invariants after every step. */
function watchRestore(stage: AdminStage, destination: ModelBackups, mayLoseWrites: boolean) {
  const { store, cluster, members } = stage;
  const former = cluster.status().clusterID!;
  const raft = members.rafts.get(former)!;
  const claims = store.list('PersistentVolumeClaim').map(({ metadata }) => metadata);
  let [isWriting, isWatching] = [true, true];
  stage.onEveryStep(() => {
    if (!isWatching) return;
    if (isWriting && raft.fence === undefined && members.hasQuorum(former)) raft.revision++;
    const isDeleting = claims.some(({ name, uid }) => {
      const now = store.get('PersistentVolumeClaim', NAMESPACE, name)?.metadata;
      return now?.uid !== uid || now.deletionTimestamp !== undefined;
    });
    if (!isDeleting) return;
    assert.ok(destination.restored.size > 0, 'a claim is deleted before the target is verified');
    const pods = memberPods(store);
    const stale = pods.find(({ metadata }) => claims.some(({ uid }) => uid === metadata.annotations?.['volume-uid']));
    assert.equal(stale?.metadata.name, undefined, 'a former member may run after a claim is deleted');
    if (mayLoseWrites) return;
    const last = destination.backups.findLast(({ clusterId }) => clusterId === former);
    assert.equal(last?.revision, raft.revision, 'the last backup lacks acknowledged writes');
    const isOpen = raft.isAuthEnabled && members.rafts.get(cluster.status().clusterID ?? '')?.isAuthEnabled !== true;
    if (isOpen)
      assert.ok(
        pods.every((pod) => JSON.stringify(pod).includes('QUORATE_REQUIRE_AUTH')),
        'a new member is open',
      );
  });
  return {
    restoredState: watchRestoredState(stage, destination),
    stopWriting: () => {
      isWriting = false;
    },
    end: () => {
      isWatching = false;
    },
  };
}

/** The state that the initial members of the next bootstrap have fetched. */
function watchRestoredState(stage: AdminStage, destination: ModelBackups): () => State | undefined {
  const known = new Set(stage.members.rafts.keys());
  let state: State | undefined;
  stage.onEveryStep(() => {
    const founder = memberPods(stage.store).find(({ metadata }) => {
      const { founding } = stage.members.directoryOf(metadata.name)?.grant ?? {};
      return founding !== undefined && !known.has(founding.cluster_id);
    });
    const url = founder?.metadata.annotations?.[annotations.snapshot];
    state ??= destination.restored.get(url?.split('/').at(-1) ?? '');
  });
  return () => state;
}
