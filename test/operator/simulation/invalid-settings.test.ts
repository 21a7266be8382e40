/** Runs the whole operator with a value in `config.settings` that the member would reject. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type AdminStage, LONG_MS, readyReason } from './administrator/stage.ts';
import { findClaim, memberPods } from './pods.ts';
import { createStage } from './run.ts';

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
