/** Runs the whole operator with a value in `config.settings` that the member would reject. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type AdminStage, LONG_MS, readyReason } from './administrator/stage.ts';
import { findClaim, memberPods } from './pods.ts';
import { createStage } from './run.ts';
import { NAMESPACE } from './stored-cluster.ts';

const sizeEdit = (size: string) => ({ config: { settings: { 'max-writes-in-flight-size': size } } });
const listPodUids = ({ store }: AdminStage) => memberPods(store).map(({ metadata }) => metadata.uid);

test('an invalid setting stops no member, and blocks neither scaling, healing nor its correction', async () => {
  const stage = createStage();
  const { store, cluster, members, editSpec, settle } = stage;
  editSpec({ replicas: 1, image: null });
  await settle();
  const serving = listPodUids(stage);

  editSpec(sizeEdit('lots'));
  await settle();
  assert.deepEqual(listPodUids(stage), serving);
  assert.equal(readyReason(stage), 'TemplateFailed');

  for (const replicas of [5, 0, 3]) {
    editSpec({ replicas });
    await settle();
    assert.equal(memberPods(store).length, replicas);
    assert.doesNotMatch(JSON.stringify(memberPods(store)), /lots/);
  }

  const { uid } = findClaim(store, 'c-2')!.metadata;
  members.directories.get(uid)!.isDamaged = true;
  await settle();
  await settle(LONG_MS);
  assert.notEqual(findClaim(store, 'c-2')!.metadata.uid, uid);
  assert.equal(cluster.status().voters, '3/3');

  editSpec(sizeEdit('128Mi'));
  await settle();
  assert.equal(readyReason(stage), 'Healthy');
  for (const pod of memberPods(store)) assert.match(JSON.stringify(pod), /"128MiB"/);
});

for (const hadReaders of [false, true]) {
  test(`the first read replicas start with the voters' proven template, in ${hadReaders ? 'an empty' : 'a new'} StatefulSet`, async () => {
    const stage = createStage();
    const { store, cluster, editSpec, settle } = stage;
    editSpec({ image: null, readReplicas: hadReaders ? 1 : 0, ...sizeEdit('96MiB') });
    await settle();
    editSpec({ readReplicas: 0 });
    await settle();
    const voters = listPodUids(stage);

    editSpec({ readReplicas: 2, ...sizeEdit('lots') });
    await settle();
    assert.deepEqual([cluster.status().learners, readyReason(stage)], [2, 'TemplateFailed']);
    assert.partialDeepStrictEqual(listPodUids(stage), voters);
    for (const pod of memberPods(store)) assert.match(JSON.stringify(pod), /"96MiB"/);

    editSpec(sizeEdit('128MiB'));
    await settle();
    assert.equal(readyReason(stage), 'Healthy');
    for (const pod of memberPods(store)) assert.match(JSON.stringify(pod), /"128MiB"/);
  });
}

test('with manual updates, neither a recreated nor an additional pod gets an invalid setting', async () => {
  const stage = createStage();
  const { store, cluster, editSpec, settle } = stage;
  editSpec({ image: null, updateStrategy: { type: 'Manual' } });
  await settle();
  editSpec({ replicas: 5, readReplicas: 1, ...sizeEdit('lots') });
  await settle();
  store.delete('Pod', NAMESPACE, 'c-1', {}, true);
  await settle();
  assert.doesNotMatch(JSON.stringify(memberPods(store)), /lots/);
  assert.deepEqual([cluster.status().voters, readyReason(stage)], ['5/5', 'TemplateFailed']);

  const serving = listPodUids(stage);
  editSpec(sizeEdit('128MiB'));
  await settle();
  assert.deepEqual(listPodUids(stage), serving);
  for (const set of store.list('StatefulSet')) assert.match(JSON.stringify(set['spec']), /"128MiB"/);
});
