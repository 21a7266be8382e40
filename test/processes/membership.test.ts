/** Tests scaling a cluster up and down under load. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { joinCluster } from '../../client/index.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { Load } from './load.ts';

test('scaling 1 → 3 → 5 → 3 → 1 under load loses no acknowledged write and causes no stale read', async () => {
  const cluster = await LocalCluster.form(1);
  try {
    for (let i = 0; i < 4; i++) await cluster.add();
    // Wait for the members to start. Load would only take CPU from them.
    for (const member of cluster.members) await cluster.reportedStatusOf(member);
    const client = cluster.client();
    const load = new Load(client);
    const [first, second, third, fourth, fifth] = cluster.members;
    const voters = async (): Promise<number> =>
      (await client.cluster()).members.filter(({ role }) => role === 'Voter').length;

    // Both learners catch up first. One joint change then promotes them, which avoids a fragile two-voter cluster.
    const ids = [];
    for (const member of [second!, third!]) {
      ids.push(await joinCluster(client, cluster.client([member]), { asLearner: true }));
    }
    await until('both learners in sync', async () => {
      try {
        const { members, config_index } = await client.cluster();
        await client.replaceVoters({ voters: members.map(({ id }) => id), expected_config_index: config_index });
        return true;
      } catch {
        return null;
      }
    });
    assert.equal(await voters(), 3);

    for (const member of [fourth!, fifth!]) ids.push(await joinCluster(client, cluster.client([member])));
    assert.equal(await voters(), 5);

    // The leader is one of the removed members, and transfers leadership first.
    for (const count of [4, 3, 2, 1]) {
      const leader = await cluster.leader();
      const { member_id } = await cluster.reportedStatusOf(leader);
      await until('the removal', async () => {
        try {
          await client.removeMember(member_id!);
          return true;
        } catch {
          const { members } = await client.cluster();
          return members.some(({ id }) => id === member_id) ? null : true;
        }
      });
      assert.equal(await voters(), count);
      const refused = fetch(`${leader.url}/v1/kv/refused`, { method: 'PUT', body: 'x' }).then(
        () => 'it refuses clients',
      );
      const parked = until('the removed member parks', async () => {
        const status = await cluster.statusOf(leader);
        return status?.state === 'Parked' && status.reason === 'Removed' ? 'it parks' : null;
      });
      assert.equal(await Promise.race([refused, parked]), 'it refuses clients');
      // The removed member parks a few seconds later. The others are unaffected meanwhile.
      await load.lightUntil(parked);
    }
    await load.verify();
    assert.ok(first);
  } finally {
    await cluster.remove();
  }
});

test('all voters are replaced in one change', async () => {
  const cluster = await LocalCluster.form(2);
  try {
    const leaving = [...cluster.members];
    const client = cluster.client(leaving);
    await client.put('before', 'x');
    const coming = [await cluster.add(), await cluster.add(), await cluster.add()];
    const ids: number[] = [];
    for (const member of coming) ids.push(await joinCluster(client, cluster.client([member]), { asLearner: true }));
    await until('learners that have caught up', async () => {
      const { peers } = await cluster.reportedStatusOf(await cluster.leader(leaving));
      return peers?.every(({ state }) => state === 'Replicate') ? true : null;
    });
    await client.at((await cluster.leader(leaving)).url).replaceVoters({ voters: ids });
    for (const member of leaving) await cluster.kill(member);
    const newClient = cluster.client(coming);
    assert.deepEqual(
      (await newClient.cluster()).members.map(({ id, role }) => [id, role]),
      ids.map((id) => [id, 'Voter']),
    );
    assert.equal((await newClient.get('before'))?.value, 'x');
    await newClient.put('after', 'x');
  } finally {
    await cluster.remove();
  }
});
