/** Tests a lossless rolling upgrade under load, from each release to this version. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Client, joinCluster } from '../../client/index.ts';
import { AUTHORS_FORMAT } from '../../node/formats/data-formats.ts';
import { releaseName } from '../../tools/release/releases.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { Load } from '../processes/load.ts';
import { programOf, releasedTree, releasesUnderTest } from './released-tree.ts';
import { assertDataIsThere, writeData } from './sample-data.ts';
import { administrator, assertUsersAreThere, enableUsers, hashOfKeys } from './sample-users.ts';

for (const release of releasesUnderTest) {
  test(`members of ${releaseName(release)} are upgraded one by one under load`, async (t) => {
    const released = programOf(await releasedTree(release));
    const cluster = await LocalCluster.form(3, [], released);
    t.after(() => cluster.remove());
    const kept = await writeData(cluster.client());
    await enableUsers(cluster.members[0]!.url);
    const client = administrator(cluster.members.map(({ url }) => url));
    const load = new Load(client);
    t.after(() => load.stop());

    const [first, second, third] = cluster.members as [Member, Member, Member];
    await upgrade(cluster, load, first);
    // Each version leads in turn, and adds a member of the other version.
    for (const [leader, newcomerRuns] of [
      [first, released],
      [third, undefined],
    ] as const) {
      await lead(client, cluster, leader);
      await assertDataIsThere(client, kept);
      if (release.newestFormat < 5) {
        // Members that do not understand this entry would stop at it.
        const follow = client.at(first.url).followCluster({ source: 'f0f0f0f0f0f0f0f0', revision: null });
        await assert.rejects(follow, /upgrade all members to this version first/);
        const limit = client.at(first.url).setLimit('a/', { keys: 1 });
        await assert.rejects(limit, /upgrade all members to this version first/);
      }
      await growAndShrink(client, cluster, load, newcomerRuns);
    }
    await assertSameKeys(client, cluster, [first, second, third]);
    await upgrade(cluster, load, second);
    await upgrade(cluster, load, third);
    await until('the format that a cluster with users has', async () => {
      const formats = await Promise.all([first, second, third].map((member) => cluster.statusOf(member)));
      return formats.every((status) => status?.cluster_format === AUTHORS_FORMAT) ? true : null;
    });

    await load.verify();
    for (const { url } of [first, second, third]) {
      await assertDataIsThere(client.at(url), kept);
      await assertUsersAreThere(url);
    }
  });
}

/** Upgrades a member as a supervisor does: stops it, then starts the new version with the same flags and data. */
async function upgrade(cluster: LocalCluster, load: Load, member: Member): Promise<void> {
  await cluster.stop(member);
  cluster.restart(member);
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
