import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { createClient } from '../client.ts';
import { campaign, observeLeader } from './election.ts';

async function startElection(t: TestContext) {
  const client = createClient({ endpoints: [(await startTestApi(t)).url] });
  const leaders = observeLeader(client, 'job', { signal: t.signal });
  /** Adds a candidate, with the key that etcd's clients use. */
  const join = async (value: string) => {
    const { id: lease } = await client.grantLease(600);
    const proclaim = (next: string) => client.put(`job/${BigInt(lease).toString(16)}`, next, { lease });
    await proclaim(value);
    return { proclaim, resign: () => client.revokeLease(lease) };
  };
  return { client, join, next: async () => (await leaders.next()).value };
}

test('observeLeader yields the changes of the leader, and no others', async (t) => {
  const { client, join, next } = await startElection(t);
  assert.equal(await next(), null);
  await client.put('job/settings', 'not a candidate');
  await campaign(client, 'job/nested', async () => {}, { value: 'another election' });
  const [ann, bob, carol] = [await join('ann'), await join('bob'), await join('carol')];
  await ann.proclaim('ann');
  await bob.resign();
  await ann.proclaim('ann has moved');
  await ann.resign();
  await carol.resign();
  for (const value of ['ann', 'ann has moved', 'carol']) assert.equal((await next())?.value, value);
  assert.equal(await next(), null);
  await campaign(client, 'job', async ({ fence }) => assert.equal((await next())?.createRevision, fence));
});

test('observeLeader continues after a compaction, and notices a successor with the same value', async (t) => {
  const { client, join, next } = await startElection(t);
  const ann = await join('same');
  const first = await next();
  await join('same');
  await ann.resign();
  await client.compact((await client.put('other', 'x')).revision);
  assert.ok((await next())!.createRevision > first!.createRevision);
});

test('observeLeader ends with its signal, and rejects a missing name', async (t) => {
  const { client } = await startElection(t);
  const stop = new AbortController();
  for await (const _ of observeLeader(client, 'job', { signal: stop.signal })) stop.abort();
  await assert.rejects(observeLeader(client, undefined as never).next(), /the name of the election/);
});

test('observeLeader ignores data that was there first, and drops a candidate whose key has lost its lease', async (t) => {
  const { client, join, next } = await startElection(t);
  await client.put('job/settings', 'not a candidate');
  await join('ann');
  await join('bob');
  const { key, value } = (await next())!;
  await client.put(key, 'detached');
  assert.deepEqual([value, (await next())?.value], ['ann', 'bob']);
});
