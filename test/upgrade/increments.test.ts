/** Tests increments beside a member of the last release without them, and the rollback that they end. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { operation } from '../../client/index.ts';
import { FORMAT, INCREMENT_FORMAT } from '../../node/formats/data-formats.ts';
import { releases } from '../../tools/release/releases.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { programOf, releasedTree } from './released-tree.ts';

const release = releases.findLast(({ newestFormat }) => newestFormat < INCREMENT_FORMAT)!;

test(`increments are refused while a member runs ${release.version}, and the first ends the rollback`, async (t) => {
  const released = programOf(await releasedTree(release));
  const cluster = await LocalCluster.form(2, [], released);
  t.after(() => cluster.remove());
  const [upgraded, old] = cluster.members as [Member, Member];
  const restart = async (member: Member, program?: string): Promise<void> => {
    await cluster.stop(member);
    cluster.restart(member, program);
  };
  await restart(upgraded);
  await cluster.settled();
  const [client, oldClient] = [cluster.client([upgraded]), cluster.client([old])];
  const putThenDelete = {
    then: [{ txn: { then: [operation.put('a', '')] } }, { txn: { then: [operation.delete('a')] } }],
  };

  for (const leader of [old, upgraded]) {
    await until(`${leader.name} to lead`, async () => {
      const { role, member_id } = await cluster.reportedStatusOf(leader);
      if (role !== 'Leader') await client.transferLeader({ to: member_id! }).catch(() => null);
      return role === 'Leader';
    });
    const refusal = { code: 'invalid_request', message: /requires data format 9, but a member supports only format 8/ };
    await assert.rejects(client.increment('visits'), refusal);
    await assert.rejects(client.txn(putThenDelete), refusal);
  }
  const tooOld = { code: 'invalid_request', message: /too old for increments: upgrade all members/ };
  await assert.rejects(oldClient.increment('visits'), tooOld);
  await assert.rejects(oldClient.txn({ then: [operation.increment('visits')] }), tooOld);
  assert.equal((await client.status()).cluster_format, FORMAT);

  await restart(old);
  await cluster.settled();
  assert.equal((await oldClient.increment('visits')).value, 1);

  await restart(old, released);
  const parked = await until('the old release to stop', async () => {
    const status = await cluster.statusOf(old);
    return status?.state === 'Parked' ? status : null;
  });
  assert.equal(parked.reason, 'NewerFormat');
  assert.match(parked.message!, /format 9, but this version supports formats up to 8/);
  await restart(old);
  await cluster.settled();
  assert.equal((await oldClient.increment('visits')).value, 2);
});
