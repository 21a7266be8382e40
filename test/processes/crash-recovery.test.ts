// @test {"suite": "core"}

/** The short crash test of `npm test`. repeated-crashes.test.ts repeats these faults, and kill.test.ts adds others. */
import { test } from 'node:test';
import { LocalCluster } from '../harness/local-cluster.ts';
import { Load } from './load.ts';

test('no acknowledged write is lost when the leader and then all members get kill -9', async (t) => {
  const cluster = await LocalCluster.form(3);
  const load = new Load(cluster.client());
  t.after(async () => {
    await load.stop();
    await cluster.remove();
  });

  await load.untilMoreWrites();
  const leader = await cluster.leader();
  await cluster.kill(leader);
  await load.untilMoreWrites();

  await Promise.all(cluster.members.filter((member) => member !== leader).map((member) => cluster.kill(member)));
  for (const member of cluster.members) cluster.restart(member);
  await load.lightUntil(cluster.settled());
  await load.untilMoreWrites();
  await load.verify();
});
