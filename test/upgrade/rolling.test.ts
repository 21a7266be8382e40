/** Tests a lossless rolling upgrade under load, from the last release to this version, and its rollback. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Client, joinCluster } from '../../client/index.ts';
import { FORMAT } from '../../node/formats/data-formats.ts';
import { lastRelease } from '../../tools/release/releases.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { Load } from '../processes/load.ts';
import { programOf, releasedTree } from './released-tree.ts';
import { assertHasData, writeData } from './sample-data.ts';
import { administrator, assertHasUsers, enableUsers, hashOfKeys } from './sample-users.ts';

test(`members of ${lastRelease.version} are upgraded and rolled back one by one under load`, async (t) => {
  const released = programOf(await releasedTree(lastRelease));
  const cluster = await LocalCluster.form(3, [], released);
  t.after(() => cluster.remove());
  const kept = await writeData(cluster.client());
  const members = [...cluster.members];
  const [first, second, third] = members as [Member, Member, Member];
  await enableUsers(first.url);
  const client = administrator(members.map(({ url }) => url));
  const load = new Load(client);
  t.after(() => load.stop());
  const assertNothingIsLost = async (): Promise<void> => {
    await assertSameKeys(client, cluster, members);
    for (const { url } of members) {
      await assertHasData(client.at(url), kept);
      await assertHasUsers(url);
      assert.equal((await client.at(url).status()).cluster_format, FORMAT);
    }
  };

  await restart(cluster, load, first);
  // Each version leads in turn, and adds a member of the other version.
  for (const [leader, newcomerRuns] of [
    [third, undefined],
    [first, released],
  ] as const) {
    await lead(client, cluster, leader);
    await growAndShrink(client, cluster, load, newcomerRuns);
    await assertSameKeys(client, cluster, members);
  }
  for (const member of [second, third]) await restart(cluster, load, member);
  await assertNothingIsLost();

  await restart(cluster, load, first, released);
  for (const leader of [third, first]) {
    await lead(client, cluster, leader);
    await assertSameKeys(client, cluster, members);
  }
  for (const member of [second, third]) await restart(cluster, load, member, released);
  await load.verify();
  await assertNothingIsLost();
});

/** Stops a member, and starts it with the same flags and data. It runs this version unless `program` is given. */
async function restart(cluster: LocalCluster, load: Load, member: Member, program?: string): Promise<void> {
  await cluster.stop(member);
  cluster.restart(member, program);
  await load.lightUntil(cluster.reportedStatusOf(member));
  await cluster.settled([member]);
}

async function lead(client: Client, cluster: LocalCluster, member: Member): Promise<void> {
  const { member_id } = await cluster.reportedStatusOf(member);
  await until(`${member.name} to lead`, async () => {
    if ((await cluster.reportedStatusOf(member)).role === 'Leader') return true;
    await client.transferLeader({ to: member_id! }).catch(() => null);
    return null;
  });
}

/** Compares the state that both versions derived from the same log. */
async function assertSameKeys(client: Client, cluster: LocalCluster, members: readonly Member[]): Promise<void> {
  const { revision } = await client.put('compared', 'x');
  await cluster.settled(members);
  const hashes = members.map(({ url }) => hashOfKeys(url, revision));
  assert.equal(new Set(await Promise.all(hashes)).size, 1);
}

async function growAndShrink(client: Client, cluster: LocalCluster, load: Load, program?: string): Promise<void> {
  const newMember = await cluster.add([], undefined, program);
  await load.lightUntil(cluster.reportedStatusOf(newMember));
  const id = await joinCluster(client, client.at(newMember.url));
  assert.equal((await client.cluster()).members.find((member) => member.id === id)?.role, 'Voter');
  await client.removeMember(id);
  await cluster.kill(newMember);
}
