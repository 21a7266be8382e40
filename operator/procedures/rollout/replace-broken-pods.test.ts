import { test } from 'node:test';
import { clusterId, emptyInstanceOf, memberOf, volumeOf, votersSet } from '../../observe/testing/healthy.ts';
import { replaceBrokenPods } from './replace-broken-pods.ts';
import { check, down, expired, holdingNew, pod, reporting, trial, withoutFallback } from './testing/situation.ts';

const deleted = 'DeletePod db-2: the pod is outdated and its member is not participating';
const evicted = 'EvictPod db-2: the pod is outdated and the operator cannot reach its member';

test('an outdated pod is replaced if its member does not participate, unless the user or a trial is in charge', () => {
  const unready = down(2, 'broken', 1);
  check(replaceBrokenPods, { ...withoutFallback, instances: { 2: unready } }, [
    [{}, deleted],
    [{ instances: { 2: { ...unready, ...reporting(2, { state: 'Parked', reason: 'NewerFormat' }) } } }, deleted],
    [{ instances: { 2: { ...unready, ...reporting(2) } } }, null],
    [{ instances: { 2: down(2, 'now', 1) } }, null],
    [{ spec: { updateStrategy: { type: 'Manual' } } }, null],
    [{ set: holdingNew, rollout: { trial } }, null],
  ]);
});

test('a ready pod that the operator cannot reach is evicted only if its template may be the cause', () => {
  const silent = (hash: string, seconds: number) => ({ 2: { pod: pod(2, hash, seconds), report: null } });
  const observed = { sets: { Voters: { ...votersSet, ...holdingNew }, Readers: null } };
  check(replaceBrokenPods, withoutFallback, [
    [{ instances: silent('reverted', 59) }, null],
    [{ instances: silent('reverted', 60) }, evicted],
    // Without a proven template, nothing shows that the user has abandoned this one.
    [{ observed, instances: silent('old', 60) }, null],
    [{ observed, instances: { 2: expired } }, evicted],
  ]);
});

test('a pod stays while an init container may be restoring its files', () => {
  const restoring = {
    ...down(2, 'old', 60, { phase: 'Pending', foreignInitContainer: 'restore-wait' }),
    volume: volumeOf(2, { ownerUid: 'earlier' }),
  };
  check(replaceBrokenPods, withoutFallback, [
    [
      { instances: { 2: restoring } },
      'init container restore-wait may be restoring the files of db-2; if not, delete the pod',
    ],
  ]);
});

test('an initial member keeps its outdated pod only while it still has to restore the snapshot from it', () => {
  const founders = [0, 1, 2].map((ordinal) => {
    const { id, name, peer_address, incarnation } = memberOf(ordinal);
    return { id, name, peer_address, incarnation };
  });
  const empty = { cluster_id: clusterId, founders };
  const founding = { ...empty, snapshot_path: '/snapshot' };
  const late = { ...emptyInstanceOf(2), pod: pod(2, 'old', 60, { isReady: false, snapshot: 'http://restorer' }) };
  const renewed = founders.map((founder) => ({ ...founder, incarnation: `${founder.incarnation}-earlier` }));
  check(replaceBrokenPods, { ...withoutFallback, status: { founding }, instances: { 2: late } }, [
    [{}, null],
    [{ status: {} }, deleted],
    [{ status: { founding: empty } }, deleted],
    [{ status: { founding: { ...founding, founders: renewed } } }, deleted],
    [{ instances: { 2: { ...late, pod: { ...late.pod, snapshot: null } } } }, deleted],
    [{ instances: { 2: { ...late, report: null } } }, deleted],
  ]);
});

test('a leader that does not respond is evicted without a leadership transfer', () => {
  check(replaceBrokenPods, withoutFallback, [
    [{ instances: [expired] }, 'EvictPod db-0: the pod is outdated and the operator cannot reach its member'],
  ]);
});
