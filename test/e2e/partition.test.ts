// @test {"needs": ["kubernetes", "kubectl", "helm", "image-loader", "go", "iproute2"], "releaseOnly": true}

/** Tests that clients of the Service leave a member that has lost its peers, unless no quorum serves elsewhere. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Application, type ClientProgress } from './application.ts';
import { eventually } from './kubectl.ts';
import { cutOff } from './partition.ts';
import { createCluster, isConditionTrue, isSettled, leaderOf, podsOf, useNamespace } from './raft-cluster.ts';
import { report } from './report.ts';

const PODS = ['db-0', 'db-1', 'db-2'];
const LEASE_SECONDS = [5, 8, 10, 12, 15, 20, 30, 60];

const membersOf = (clients: readonly ClientProgress[]): string[] => clients.map(({ member }) => member);

for (const role of ['follower', 'leader']) {
  test(`the clients of a cut-off ${role} move, and the other clients stay`, async (t) => {
    const cluster = await useNamespace(t);
    await createCluster(cluster, { replicas: 3 });
    const application = await Application.start(cluster, { leaseSeconds: LEASE_SECONDS });
    const before = membersOf(await application.untilServed());
    const leader = await leaderOf(cluster);
    const victim = role === 'leader' ? leader : PODS.find((pod) => pod !== leader)!;
    const heal = await cutOff(
      cluster,
      victim,
      PODS.filter((pod) => pod !== victim),
    );
    const after = await application.untilServed();
    const abandoned = new Set(before.filter((member, id) => after[id]!.member !== member));
    assert.equal(abandoned.size, 1, `the clients moved from ${before} to ${membersOf(after)}`);
    await heal();
    await isSettled(cluster);

    const lost = (await application.failures()).filter(({ operation }) => operation === 'Lock');
    const kept = LEASE_SECONDS.filter((seconds) => !lost.some(({ error }) => error.includes(` ${seconds} s lease`)));
    report(`cut-off ${role}: last client moved after`, `${Math.max(...after.map((one) => one.lastMoveMs))} ms`);
    report(`cut-off ${role}: longest gap between puts`, `${Math.max(...after.map((one) => one.longestPutGapMs))} ms`);
    report(`cut-off ${role}: leases that every client kept`, `${kept.join(', ')} s`);
    assert.ok(kept.includes(60));
  });
}

test('without a quorum, clients of the Service keep their connections and their serializable reads', async (t) => {
  const cluster = await useNamespace(t);
  await createCluster(cluster, { replicas: 3 });
  const application = await Application.start(cluster);
  await application.untilServed();
  const heals = await Promise.all([cutOff(cluster, 'db-0', ['db-1', 'db-2']), cutOff(cluster, 'db-1', ['db-2'])]);
  await eventually('the Service to have no endpoints', 60_000, async () =>
    (await podsOf(cluster)).every((pod) => !isConditionTrue(pod, 'Ready')),
  );
  const before = await application.clients();
  // These reads take 20 s, which is longer than a member needs to move its clients.
  const after = await application.untilServed(['SerializableRead'], 50);
  assert.deepEqual(membersOf(after), membersOf(before));
  const failed = new Set((await application.failures()).map(({ operation }) => operation));
  assert.ok(failed.has('Put'));
  assert.ok(!failed.has('SerializableRead'));
  await Promise.all(heals.map((heal) => heal()));
  await application.untilServed();
});
